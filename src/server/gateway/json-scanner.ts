/**
 * A JSON tokenizer (RFC 8259). Unlike JSON.parse, it keeps all digits of a number, lets the caller detect duplicate fields, and builds no objects for
 * unknown fields.
 */
import { JSON_DEPTH_MAX } from '../../base/limits.ts';

/** Invalid JSON in a request. The message is sent to the client. */
export class JsonError extends Error {}

const SPACE = /[ \t\n\r]*/y;
const NUMBER = /-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?(?:[eE][+-]?[0-9]+)?/y;
const LITERAL = /true|false|null/y;
/** Matches the characters below the space. */
const CONTROL = /[^ -\uffff]/;
const QUOTE = '"';
const NOT_FOUND = -1;

export class JsonScanner {
	readonly #text: string;
	#at = 0;
	/** The offset of the next backslash as of the last search, or the text's length if there is none. */
	#backslash = NOT_FOUND;

	constructor(text: string) {
		this.#text = text;
	}

	/** Skips whitespace and returns the next character, or "" at the end. */
	peek(): string {
		SPACE.lastIndex = this.#at;
		SPACE.test(this.#text);
		this.#at = SPACE.lastIndex;
		return this.#text.charAt(this.#at);
	}

	/** Consumes the character if it comes next. */
	accept(character: string): boolean {
		if (this.peek() !== character) {
			return false;
		}
		this.#at += 1;
		return true;
	}

	expect(character: string): void {
		if (!this.accept(character)) {
			throw this.unexpected(`'${character}'`);
		}
	}

	string(): string {
		this.expect(QUOTE);
		const start = this.#at;
		const end = this.#text.indexOf(QUOTE, start);
		if (end === NOT_FOUND) {
			throw new JsonError('unexpected EOF');
		}
		if (this.#nextBackslash(start) < end) {
			return this.#escaped(start);
		}
		this.#at = end + 1;
		const text = this.#text.slice(start, end);
		if (CONTROL.test(text)) {
			throw new JsonError('invalid control character in a string');
		}
		return text;
	}

	/** Returns the number's source text, or null if no number comes next. */
	number(): string | null {
		return this.#match(NUMBER);
	}

	literal(): string | null {
		return this.#match(LITERAL);
	}

	/** Skips a value of any type. */
	skipValue(depth: number): void {
		if (depth > JSON_DEPTH_MAX) {
			throw new JsonError(`JSON is nested more than ${JSON_DEPTH_MAX} levels deep`);
		}
		const next = this.peek();
		if (next === '{') {
			this.members((_) => this.skipValue(depth + 1));
		} else if (next === '[') {
			this.elements(() => this.skipValue(depth + 1));
		} else if (next === QUOTE) {
			this.string();
		} else if (this.literal() === null && this.number() === null) {
			throw this.unexpected('a value');
		}
	}

	/** Iterates over an object's members. `read` must consume each value. */
	members(read: (name: string) => void): void {
		this.expect('{');
		if (this.accept('}')) {
			return;
		}
		do {
			const name = this.string();
			this.expect(':');
			read(name);
		} while (this.accept(','));
		this.expect('}');
	}

	elements(read: () => void): void {
		this.expect('[');
		if (this.accept(']')) {
			return;
		}
		do {
			read();
		} while (this.accept(','));
		this.expect(']');
	}

	unexpected(wanted: string): JsonError {
		if (this.peek() === '') {
			return new JsonError('unexpected EOF');
		}
		// Show only one character, because the misplaced text may be a password.
		const shown = this.#text.slice(this.#at, this.#at + 1);
		return new JsonError(`syntax error at offset ${this.#at}: expected ${wanted}, got ${JSON.stringify(shown)}`);
	}

	#match(pattern: RegExp): string | null {
		this.peek();
		pattern.lastIndex = this.#at;
		const found = pattern.exec(this.#text);
		if (found === null) {
			return null;
		}
		this.#at = pattern.lastIndex;
		return found[0];
	}

	/** Returns the offset of the next backslash. The result is cached, or a long text without backslashes would be rescanned for every string. */
	#nextBackslash(from: number): number {
		if (this.#backslash < from) {
			const found = this.#text.indexOf('\\', from);
			this.#backslash = found === NOT_FOUND ? this.#text.length : found;
		}
		return this.#backslash;
	}

	#escaped(start: number): string {
		let end = start;
		while (this.#text.charAt(end) !== QUOTE) {
			if (end >= this.#text.length) {
				throw new JsonError('unexpected EOF');
			}
			end += this.#text.charAt(end) === '\\' ? 2 : 1;
		}
		this.#at = end + 1;
		try {
			return JSON.parse(this.#text.slice(start - 1, end + 1)) as string;
		} catch {
			throw new JsonError('invalid escape in a string');
		}
	}
}
