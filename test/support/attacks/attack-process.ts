/**
 * Starts and controls the attacker's process. It runs in the scheduler's idle class, because a real attacker has its own CPUs. It thus gets only
 * spare CPU time, and any delay that other clients see is caused by the member.
 */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { moveToIdleClass, startScript } from '../processes/idle-process.ts';
import type { AttackCommand, Report } from './attacker.ts';
import type { SwarmStats } from './swarm.ts';

const PROGRAM = fileURLToPath(new URL('./attacker.ts', import.meta.url));

export class AttackProcess {
	readonly #child: ChildProcess;

	static async start(): Promise<AttackProcess> {
		const child = startScript(PROGRAM);
		await once(child, 'message');
		moveToIdleClass(child);
		return new AttackProcess(child);
	}

	private constructor(child: ChildProcess) {
		this.#child = child;
	}

	attack(name: string, port: number): void {
		this.#send({ kind: 'attack', name, port });
	}

	async stop(): Promise<SwarmStats> {
		const reply = once(this.#child, 'message') as Promise<[Report]>;
		this.#send({ kind: 'stop' });
		const [report] = await reply;
		if (report.kind !== 'stopped') {
			throw new Error('the attacker did not stop');
		}
		return report;
	}

	end(): void {
		this.#child.kill('SIGKILL');
	}

	#send(command: AttackCommand): void {
		this.#child.send(command);
	}
}
