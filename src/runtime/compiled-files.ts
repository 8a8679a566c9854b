/**
 * The large files of the built program are loaded with all that V8 had compiled of them when a member ran before. Node's own cache has what is compiled while a
 * file is loaded, and no function that is called later: a start calls two thousand, and compiling them was a third of it. An entry of its own: who loads
 * the files and who keeps what ran must share what is noted here.
 */
import { accessSync, constants, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, dirname, join } from 'node:path';
import { Script } from 'node:vm';
import { crc32 } from 'node:zlib';

interface Loaded {
	readonly script: Script;
	readonly kept: string;
	/** Of the source: V8 itself compares its length alone. */
	readonly sum: number;
}

const LARGE = ['daemon.js', 'whole.js', 'actors.js', 'undici.js'];
/** Of the source, and of what was compiled. */
const SUMS_BYTES = 8;

/** What was loaded without, or with what did not fit. */
const unkept: Loaded[] = [];

/** For all that this thread requires from now on. work: threads that do different work keep what they ran apart. */
export function loadByFormerRuns(work: string): void {
	const directory = process.env['NODE_COMPILE_CACHE'] ?? '';
	if (directory === '') {
		return;
	}
	const { extensions } = createRequire(import.meta.url);
	const load = extensions['.js'];
	extensions['.js'] = (module, file) => {
		if (LARGE.includes(basename(file))) {
			run(module, file, join(directory, `${basename(file, '.js')}-${work}-${process.version}-${process.arch}`));
		} else {
			load(module, file);
		}
	};
}

/** Takes this thread some ten milliseconds, once after each installation. A folder that may not be written to is left as it is. */
export function keepThisRun(): void {
	for (const { script, kept, sum } of unkept.splice(0)) {
		if (mayWriteTo(dirname(kept))) {
			const compiled = script.createCachedData();
			const sums = Buffer.alloc(SUMS_BYTES);
			sums.writeUInt32LE(sum, 0);
			sums.writeUInt32LE(crc32(compiled), 4);
			replace(kept, Buffer.concat([sums, compiled]));
		}
	}
}

function mayWriteTo(folder: string): boolean {
	try {
		mkdirSync(folder, { recursive: true });
		accessSync(folder, constants.W_OK | constants.X_OK);
		return true;
	} catch {
		return false;
	}
}

/** Or not, on a full disk: the next member tries again. */
function replace(file: string, bytes: Uint8Array): void {
	const temporary = `${file}.${process.pid}`;
	try {
		writeFileSync(temporary, bytes, { mode: 0o600 });
		renameSync(temporary, file);
	} catch {
		rmSync(temporary, { force: true });
	}
}

function run(module: NodeJS.Module, file: string, kept: string): void {
	const source = readFileSync(file);
	const sum = crc32(source);
	const cachedData = readKept(kept, sum);
	// The bundle is ASCII (bundle.mjs).
	const text = `(function (exports, require, module, __filename, __dirname) {${source.toString('latin1')}\n})`;
	const script = new Script(text, { filename: file, ...(cachedData === null ? {} : { cachedData }) });
	if (cachedData === null || script.cachedDataRejected === true) {
		unkept.push({ script, kept, sum });
	}
	script.runInThisContext()(module.exports, createRequire(file), module, file, dirname(file));
}

/** null: there is none, or it is of another build, or damaged. */
function readKept(kept: string, sum: number): Buffer | null {
	try {
		const bytes = readFileSync(kept);
		const compiled = bytes.subarray(SUMS_BYTES);
		return bytes.readUInt32LE(0) === sum && bytes.readUInt32LE(4) === crc32(compiled) ? compiled : null;
	} catch {
		return null;
	}
}
