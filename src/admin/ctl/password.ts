/** Prompts for a password. On a terminal the input is not echoed. Otherwise the password is the next line of standard input. */
import type { ReadStream } from 'node:tty';
import { EXIT, Failure } from '../../base/arguments/failure.ts';
import type { Input } from './input.ts';

const CONTROL_C = '\x03';
const CONTROL_D = '\x04';
const ERASE: ReadonlySet<string> = new Set(['\b', '\x7f']);

export async function promptPassword(prompt: string, input: Input): Promise<string> {
	const { terminal } = input;
	// Disable echo before the prompt appears and the user starts typing.
	terminal?.setRawMode(true);
	process.stderr.write(prompt);
	const password = terminal === null ? await input.line({ partial: true }) : await readHidden(terminal);
	process.stderr.write('\n');
	if (password === null) {
		throw new Failure(EXIT.badArguments, 'failed to ask password: unexpected end of input');
	}
	return password;
}

async function readHidden(terminal: ReadStream): Promise<string | null> {
	terminal.setEncoding('utf8');
	terminal.resume();
	let password = '';
	try {
		return await new Promise((resolve) => {
			terminal.on('data', function take(text: string) {
				for (const character of text) {
					if (character === CONTROL_C) {
						terminal.setRawMode(false);
						process.stderr.write('\n');
						process.kill(process.pid, 'SIGINT');
					}
					if (character === '\r' || character === '\n' || character === CONTROL_D) {
						terminal.off('data', take);
						return resolve(character === CONTROL_D && password === '' ? null : password);
					}
					password = ERASE.has(character) ? [...password].slice(0, -1).join('') : password + character;
				}
			});
		});
	} finally {
		terminal.setRawMode(false);
		terminal.pause();
	}
}
