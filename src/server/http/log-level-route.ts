/** PUT /config/local/log, as in etcd up to 3.4: changes this member's log level until it restarts. */
import type { ServerResponse } from 'node:http';
import { parseObject } from '../../base/json.ts';
import type { LogLevel } from '../../protocol/interfaces/logger.ts';
import { readBody } from './body.ts';
import { type HttpRoute, methodRoute, sendJson } from './router.ts';

const BODY_BYTES_MAX = 4_096;
/** The level names of etcd's old logger, and their abbreviations. A level that quorate lacks maps to the next more verbose one. */
const LEVELS: ReadonlyMap<string, LogLevel> = new Map([
	...aliases('fatal', 'CRITICAL', 'C', 'FATAL'),
	...aliases('error', 'ERROR', '0', 'E'),
	...aliases('warn', 'WARNING', '1', 'W', 'WARN'),
	...aliases('info', 'NOTICE', '2', 'N', 'INFO', '3', 'I'),
	...aliases('debug', 'DEBUG', '4', 'D', 'TRACE', '5', 'T'),
]);

export function logLevelRoute(setLevel: (level: LogLevel) => void): HttpRoute {
	return methodRoute('PUT', '/config/local/log', (request, response) => {
		readBody(request, BODY_BYTES_MAX, (body) => respond(response, body?.toString('utf8') ?? null, setLevel));
	});
}

function respond(response: ServerResponse, text: string | null, setLevel: (level: LogLevel) => void): void {
	const wanted = text === null ? null : levelIn(text);
	if (wanted === null) {
		sendJson(response, 400, '{"message":"Invalid json body"}');
		return;
	}
	const level = LEVELS.get(wanted.toUpperCase());
	if (level === undefined) {
		sendJson(response, 400, JSON.stringify({ message: `Invalid log level ${wanted}` }));
		return;
	}
	setLevel(level);
	response.writeHead(204).end();
}

/** Returns null if the text is not a JSON object, or its level is not a string. */
function levelIn(text: string): string | null {
	const value = parseObject(text);
	if (value === null) {
		return null;
	}
	// Go matches JSON field names case-insensitively.
	const level: unknown = Object.entries(value).find(([name]) => name.toLowerCase() === 'level')?.[1] ?? '';
	return typeof level === 'string' ? level : null;
}

function aliases(level: LogLevel, ...names: readonly string[]): readonly (readonly [string, LogLevel])[] {
	return names.map((name) => [name, level]);
}
