/** Runs `quorate member replace` and `member add --join` as an operator would, and creates the new member from the command that they print. */
import { type ChildProcess, spawn } from 'node:child_process';
import { trackChild } from '../cleanup.ts';
import { eventually } from '../eventually.ts';
import { cleanEnvironment } from '../processes/run.ts';
import { waitingFor } from '../waits.ts';
import { Member, type MemberAddresses, PLACEMENT, quorateCommand } from './member.ts';

export class MemberCommand {
	output = '';
	readonly #child: ChildProcess;
	readonly #ended: Promise<number | null>;

	/** `commandArgs` are the arguments after `quorate member`. */
	constructor(commandArgs: readonly string[], env: Readonly<Record<string, string>>) {
		const { command, args } = quorateCommand(['member', ...commandArgs], 'launcher');
		this.#child = spawn(command, args, { env: cleanEnvironment(env), stdio: ['ignore', 'pipe', 'pipe'] });
		trackChild(this.#child);
		for (const stream of [this.#child.stdout, this.#child.stderr]) {
			stream?.setEncoding('utf8').on('data', (text: string) => {
				this.output += text;
			});
		}
		this.#ended = new Promise((resolve) => this.#child.once('close', resolve));
	}

	/** Resolves with the exit code. */
	get ended(): Promise<number | null> {
		return waitingFor(`quorate member to exit; its output so far:\n${this.output}`, this.#ended);
	}

	interrupt(): void {
		this.#child.kill('SIGINT');
	}

	/** Waits for the printed join command, and returns its arguments after `quorate`. */
	async joinArgs(): Promise<readonly string[]> {
		const hasLine = (): readonly string[] | null => / {2}quorate (--join .*)\n/.exec(this.output)?.[1]?.split(' ') ?? null;
		const ends = this.#ended.then(() => 'ended');
		return eventually(
			async () => {
				const found = hasLine();
				if (found === null && (await Promise.race([ends, Promise.resolve('runs')])) === 'ended' && hasLine() === null) {
					throw new Error(`no token was printed:\n${this.output}`);
				}
				return found;
			},
			{ what: 'a token', everyMs: 50 },
		);
	}
}

/** Returns the new member without starting it. Besides the join arguments, it gets only its data directory and a placement that saves CPU. */
export function joiningMember(addresses: MemberAddresses, joinArgs: readonly string[]): Member {
	const { command, args } = quorateCommand([...joinArgs, '--data-dir', addresses.dataDir, '--placement', PLACEMENT]);
	return new Member({ name: addresses.name, command, args, env: {}, isReady: (line) => line.includes('ready to serve client requests') }, addresses);
}
