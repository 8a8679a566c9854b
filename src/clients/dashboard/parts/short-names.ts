/** Shortens the members' names for diagrams and charts. Real names are long and alike, so the part in which they differ is kept. */
import type { MemberRow } from '../../../protocol/interfaces/dashboard-state.ts';
import { titleOf } from '../../../status/member-title.ts';

type Named = Pick<MemberRow, 'id' | 'name'>;

/** Words and numbers are not cut, so that `node-11` does not become `…1`. */
const TOKEN = /\p{L}+|\d+|./gsu;
const SEPARATORS = /^[-._]+|[-._]+$/g;

/** Returns a function from a member's ID to its short name. Names exceed `charactersMax` only if they cannot be told apart otherwise. */
export function shortNamesOf(members: readonly Named[], charactersMax: number): (id: string) => string {
	const long = members.filter(({ name }) => name.length > charactersMax);
	const shortened = shorten(
		long.map(({ name }) => name),
		charactersMax,
	);
	return (id) => {
		const member = members.find((each) => each.id === id) ?? { id, name: '' };
		return shortened[long.indexOf(member)] ?? keepStart(titleOf(member), charactersMax);
	};
}

function shorten(names: readonly string[], charactersMax: number): readonly string[] {
	const tokens = names.map((name): readonly string[] => name.match(TOKEN) ?? []);
	const [first] = tokens;
	if (first === undefined) {
		return [];
	}
	const fewest = Math.min(...tokens.map(({ length }) => length));
	const countShared = (positionOf: (i: number) => number, countMax: number): number => {
		const differing = first.findIndex((_, i) => tokens.some((each) => each.at(positionOf(i)) !== first.at(positionOf(i))));
		return Math.min(countMax, differing === -1 ? countMax : differing);
	};
	const head = countShared((i) => i, fewest - 1);
	const tail = countShared((i) => -1 - i, fewest - 1 - head);
	const without = (dropped: number): readonly string[] =>
		tokens.map((each) => {
			const kept = each.slice(dropped, each.length - tail).join('');
			return `${dropped > 0 ? '…' : ''}${kept.replace(SEPARATORS, '')}${tail > 0 ? '…' : ''}`;
		});
	const differences = without(head);
	const candidates = [
		...Array.from({ length: head + 1 }, (_, dropped) => without(dropped)),
		differences.map((name) => keepEnd(name, charactersMax)),
		differences.map((name) => keepStart(name, charactersMax)),
	];
	const isUnique = (candidate: readonly string[]): boolean => new Set(candidate).size === new Set(names).size;
	const fitting = candidates.find((candidate) => isUnique(candidate) && candidate.every(({ length }) => length <= charactersMax));
	return fitting ?? (isUnique(differences) ? differences : names);
}

function keepStart(text: string, charactersMax: number): string {
	return text.length > charactersMax ? `${text.slice(0, charactersMax - 1)}…` : text;
}

function keepEnd(text: string, charactersMax: number): string {
	return text.length > charactersMax ? `…${text.slice(1 - charactersMax)}` : text;
}
