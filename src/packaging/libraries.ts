/** Fetches the Debian libraries that Node links to. It takes the latest versions from this machine's apt sources, to get current fixes. */
import { cpSync, existsSync, globSync, lstatSync, mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Architecture, DEBIAN_ARCHITECTURES } from './program.ts';
import { run } from './tools.ts';

const PACKAGES = ['libc6', 'libatomic1', 'libgcc-s1', 'libstdc++6', 'base-files'];
/** The directory in which vulnerability scanners look for the list of installed packages. */
const STATUS = 'var/lib/dpkg/status.d';
/** Only licenses, the OS identification and the shared libraries are kept. */
const NOT_NEEDED = [
	'**/{gconv,audit}',
	'usr/share/{base-files,common-licenses,dict,gcc,gdb,info,lintian,locale,man,misc,doc/*/*[!t]}',
	'{bin,home,root,run,proc,sys,dev,boot,media,mnt,opt,srv,sbin,usr/sbin,usr/games,usr/include,usr/src,usr/local,usr/bin}',
	'etc/{default,ld.so.conf.d,ld.so.conf,update-motd.d,profile.d,skel,opt,motd,issue*,dpkg}',
	'var/{backups,cache,local,lock,log,mail,opt,run,spool,tmp,lib/misc}',
];

export function fetchLibraries(directory: string, architecture: Architecture): void {
	const state = `${directory}.apt`;
	for (const path of ['lists/partial', 'cache/archives/partial']) {
		mkdirSync(join(state, path), { recursive: true });
	}
	writeFileSync(join(state, 'status'), '');
	// Use a private apt state directory, so that packages can be fetched for another architecture. The package sources are still this machine's.
	const settings = {
		'APT::Architecture': DEBIAN_ARCHITECTURES[architecture],
		'APT::Architectures': DEBIAN_ARCHITECTURES[architecture],
		'APT::Sandbox::User': 'root',
		'Acquire::Languages': 'none',
		'Dir::State::Lists': join(state, 'lists'),
		'Dir::State::Status': join(state, 'status'),
		'Dir::Cache': join(state, 'cache'),
	};
	const options = Object.entries(settings).flatMap(([name, value]) => ['-o', `${name}=${value}`]);
	run('apt-get', [...options, 'update']);
	run('apt-get', [...options, 'download', ...PACKAGES], { cwd: state });
	mkdirSync(join(directory, STATUS), { recursive: true });
	for (const file of readdirSync(state).filter((name) => name.endsWith('.deb'))) {
		run('dpkg-deb', ['--extract', join(state, file), directory]);
		writeFileSync(join(directory, STATUS, file.replace(/_.*/, '')), run('dpkg-deb', ['--field', join(state, file)]));
	}
	rmSync(state, { recursive: true });
	for (const path of globSync(NOT_NEEDED, { cwd: directory })) {
		rmSync(join(directory, path), { recursive: true, force: true });
	}
	mergeFolders(directory);
}

/** Older Debian releases have separate /lib and /usr/lib directories. Merge them and make /lib a symlink (usrmerge). */
function mergeFolders(directory: string): void {
	for (const name of ['lib', 'lib64']) {
		const folder = join(directory, name);
		if (existsSync(folder) && !lstatSync(folder).isSymbolicLink()) {
			cpSync(folder, join(directory, 'usr', name), { recursive: true, verbatimSymlinks: true });
			rmSync(folder, { recursive: true });
		}
		if (existsSync(join(directory, 'usr', name)) && !existsSync(folder)) {
			symlinkSync(`usr/${name}`, folder);
		}
	}
}
