/** Runs many short commands in sequence in one shell, because spawning each from this process costs more than some of the commands take. */
import { spawn } from 'node:child_process';
import { waitingFor } from '../waits.ts';
import { cleanEnvironment } from './run.ts';

export interface ShortCommand {
	readonly program: string;
	readonly args: readonly string[];
	readonly env?: Readonly<Record<string, string>>;
	readonly input?: string;
}

export interface ShortResult {
	/** The shell's exit status, which is 128 plus the signal number if a signal ended the command. */
	readonly code: number;
	readonly stdout: string;
	readonly stderr: string;
}

const WITHIN_MS = 300_000;
const MARK = '-- quorate: end of a command';
const NOT_FOUND = 127;
/** Environment for short-lived Go clients, which exit before they need garbage collection. */
export const QUICK_GO = { GOGC: 'off', GOMAXPROCS: '1' };

export async function runSequentially(commands: readonly ShortCommand[]): Promise<readonly ShortResult[]> {
	const { stdout, stderr } = await waitingFor(`${commands.length} commands to finish`, runScript(commands.map(lineOf).join('')));
	const errors = stderr.split(`${MARK}\n`);
	const results = stdout.split(`${MARK} `).slice(1);
	if (results.length !== commands.length) {
		throw new Error(`only ${results.length} of ${commands.length} commands finished: ${stderr.slice(-2_000)}`);
	}
	let output = stdout.split(`${MARK} `)[0] ?? '';
	return results.map((section, i) => {
		const end = section.indexOf('\n');
		const result = { code: Number(section.slice(0, end)), stdout: output, stderr: errors[i] ?? '' };
		output = section.slice(end + 1);
		if (result.code === NOT_FOUND) {
			throw new Error(`${commands[i]?.program} cannot be run: ${result.stderr}`);
		}
		return result;
	});
}

function lineOf({ program, args, env = {}, input = '' }: ShortCommand): string {
	const settings = Object.entries(env).map(([name, value]) => `${name}=${quote(value)} `);
	const command = `${settings.join('')}${[program, ...args].map(quote).join(' ')}`;
	const fed = input === '' ? `${command} < /dev/null` : `printf %s ${quote(input)} | ${command}`;
	return `${fed}\necho "${MARK} $?"; echo "${MARK}" >&2\n`;
}

function quote(arg: string): string {
	return `'${arg.replaceAll("'", `'\\''`)}'`;
}

/** Runs the script in its own process group, which is killed on timeout or when this process exits. */
function runScript(script: string): Promise<{ readonly stdout: string; readonly stderr: string }> {
	return new Promise((resolve, reject) => {
		const shell = spawn('sh', [], { env: cleanEnvironment(QUICK_GO), stdio: 'pipe', detached: true });
		const end = (): void => void (shell.pid !== undefined && process.kill(-shell.pid, 'SIGKILL'));
		const timer = setTimeout(end, WITHIN_MS);
		process.once('exit', end);
		const output = { stdout: '', stderr: '' };
		for (const name of ['stdout', 'stderr'] as const) {
			shell[name].setEncoding('utf8').on('data', (text: string) => {
				output[name] += text;
			});
		}
		shell.once('error', reject);
		shell.once('close', () => {
			clearTimeout(timer);
			process.off('exit', end);
			resolve(output);
		});
		// Ignore write errors. If the shell exits early, the caller notices the missing output.
		shell.stdin.on('error', () => {});
		shell.stdin.end(script);
	});
}
