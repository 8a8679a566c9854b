/** Compiles a program that consists of one C file. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, renameSync } from 'node:fs';
import { basename } from 'node:path';
import { crc32 } from 'node:zlib';
import { cacheFolder } from '../cache-folder.ts';

/** Returns the path of the binary, which is cached by a checksum of its source. */
export function buildCProgram(source: string): string {
	const program = cacheFolder(`${basename(source, '.c')}-${crc32(readFileSync(source)).toString(16)}`);
	if (!existsSync(program)) {
		execFileSync('gcc', ['-O2', '-Wall', '-pthread', '-o', `${program}.${process.pid}`, source, '-lm']);
		renameSync(`${program}.${process.pid}`, program);
	}
	return program;
}
