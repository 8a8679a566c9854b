/** Installs Python and Debian packages into cache folders, without changing the system. */
import { createHash } from 'node:crypto';
import { chmodSync, existsSync, globSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { cacheFolder } from './cache-folder.ts';
import { outputOf } from './processes/run.ts';

/** The system's interpreter, which every user may run. */
export const PYTHON = '/usr/bin/python3';
const INSTALL_MS = 900_000;

/** Returns the folder for PYTHONPATH. The files must list every package, because dependencies are not resolved. */
export function installPython(...requirementFiles: readonly string[]): Promise<string> {
	const requirements = requirementFiles.map((file) => readFileSync(file, 'utf8')).join('');
	const digest = createHash('sha256').update(requirements).digest('hex').slice(0, 12);
	const files = requirementFiles.flatMap((file) => ['-r', file]);
	return installOnce(`python-${digest}`, PYTHON, ['-m', 'pip', 'install', '--quiet', '--no-deps', '--no-compile', '--target', '.', ...files]);
}

/** Returns RabbitMQ's home, whose plugins include eetcd. The package is only unpacked, because installing it would start its service. */
export async function unpackRabbitMq(): Promise<string> {
	const folder = await installOnce('rabbitmq', 'sh', ['-c', 'apt-get download rabbitmq-server && dpkg-deb -x rabbitmq-server_*.deb .']);
	const [home = ''] = globSync(join(folder, 'usr/lib/rabbitmq/lib/*'));
	return home;
}

/** Runs the command in an empty folder, which gets its final name only if the command succeeds. */
async function installOnce(name: string, command: string, args: readonly string[]): Promise<string> {
	const folder = cacheFolder(name);
	if (!existsSync(folder)) {
		const partial = mkdtempSync(`${folder}-`);
		try {
			await outputOf(command, args, { cwd: partial, withinMs: INSTALL_MS });
			chmodSync(partial, 0o755);
			renameSync(partial, folder);
		} finally {
			rmSync(partial, { recursive: true, force: true });
		}
	}
	return folder;
}
