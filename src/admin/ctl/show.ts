/** Prints a response in the format that --write-out selects. */

import type { mvccpb, etcdserverpb as pb } from '../../protocol/etcdpb/generated/messages.js';
import { type Context, EXIT, Failure } from './command.ts';
import { Fields } from './fields.ts';
import { type Format, formatOf } from './global-flags.ts';
import { jsonParts } from './json.ts';
import { hexBytes } from './quoted.ts';
import type { RpcResponse } from './session.ts';

/** A command's printers, one per output format. A format without a printer is unsupported. */
export interface Printers extends Partial<Record<Format, (fields: Fields) => void>> {
	readonly simple: () => void;
}

type Response = RpcResponse<{ readonly header?: pb.ResponseHeader.$Properties | null }>;

const EMPTY = new Uint8Array();

/** Supports JSON, protobuf and `fields` by default. The `fields` printer adds the fields that follow the header. */
export function show(context: Context, { type, message, bytes }: Response, printers: Printers): void {
	const { out } = context;
	const json = (): void => {
		for (const part of jsonParts(type, message)) {
			out.write(part);
		}
		out.line();
	};
	const fields = (printed: Fields): void => {
		printed.header(message.header);
		printers.fields?.(printed);
	};
	showList(context, { json, protobuf: () => out.write(bytes), ...printers, fields });
}

/** Prints the confirmation for a call whose response contains only a header. */
export function headerOnly(context: Context, response: Response, text: string): void {
	show(context, response, { simple: () => context.out.line(text) });
}

/** Like `show`, but for a result that combines several responses. There are no default printers. */
export function showList(context: Context, printers: Printers): void {
	const format = formatOf(context.flags);
	const print = printers[format];
	if (print === undefined) {
		throw new Failure(EXIT.badFeature, `${format} not supported as output format`);
	}
	print(new Fields(context));
}

/** Prints a key and its value in the `simple` format, one line each. */
export function showKeyValue({ out, flags }: Context, { key, value }: mvccpb.KeyValue.$Properties, valueOnly = false): void {
	const isHex = flags.isOn('hex');
	if (!valueOnly) {
		out.line(isHex ? hexBytes(key ?? EMPTY) : (key ?? EMPTY));
	}
	out.line(isHex ? hexBytes(value ?? EMPTY) : (value ?? EMPTY));
}
