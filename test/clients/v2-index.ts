/** Makes v2 indexes relative to the start of a scenario, so that only their growth is compared. */
import type { Member } from '../support/members/member.ts';
import { known, type Rule } from './known-differences.ts';

export async function v2Index(member: Member): Promise<number> {
	const response = await fetch(`${member.clientUrl}/v2/keys`);
	return Number(response.headers.get('x-etcd-index'));
}

/** Rules that print the third index after `base` as "+3". Index 0 stays 0, because it means that the request never reached the v2 store. */
export function v2IndexRules(base: number): readonly Rule[] {
	const relative = (digits: string): string => (Number(digits) === 0 ? '0' : `+${Number(digits) - base}`);
	const counted = (pattern: RegExp): Rule => known('v2-index', pattern, (_whole, before = '', digits = '') => before + relative(digits));
	return [
		counted(/("(?:modifiedIndex|createdIndex|index)":)(\d+)/g),
		counted(/(X-Etcd-Index: )(\d+)/g),
		counted(/((?:Created-Index|Modified-Index|Index): )(\d+)/g),
		// Indexes in etcdctl's "Error:  100: Key not found (/a) [7]", in a failed compare's "[7 != 9]", and in the name of an in-order key.
		counted(/( \[)(\d+)(?=\]$)/gm),
		counted(/(\[| != )(\d+)(?=\]| != )/g),
		counted(/(\/)(\d{20})\b/g),
		counted(/(prevIndex=|--(?:swap-with|with)-index )(\d+)/g),
		known('v2-index', /Content-Length: \d+/g, 'Content-Length: N'),
	];
}
