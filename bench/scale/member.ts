/** A member with a large data directory that outlives the benchmark. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { BenchMember, type MemberOptions, programOf, WAIT_SECONDS_MAX } from '../harness/member.ts';
import { secondsOf } from '../harness/session.ts';

/** The values are in the notation of `load --system`. */
export const SYSTEMS = { etcd: 'etcd', own: 'own', off: 'own --value-compression=off', single: 'single' } as const;
export type SystemName = keyof typeof SYSTEMS;

/** Allocated bytes. */
export interface DiskSpace {
	readonly directory: number;
	readonly storeFile: number;
}

export class LargeMember extends BenchMember {
	override waitSeconds = WAIT_SECONDS_MAX;

	static async create(options: MemberOptions): Promise<LargeMember> {
		return new LargeMember(options, await programOf(options.system));
	}

	/** Returns the seconds from the launch until a linearizable get and a put have succeeded. */
	timeStart(extraFlags: readonly string[] = []): Promise<number> {
		return secondsOf(async () => {
			this.launch(extraFlags);
			await this.until('ready', async () => {
				await this.call('kv/range', { key: btoa('/probe') });
				await this.put();
				return true;
			});
		});
	}

	files(): readonly string[] {
		const entries = readdirSync(join(this.options.directory, 'data'), { recursive: true, withFileTypes: true });
		return entries.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
	}

	/** etcd's bbolt file, or quorate's LMDB files. */
	storeFiles(): readonly string[] {
		return this.files().filter((path) => /\/(snap\/db|store\/[^/]+\/data\.mdb)$/.test(path));
	}

	diskSpace(): DiskSpace {
		const bytesOf = (paths: readonly string[]): number =>
			paths.reduce((sum, path) => sum + 512 * (statSync(path, { throwIfNoEntry: false })?.blocks ?? 0), 0);
		return { directory: bytesOf(this.files()), storeFile: bytesOf(this.storeFiles()) };
	}
}
