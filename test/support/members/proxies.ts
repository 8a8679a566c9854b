/** Runs proxies as real processes in front of a test's members: quorate's proxy and gateway, or etcd's proxy for comparison. */
import { freePort } from '../network/free-ports.ts';
import { ServerProcess } from '../processes/server-process.ts';
import { type Command, type MemberOptions, quorateCommand, withFreshPorts } from './member.ts';

export interface ProxyOptions {
	readonly endpoints: readonly string[];
	/** Additional flags, without the leading dashes. */
	readonly flags?: Readonly<Record<string, string>>;
	readonly scheme?: 'http' | 'https';
	readonly wrap?: MemberOptions['wrap'];
}

export class ProxyProcess extends ServerProcess {
	/** host:port */
	address = '';
	clientUrl = '';

	async metric(name: string): Promise<number> {
		const page = await (await fetch(`${this.clientUrl}/proxy/metrics`)).text();
		return Number(new RegExp(`^${name}(?:\\{[^}]*\\})? (\\S+)$`, 'm').exec(page)?.[1]);
	}
}

export function startProxy(options: ProxyOptions): Promise<ProxyProcess> {
	return start(options, 'grpc-proxy', quorateCommand, (line) => line.includes('ready to serve'));
}

export function startGateway(options: ProxyOptions): Promise<ProxyProcess> {
	return start(options, 'gateway', quorateCommand, (line) => line.includes('ready to serve'));
}

/** `command` defaults to Debian's etcd. */
export function startEtcdProxy(options: ProxyOptions, command = 'etcd'): Promise<ProxyProcess> {
	return start(
		options,
		'grpc-proxy',
		(args) => ({ command, args }),
		(line) => /started gRPC proxy|listening for (gRPC )?proxy client requests/.test(line),
	);
}

function start(
	{ endpoints, flags = {}, scheme = 'http', wrap }: ProxyOptions,
	name: string,
	commandOf: (args: readonly string[]) => Command,
	isReady: (line: string) => boolean,
): Promise<ProxyProcess> {
	return withFreshPorts(async () => {
		const address = `127.0.0.1:${await freePort()}`;
		const own = name === 'gateway' ? {} : { 'advertise-client-url': address };
		const all = { endpoints: endpoints.join(','), 'listen-addr': address, ...own, ...flags };
		const args = [name, 'start', ...Object.entries(all).map(([flag, value]) => `--${flag}=${value}`)];
		const program = commandOf(args);
		const proxy = new ProxyProcess({ name, ...(wrap?.(program.command, program.args) ?? program), env: {}, isReady });
		proxy.address = address;
		proxy.clientUrl = `${scheme}://${address}`;
		await proxy.start();
		return proxy;
	});
}
