/**
 * Acts as systemd's end of NOTIFY_SOCKET, and records each notification with the sender's PID as the kernel reports it. The receiver is written in
 * Python, because Node has no Unix datagram sockets.
 */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { trackChild } from '../cleanup.ts';
import { eventually } from '../eventually.ts';

export interface Notice {
	readonly pid: number;
	readonly state: string;
}

export interface NotifyReceiver {
	readonly notices: readonly Notice[];
	/** Resolves once `count` notifications have arrived. */
	received(count: number): Promise<void>;
	close(): void;
}

const PROGRAM = `
import json, socket, struct, sys
path = sys.argv[1]
receiver = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
receiver.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
receiver.bind('\\0' + path[1:] if path.startswith('@') else path)
print(json.dumps('listening'), flush=True)
while True:
    state, ancillary, _, _ = receiver.recvmsg(4096, 256)
    pid = struct.unpack('3i', ancillary[0][2][:12])[0]
    print(json.dumps({'pid': pid, 'state': state.decode()}), flush=True)
`;

/** `path` has the syntax of NOTIFY_SOCKET. */
export async function receiveNotices(path: string): Promise<NotifyReceiver> {
	const child = spawn('python3', ['-c', PROGRAM, path], { stdio: ['ignore', 'pipe', 'inherit'] });
	trackChild(child);
	const notices: Notice[] = [];
	let isListening = false;
	createInterface({ input: child.stdout }).on('line', (line) => {
		const parsed = JSON.parse(line) as 'listening' | Notice;
		if (parsed === 'listening') {
			isListening = true;
		} else if (!parsed.state.startsWith('EXTEND_TIMEOUT_USEC=')) {
			// Timeout extensions are ignored, because they occur only when a busy machine slows down the start.
			notices.push(parsed);
		}
	});
	await eventually(() => isListening, { what: `a socket at ${path}` });
	return {
		notices,
		received: async (count) => {
			await eventually(() => notices.length >= count, { what: `${count} notices at ${path}` });
		},
		close: () => void child.kill('SIGKILL'),
	};
}
