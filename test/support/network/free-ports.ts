/**
 * Finds free ports. They are below the ephemeral range (32768 and up), so that a killed member can bind its port again even after hundreds of client
 * connections. Test files that run concurrently get separate slices of the range. Otherwise a port that is not bound yet, or no longer, could be
 * given to two of them.
 */
import { createServer } from 'node:net';

const LOWEST = 20_000;
const HIGHEST = 32_000;
const ATTEMPTS_MAX = 200;
/** The environment variable that selects the slice: "1/2" is the second of two. run-files.ts sets it. If it is unset, the whole range is used. */
export const PORT_SLICE = 'TEST_PORT_SLICE';

const givenOut = new Set<number>();

export async function freePorts(count: number): Promise<readonly number[]> {
	const ports: number[] = [];
	const { lowest, count: among } = slice();
	for (let attempt = 0; attempt < ATTEMPTS_MAX && ports.length < count; attempt++) {
		const port = lowest + Math.floor(Math.random() * among);
		if (!givenOut.has(port) && (await canBind(port))) {
			givenOut.add(port);
			ports.push(port);
		}
	}
	if (ports.length < count) {
		throw new Error(`found only ${ports.length} of ${count} free ports from ${lowest} to ${lowest + among}`);
	}
	return ports;
}

export async function freePort(): Promise<number> {
	const [port] = await freePorts(1);
	return port as number;
}

/** Subdivides this process's slice for a child process. Test runs that share a machine must each be given a slice by their caller. */
export function sliceOfSlice(index: number, count: number): string {
	const own = ownSlice();
	return `${own.index * count + index}/${own.slices * count}`;
}

function ownSlice(): { readonly index: number; readonly slices: number } {
	const [index = 0, slices = 1] = (process.env[PORT_SLICE] ?? '0/1').split('/').map(Number);
	return { index, slices };
}

function slice(): { readonly lowest: number; readonly count: number } {
	const { index, slices } = ownSlice();
	const count = Math.floor((HIGHEST - LOWEST) / slices);
	return { lowest: LOWEST + index * count, count };
}

function canBind(port: number): Promise<boolean> {
	return new Promise((resolve) => {
		const server = createServer();
		server.once('error', () => resolve(false));
		server.listen({ host: '127.0.0.1', port, exclusive: true }, () => server.close(() => resolve(true)));
	});
}
