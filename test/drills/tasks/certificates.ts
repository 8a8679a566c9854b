/** Brings certificates from the operator's CA to the machines. */
import { existsSync } from 'node:fs';
import type { Drill } from '../drill.ts';
import type { Server } from '../site/server.ts';

/** Issues the machine's certificate unless it exists, and copies the files that the manual lists. */
export async function installCertificates({ site, operator }: Drill, server: Server): Promise<void> {
	if (!site.shape.isSecure) {
		return;
	}
	const { host, network } = server.machine;
	const pki = `${site.workstation.home}/pki`;
	if (!existsSync(`${pki}/${host}.crt`)) {
		await operator.run(`quorate pki issue member ${host} --san ${network.address},127.0.0.1`);
	}
	await operator.run(`mkdir -p pki; cp ${pki}/{ca.crt,crl.pem,${host}.crt,${host}.key} pki; chown -R quorate: pki`, { on: server });
}

/** Adapts a command of the page on joined members, which copies a file from the CA's directory. */
export async function copyToJoined({ site, operator }: Drill, server: Server, printed: string): Promise<void> {
	await operator.changeFiles(server, server.adapt(printed).replace('pki/', `${site.workstation.home}/pki/`).replace('/m4.', `/${server.name}.`));
}
