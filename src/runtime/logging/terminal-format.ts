/** Formats a member's log for a person at a terminal. Only the routine steps listed here are omitted, and never a warning or an error. */
import { orNull } from '../../base/reason.ts';
import { READY, SERVING_INSECURELY, SERVING_SECURELY } from './serving-lines.ts';

type Fields = Readonly<Record<string, unknown>>;

const ROUTINE_MESSAGES: ReadonlySet<unknown> = new Set([
	'starting an etcd server',
	'log opened',
	'became follower',
	'became pre_candidate',
	'became candidate',
	'became leader',
	'election timeout in effect',
	'proposed a new election timeout',
	'tracking lease expiry',
	'published local member to cluster through raft',
	'grpc service status changed',
	'established a connection to a peer',
	'established TCP streaming connection with remote peer',
	'finished the background scan of the store',
]);
const LOOPBACK_ADDRESS = /^(localhost|127\.[\d.]+|\[::1\]):\d+$/;
const TIME_COLUMNS = 'hh:mm:ss'.length;

/** Converts a JSON log line into any number of lines, without line ends. Other text is returned unchanged. */
export function terminalLines(line: string): readonly string[] {
	const event = line.startsWith('{"level":') ? orNull((): Fields => JSON.parse(line)) : null;
	if (event === null) {
		return [line];
	}
	if (isRoutine(event)) {
		return [];
	}
	const { level, ts, caller: _caller, msg, ...fields } = event;
	const time = new Date(String(ts)).toTimeString().slice(0, TIME_COLUMNS);
	const severity = level === 'info' ? '' : `${String(level).toUpperCase()} `;
	const [summary, ...details] = describe(String(msg), fields);
	return [`${time} ${severity}${summary}`, ...details.map((detail) => `${' '.repeat(TIME_COLUMNS)}   ${detail}`)].map(escapeControls);
}

function isRoutine({ level, caller, msg, address }: Fields): boolean {
	if (level !== 'info') {
		return false;
	}
	if (msg === SERVING_SECURELY || msg === SERVING_INSECURELY) {
		// The main thread has already listed its URLs. An API worker logs this line to report an ephemeral port.
		const isExposed = msg === SERVING_INSECURELY && !LOOPBACK_ADDRESS.test(String(address));
		return caller === 'main' && !isExposed;
	}
	return ROUTINE_MESSAGES.has(msg);
}

function describe(message: string, fields: Fields): readonly string[] {
	switch (message) {
		case 'starting': {
			const { version, name, placement, threads } = fields;
			const count = Array.isArray(threads) ? threads.length : 1;
			const placed = `Placement: ${placement} (${count === 1 ? 'one thread for all actors' : `${count} threads for the actors`})`;
			const choice = fields['automatic'] ? `; ${fields['automatic']}` : '';
			const workers = `api-workers: ${fields['api-workers']}, watch-workers: ${fields['watch-workers']}`;
			return [
				`starting quorate ${version} as member "${name}", with data in ${fields['data-dir']}`,
				`${placed}, ${workers}${choice}`,
				`Threads:   ${threadList(fields)}`,
			];
		}
		case READY: {
			const { clientUrls, dashboardUrl } = fields;
			const dashboard = dashboardUrl === undefined ? [] : [`Dashboard: ${dashboardUrl}`];
			return [message, `Clients:   ${clientUrls}`, ...dashboard];
		}
		default: {
			const pairs = Object.entries(fields).map(([name, value]) => `${name}=${showValue(value)}`);
			return [pairs.length === 0 ? message : `${message} (${pairs.join(', ')})`];
		}
	}
}

/** A thread whose name lists its actors needs no second list. */
function threadList({ 'thread-names': names, 'thread-actors': actors }: Fields): string {
	if (!Array.isArray(names) || !Array.isArray(actors)) {
		return '';
	}
	return names.map((name, i) => (actors[i] === name ? name : `${name} (${actors[i]})`)).join(', ');
}

function showValue(value: unknown): string {
	return typeof value === 'string' && /^[^\s",]+$/.test(value) ? value : JSON.stringify(value);
}

/** Fields can hold text from clients, which must not move the cursor or forge a line. */
function escapeControls(text: string): string {
	return text.replace(/\p{Cc}/gu, (character) => `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`);
}
