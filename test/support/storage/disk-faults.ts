/** Disk fault injection: compiles the LD_PRELOAD library disk-faults.c, and controls it while a process runs with it. Linux only. */
import { execFileSync } from 'node:child_process';
import { closeSync, existsSync, openSync, readSync, writeSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { makeTempDirectory } from '../cleanup.ts';

/** Bit masks of the affected system calls. `flush` stands for fsync, fdatasync and writes with O_DSYNC. */
export const CALLS = { flush: 1, write: 2, rename: 4, writeBack: 8, writeBackProbe: 16 } as const;
export const ERRNO = { EPERM: 1, EIO: 5, ENOSPC: 28, EDQUOT: 122 } as const;

export interface Fault {
	readonly kind: 'delay' | 'refuse' | 'kill_before' | 'kill_after' | 'hang';
	readonly calls: readonly (keyof typeof CALLS)[];
	/** A substring of the affected paths. By default, all files in the directory are affected. */
	readonly part?: string;
	/** The number of matching calls that succeed before the fault starts. */
	readonly skip?: number;
	/** The delay in milliseconds, or the errno to fail with. */
	readonly argument?: number;
}

const KINDS = { delay: 1, refuse: 2, kill_before: 3, kill_after: 4, hang: 5 } as const;
const CONTROL_BYTES = 256;
const AT = { mode: 0, calls: 4, argument: 8, skip: 12, hits: 16, part: 32 } as const;
const SOURCE = fileURLToPath(new URL('./disk-faults.c', import.meta.url));

let built: string | null = null;

function library(): string {
	if (built === null) {
		built = path.join(makeTempDirectory('disk-faults'), 'disk-faults.so');
		execFileSync('gcc', ['-O2', '-Wall', '-Wextra', '-Werror', '-shared', '-fPIC', '-o', built, SOURCE, '-ldl']);
	}
	return built;
}

export class DiskFaults {
	readonly #file: string;
	readonly #descriptor: number;
	/** Environment variables for the process that should see the faults. */
	readonly environment: Readonly<Record<string, string>>;

	/** Faults apply to the files under `directory`. */
	constructor(directory: string) {
		this.#file = path.join(makeTempDirectory('disk-control'), 'control');
		this.#descriptor = openSync(this.#file, 'w+');
		writeSync(this.#descriptor, Buffer.alloc(CONTROL_BYTES));
		this.environment = { LD_PRELOAD: library(), FAULT_DIRECTORY: directory, FAULT_CONTROL: this.#file };
	}

	/** Activates the fault, starting with the next call. */
	begin(fault: Fault): void {
		this.end();
		const control = Buffer.alloc(CONTROL_BYTES);
		const calls = fault.calls.reduce((mask, call) => mask | CALLS[call], 0);
		control.writeUInt32LE(calls, AT.calls);
		control.writeUInt32LE(fault.argument ?? 0, AT.argument);
		control.writeUInt32LE(fault.skip ?? 0, AT.skip);
		control.write(fault.part ?? '', AT.part, 'latin1');
		writeSync(this.#descriptor, control, AT.calls, CONTROL_BYTES - AT.calls, AT.calls);
		// Write the mode last, so that its parameters are in place when it takes effect.
		this.#put(AT.mode, KINDS[fault.kind]);
	}

	/** Deactivates the fault. */
	end(): void {
		this.#put(AT.mode, 0);
	}

	/** The number of calls that the fault has affected since `begin`. */
	get hits(): number {
		const bytes = Buffer.alloc(4);
		readSync(this.#descriptor, bytes, 0, 4, AT.hits);
		return bytes.readUInt32LE(0);
	}

	close(): void {
		if (existsSync(this.#file)) {
			this.end();
		}
		closeSync(this.#descriptor);
	}

	#put(at: number, value: number): void {
		const bytes = Buffer.alloc(4);
		bytes.writeUInt32LE(value);
		writeSync(this.#descriptor, bytes, 0, 4, at);
	}
}
