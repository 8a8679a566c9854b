/** `quorate member replace` and `member add --join` as a person runs them, and the new machine that is started with what they print. */
import { type ChildProcess, spawn } from 'node:child_process';
import { trackChild } from './cleanup.ts';
import { eventually } from './eventually.ts';
import { Member, type MemberAddresses, QUICK_PLACEMENT, quorateCommand } from './member.ts';
import { cleanEnvironment } from './run.ts';
import { waitingFor } from './waits.ts';

export class MemberCommand {
	output = '';
	readonly #child: ChildProcess;
	readonly #ended: Promise<number | null>;

	/** words: what follows `quorate member`. */
	constructor(words: readonly string[], env: Readonly<Record<string, string>>) {
		const { command, args } = quorateCommand(['member', ...words], 'launcher');
		this.#child = spawn(command, args, { env: cleanEnvironment(env), stdio: ['ignore', 'pipe', 'pipe'] });
		trackChild(this.#child);
		for (const stream of [this.#child.stdout, this.#child.stderr]) {
			stream?.setEncoding('utf8').on('data', (text: string) => {
				this.output += text;
			});
		}
		this.#ended = new Promise((resolve) => this.#child.once('close', resolve));
	}

	/** Its exit code. */
	get ended(): Promise<number | null> {
		return waitingFor(`quorate member to end, which said:\n${this.output}`, this.#ended);
	}

	interrupt(): void {
		this.#child.kill('SIGINT');
	}

	/** What follows `quorate` in the line for the new machine. */
	async joinWords(): Promise<readonly string[]> {
		const hasLine = (): readonly string[] | null => / {2}quorate (--join .*)\n/.exec(this.output)?.[1]?.split(' ') ?? null;
		const ends = this.#ended.then(() => 'ended');
		return eventually(
			async () => {
				const words = hasLine();
				if (words === null && (await Promise.race([ends, Promise.resolve('runs')])) === 'ended' && hasLine() === null) {
					throw new Error(`no token was printed:\n${this.output}`);
				}
				return words;
			},
			{ what: 'a token', everyMs: 50 },
		);
	}
}

/** Not started yet. It is told where its data is, and nothing else but what spares the processor. */
export function joiningMember(addresses: MemberAddresses, words: readonly string[]): Member {
	const { command, args } = quorateCommand([...words, '--data-dir', addresses.dataDir, '--placement', QUICK_PLACEMENT]);
	return new Member({ name: addresses.name, command, args, env: {}, isReady: (line) => line.includes('ready to serve client requests') }, addresses);
}
