/** An object stored at a backup target. */
export interface BackupEntry {
	readonly name: string;
	readonly bytes: number;
	/** Unix time in milliseconds, by the target's clock. */
	readonly modified: number;
}

export type Content = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/** A directory or S3-compatible bucket that stores backups. Names consist of `A-Z a-z 0-9 . _ -`, with `/` between folders. */
export interface BackupTarget {
	/** The path or URL for messages, without credentials. */
	readonly location: string;
	/** Stores an object atomically: its name is not visible until all content is stored. */
	put(name: string, content: Content): Promise<void>;
	get(name: string): AsyncIterable<Uint8Array>;
	/** Returns the objects under `folder`, sorted by name. */
	list(folder: string): Promise<readonly BackupEntry[]>;
	/** Removes an object. Succeeds even if the object does not exist. */
	remove(name: string): Promise<void>;
}
