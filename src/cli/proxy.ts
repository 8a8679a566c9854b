/** The entry point of `quorate grpc-proxy start` and `quorate gateway start`: parses the flags, serves, and stops on a signal. */
import { randomInt } from 'node:crypto';
import type { FlagValues } from '../base/arguments/flag-values.ts';
import { EXIT_CODES } from '../base/exit-codes.ts';
import { SeededRandom } from '../base/random.ts';
import { endWithCode } from '../daemon/fatal-exit.ts';
import { ensureCertificates, openCertificates } from '../daemon/preflight/certificates.ts';
import { programArguments, withProgramName } from '../daemon/program-name.ts';
import { onStopSignals } from '../daemon/stop-signals.ts';
import { openServiceNotice } from '../daemon/systemd/service-notice.ts';
import type { Logger } from '../protocol/interfaces/logger.ts';
import { formatAddress } from '../proxy/address.ts';
import { type ProxyCommand, readArguments } from '../proxy/arguments.ts';
import { HIDDEN_FLAGS, PROXY_FLAGS, REFUSED_FLAGS } from '../proxy/flags.ts';
import { openGateway } from '../proxy/gateway/gateway.ts';
import { GATEWAY_FLAGS, readGatewaySettings } from '../proxy/gateway/settings.ts';
import { Targets } from '../proxy/gateway/targets.ts';
import { openGrpcProxy } from '../proxy/grpc-proxy.ts';
import { readSettings } from '../proxy/settings.ts';
import { openJsonLogger } from '../runtime/logging/json-logger.ts';
import { exitWith } from '../runtime/process/exit.ts';
import { setUpProcess } from './process-setup.ts';
import { markFinished } from './unfinished.ts';

const SEEDS = 2 ** 32;
const GRPC_PROXY = {
	name: 'grpc-proxy',
	about: 'Serves the gRPC API in front of a cluster. Coalesces identical watches and lease renewals, and caches reads.',
	flags: PROXY_FLAGS,
	inner: HIDDEN_FLAGS,
	refused: REFUSED_FLAGS,
};

const GATEWAY = {
	name: 'gateway',
	about: 'A TCP proxy that forwards client connections to reachable members.',
	flags: GATEWAY_FLAGS,
	inner: [],
	refused: [],
};

interface RunningProxy {
	readonly addresses: readonly string[];
	readonly endpoints: readonly string[];
	close(): Promise<void>;
}

async function run(served: ProxyCommand, serve: (flags: FlagValues, logger: Logger) => Promise<RunningProxy>): Promise<void> {
	const launcher = setUpProcess();
	const parsed = readArguments(served, programArguments().slice(1));
	if (parsed.kind === 'help') {
		process.stdout.write(withProgramName(parsed.text));
		return markFinished();
	}
	if (parsed.kind === 'error') {
		return endWithCode(EXIT_CODES.bad_flag, parsed.line);
	}
	const logger = openJsonLogger(parsed.flags.isGiven('debug') && parsed.flags.isOn('debug') ? 'debug' : 'info', served.name);
	for (const warning of parsed.flags.warnings()) {
		logger.log('warn', warning);
	}
	const notice = await openServiceNotice({ environment: process.env, launcher, logger });
	const serving = await serve(parsed.flags, logger);
	onStopSignals(['SIGTERM', 'SIGINT'], {
		requested: () => {
			notice.stopping();
			void serving.close().then(() => exitWith(0));
		},
		forced: () => exitWith(1),
	});
	logger.log('info', 'ready to serve clients', { addresses: serving.addresses, endpoints: serving.endpoints });
	notice.ready();
}

async function serveGrpc(flags: FlagValues, logger: Logger): Promise<RunningProxy> {
	const given = await readSettings(flags);
	for (const warning of given.warnings) {
		logger.log('warn', warning);
	}
	const settings = { ...given, config: await ensureCertificates(given.config) };
	const certificates = await openCertificates(settings.config, logger);
	const proxy = await openGrpcProxy(settings, certificates.client, logger);
	certificates.watchExpiry();
	return { addresses: proxy.urls, endpoints: settings.endpoints, close: proxy.close };
}

async function serveGateway(flags: FlagValues, logger: Logger): Promise<RunningProxy> {
	const { targets, ...options } = await readGatewaySettings(flags, logger);
	const gateway = await openGateway(options, new Targets(targets, new SeededRandom(randomInt(SEEDS))), logger);
	return { addresses: [gateway.address], endpoints: targets.map(formatAddress), close: gateway.close };
}

void (programArguments()[0] === 'gateway' ? run(GATEWAY, serveGateway) : run(GRPC_PROXY, serveGrpc));
