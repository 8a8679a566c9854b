/** Defines what the drop-in image adds to the standard image, so that kubeadm and operators can run it in place of etcd's image. */
import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { ETCD_API_VERSION } from '../base/version.ts';

export const ETCD_COMMANDS = ['etcd', 'etcdctl', 'etcdutl'] as const;

/** kubeadm requires the name REPOSITORY/etcd. Without the host `localhost`, a node that lacks the image would pull that name from Docker Hub. */
export const DROP_IN_REPOSITORY = 'localhost/quorate/etcd';

/** The defaults of etcd's image. The user is root, because kubeadm sets no user, and only root can read the keys that kubeadm creates. */
export const DROP_IN_CONFIG = {
	User: '0',
	Env: ['PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', 'container=oci'],
	Cmd: ['/usr/local/bin/etcd'],
	WorkingDir: '/var/lib/etcd',
};

/**
 * kubeadm parses the tag as a semantic version. It selects etcd's flags by the first three numbers, and skips an upgrade to a lower tag. The numbers
 * of quorate's version are separate prerelease identifiers, so they are compared numerically.
 */
export function dropInTag(version: string): string {
	return `${ETCD_API_VERSION}-quorate.${version}`;
}

/** Creates the commands and directories of etcd's image. The launcher selects the command by the name of the symlink. */
export function makeEtcdNames(directory: string): void {
	for (const path of ['usr/local/bin', 'var/etcd', 'var/lib/etcd']) {
		mkdirSync(join(directory, path), { recursive: true });
	}
	for (const name of [...ETCD_COMMANDS, 'quorate']) {
		symlinkSync('../../bin/quorate', join(directory, 'usr/local/bin', name));
	}
}
