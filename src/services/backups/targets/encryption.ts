/**
 * Encrypts backups in the age format (https://age-encryption.org/v1), so the `age` command can also decrypt them. Encrypted files end in .age. When
 * --backup-key-file is set, files in the target without that suffix are ignored. The format does not authenticate the sender: anyone with the public
 * key can create a valid file.
 */
import { Decrypter, Encrypter, generateX25519Identity, identityToRecipient } from 'age-encryption';
import type { BackupEntry, BackupTarget, Content } from '../target.ts';
import { reasonWithCause, TargetError } from './error.ts';
import { readTextFile } from './text-file.ts';

const ENCRYPTED = '.age';
const KEY_FILE_CHARACTERS_MAX = 65_536;

export function isEncryptedName(name: string): boolean {
	return name.endsWith(ENCRYPTED);
}

export function unencryptedName(name: string): string {
	return isEncryptedName(name) ? name.slice(0, -ENCRYPTED.length) : name;
}

/** Returns the text of a key file with one new key. */
export async function generateKeyFile(): Promise<string> {
	return `# An age key (https://age-encryption.org/v1). The backups are unreadable without it.\n${await generateX25519Identity()}\n`;
}

/** Encryption uses the first key in the file. Decryption tries every key. To rotate keys, add the new key at the top. */
export async function readKeys(path: string): Promise<readonly string[]> {
	const rule = 'must contain an age key (a line that starts with AGE-SECRET-KEY-, as written by age-keygen)';
	const text = await readTextFile(path).catch((error: unknown) => {
		throw new TargetError('settings', `--backup-key-file: ${path} ${rule}: ${reasonWithCause(error)}`, { cause: error });
	});
	const lines = text.slice(0, KEY_FILE_CHARACTERS_MAX).split('\n');
	const keys = lines.map((line) => line.trim()).filter((line) => line !== '' && !line.startsWith('#'));
	try {
		await Promise.all(keys.map(identityToRecipient));
	} catch (error) {
		// Omit the library's message, which may contain the key.
		throw new TargetError('settings', `--backup-key-file: ${path} ${rule}, but has a line that is not a valid key`, { cause: error });
	}
	if (keys.length === 0) {
		throw new TargetError('settings', `--backup-key-file: ${path} ${rule}, but has none`);
	}
	return keys;
}

export class EncryptedTarget implements BackupTarget {
	readonly location: string;
	readonly #inner: BackupTarget;
	readonly #keys: () => Promise<readonly string[]>;

	/** `keys` is called for every file. */
	constructor(inner: BackupTarget, keys: () => Promise<readonly string[]>) {
		this.location = inner.location;
		this.#inner = inner;
		this.#keys = keys;
	}

	async put(name: string, content: Content): Promise<void> {
		const encrypter = new Encrypter();
		const [key = ''] = await this.#keys();
		encrypter.addRecipient(await identityToRecipient(key));
		await this.#inner.put(name + ENCRYPTED, await encrypter.encrypt(streamOf(content)));
	}

	async *get(name: string): AsyncGenerator<Uint8Array, void, undefined> {
		const decrypter = new Decrypter();
		for (const key of await this.#keys()) {
			decrypter.addIdentity(key);
		}
		try {
			yield* await decrypter.decrypt(streamOf(this.#inner.get(name + ENCRYPTED)));
		} catch (error) {
			if (error instanceof TargetError) {
				throw error;
			}
			const why = `it is corrupt, or was encrypted with a key that is not in --backup-key-file`;
			throw new TargetError('damaged', `cannot decrypt ${name}${ENCRYPTED}: ${why} (${reasonWithCause(error)})`, { cause: error });
		}
	}

	/** Lists only the encrypted files, without the .age suffix. Sizes include the encryption overhead. */
	async list(folder: string): Promise<readonly BackupEntry[]> {
		const found = await this.#inner.list(folder);
		return found.filter(({ name }) => isEncryptedName(name)).map((entry) => ({ ...entry, name: unencryptedName(entry.name) }));
	}

	remove(name: string): Promise<void> {
		return this.#inner.remove(name + ENCRYPTED);
	}
}

function streamOf(content: Content): ReadableStream<Uint8Array> {
	return ReadableStream.from(content) as ReadableStream<Uint8Array>;
}
