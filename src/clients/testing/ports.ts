/**
 * Finds free ports below the ephemeral range, so that a killed member's port is still free when it restarts. Another process can still take a port
 * before the member binds it, in which case the caller retries.
 */
import { createServer } from 'node:net';

const LOWEST = 10_000;
const HIGHEST = 32_000;
const ATTEMPTS_MAX = 1_000;

export async function freePorts(count: number): Promise<readonly number[]> {
	const ports = new Set<number>();
	for (let attempt = 0; attempt < ATTEMPTS_MAX && ports.size < count; attempt++) {
		const port = LOWEST + Math.floor(Math.random() * (HIGHEST - LOWEST));
		if (await canListen(port)) {
			ports.add(port);
		}
	}
	if (ports.size < count) {
		throw new Error(`quorate/testing: only ${ports.size} of ${count} free ports were found between ${LOWEST} and ${HIGHEST}`);
	}
	return [...ports];
}

function canListen(port: number): Promise<boolean> {
	return new Promise((resolve) => {
		const server = createServer();
		server.once('error', () => resolve(false));
		server.listen({ host: '127.0.0.1', port, exclusive: true }, () => server.close(() => resolve(true)));
	});
}
