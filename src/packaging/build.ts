/**
 * Builds the packages of one commit into packages/, with one SBOM per architecture and SHA256SUMS. Builds are reproducible byte for byte, provided
 * that the build tools and the Debian libraries in the images are unchanged.
 */
import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { stageAddon } from './addon.ts';
import { buildArchive } from './archive.ts';
import { buildDebian } from './debian.ts';
import { buildImage } from './image.ts';
import { checkPrerequisites } from './prerequisites.ts';
import { ARCHITECTURES, type Architecture, buildProgram, type PortableOptions, readRelease, stageProgram } from './program.ts';
import { writeSbom } from './sbom.ts';
import { buildChart, buildClientPackage, buildNpmPackage } from './tarballs.ts';

export const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const PACKAGES = join(ROOT, 'packages');
/** It must be on the file system of node_modules, because the build makes hard links. */
const WORK = '.work';

const FOR_EACH_ARCHITECTURE = { archive: buildArchive, deb: buildDebian, image: buildImage };
const PORTABLE = { npm: buildNpmPackage, client: buildClientPackage, chart: buildChart };
export type Kind = keyof typeof FOR_EACH_ARCHITECTURE | keyof typeof PORTABLE;
export const KINDS = Object.keys({ ...FOR_EACH_ARCHITECTURE, ...PORTABLE }) as readonly Kind[];

export interface BuildOptions {
	readonly commit: string;
	readonly architectures: readonly Architecture[];
	readonly kinds: readonly Kind[];
	/** Null for the author of the commit. */
	readonly maintainer: string | null;
}

export interface BuildPorts {
	/** Called when all packages are built, before they replace the content of packages/. If it throws, they are discarded. */
	readonly onBuilt?: () => void;
}

interface Step {
	readonly title: string;
	readonly run: () => unknown;
}

/** The previous content of packages/ is replaced only if the build succeeds. */
export async function buildPackages(options: BuildOptions, ports: BuildPorts = {}): Promise<void> {
	const architectures = options.kinds.some((kind) => kind in FOR_EACH_ARCHITECTURE) ? options.architectures : [];
	const addons = options.kinds.includes('npm') ? ARCHITECTURES : architectures;
	checkPrerequisites(ROOT, options.kinds, addons);
	// npm pack records the modes that the files have on disk.
	process.umask(0o022);
	const work = join(PACKAGES, WORK);
	const output = join(work, 'output');
	const release = readRelease(ROOT, options);
	rmSync(work, { recursive: true, force: true });
	mkdirSync(output, { recursive: true });
	try {
		await runSteps(stepsOf({ ...options, architectures }, addons, { release, checkout: join(work, 'checkout'), work, output }));
		const listing = writeChecksums(output);
		ports.onBuilt?.();
		for (const name of readdirSync(PACKAGES).filter((each) => each !== WORK)) {
			rmSync(join(PACKAGES, name), { recursive: true });
		}
		for (const name of readdirSync(output)) {
			renameSync(join(output, name), join(PACKAGES, name));
		}
		process.stdout.write(listing);
	} finally {
		rmSync(work, { recursive: true, force: true });
	}
}

function stepsOf({ architectures, kinds }: BuildOptions, addons: readonly Architecture[], context: PortableOptions): readonly Step[] {
	const { release, checkout, work } = context;
	const chosen = <T>(builders: Readonly<Record<string, T>>): readonly (readonly [string, T])[] =>
		Object.entries(builders).filter(([kind]) => kinds.some((each) => each === kind));
	const emptyDirectory = (...names: readonly string[]): string => {
		mkdirSync(join(work, ...names), { recursive: true });
		return join(work, ...names);
	};
	const stepsFor = (architecture: Architecture): readonly Step[] => {
		const program = join(work, architecture, 'program');
		const options = { ...context, architecture, program };
		return [
			{ title: `Node and native modules for ${architecture}`, run: () => stageProgram(options) },
			...chosen(FOR_EACH_ARCHITECTURE).map(([kind, build]) => ({
				title: `${kind} for ${architecture}`,
				run: () => build({ ...options, work: emptyDirectory(architecture, kind) }),
			})),
			{ title: `SBOM for ${architecture}`, run: () => writeSbom({ ...options, image: join(work, architecture, 'image') }) },
		];
	};
	return [
		{ title: `build of quorate ${release.version}`, run: () => buildProgram({ root: ROOT, commit: release.commit, checkout }) },
		...addons.map((architecture) => ({ title: `LMDB addon for ${architecture}`, run: () => stageAddon(checkout, architecture) })),
		...chosen(PORTABLE).map(([kind, build]) => ({ title: `${kind} package`, run: () => build({ ...context, work: emptyDirectory(kind) }) })),
		...architectures.flatMap(stepsFor),
	];
}

/** A signal ends the build with an error after the current step, so that the work directory is removed. */
async function runSteps(steps: readonly Step[]): Promise<void> {
	const interruption = new AbortController();
	for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
		process.once(signal, () => interruption.abort(new Error(`interrupted by ${signal}`)));
	}
	for (const [i, { title, run }] of steps.entries()) {
		process.stdout.write(`[${i + 1}/${steps.length}] ${title}\n`);
		try {
			await run();
		} finally {
			// The steps block the event loop, which has to run for a signal to be delivered.
			await setTimeout(10);
			interruption.signal.throwIfAborted();
		}
	}
}

/** Writes SHA256SUMS, and returns a listing of sizes and checksums. */
function writeChecksums(output: string): string {
	const files = readdirSync(output).sort();
	const rows = files.map((name) => {
		const bytes = readFileSync(join(output, name));
		const size = bytes.length < 1e6 ? `${Math.ceil(bytes.length / 1e3)} kB` : `${(bytes.length / 1e6).toFixed(1)} MB`;
		return { name, checksum: createHash('sha256').update(bytes).digest('hex'), size: size.padStart(9) };
	});
	writeFileSync(join(output, 'SHA256SUMS'), rows.map(({ name, checksum }) => `${checksum}  ${name}\n`).join(''));
	return rows.map(({ name, checksum, size }) => `${size}  ${checksum}  ${name}\n`).join('');
}

/** Runs the main function of an npm script, and reports an error without a stack trace. */
export async function runScript(name: string, main: (args: string[]) => Promise<void>): Promise<void> {
	try {
		await main(process.argv.slice(2));
	} catch (error) {
		process.stderr.write(`npm run ${name}: ${error instanceof Error ? error.message : String(error)}\n`);
		process.exitCode = 1;
	}
}
