/**
 * GET /debug/vars: process statistics in the format of etcd's expvar output, which scripts and collectors read. Memory figures for V8 and the process
 * are reported in the closest matching fields of Go's MemStats. Secrets are redacted from the command line (command-line.ts).
 */
import type { RaftStatus } from '../../protocol/messages.ts';
import { type HttpRoute, methodRoute, sendJson } from './router.ts';

export interface ProcessFacts {
	/** Already redacted. */
	readonly commandLine: readonly string[];
	/** Null if the system does not report it. */
	readonly descriptorLimit: number | null;
	readonly memory: { readonly rss: number; readonly heapTotal: number; readonly heapUsed: number };
}

export interface VarsPorts {
	/** In hex. */
	readonly memberId: string;
	readonly describe: () => ProcessFacts;
	readonly queryStatus: (done: (status: RaftStatus | null) => void) => void;
	readonly isLeader: () => boolean;
}

export function varsRoute({ memberId, describe, queryStatus, isLeader }: VarsPorts): HttpRoute {
	return methodRoute('GET', '/debug/vars', (_request, response) => {
		const { commandLine, descriptorLimit, memory } = describe();
		queryStatus((status) => {
			const { rss, heapTotal, heapUsed } = memory;
			const page = {
				cmdline: commandLine,
				...(descriptorLimit === null ? {} : { file_descriptor_limit: descriptorLimit }),
				memstats: { Alloc: heapUsed, Sys: rss, HeapAlloc: heapUsed, HeapSys: heapTotal, HeapInuse: heapUsed, HeapIdle: heapTotal - heapUsed },
				'raft.status':
					status === null
						? null
						: {
								id: memberId,
								term: status.term,
								commit: status.commit,
								raftState: isLeader() ? 'StateLeader' : 'StateFollower',
								applied: status.applied,
							},
			};
			sendJson(response, 200, JSON.stringify(page));
		});
	});
}
