/** Groups members by the value of a setting that should be the same on all members, and describes the groups. */
import { listOf } from './member-title.ts';

export interface MemberValue {
	readonly name: string;
	/** Undefined if the member does not report the setting. Such a member is in no group. */
	readonly value: string | undefined;
}

export interface Group {
	readonly value: string;
	readonly names: readonly string[];
}

/** Sorted by size, largest group first. */
export function groupsOf(members: readonly MemberValue[]): readonly Group[] {
	const values = [...new Set(members.flatMap(({ value }) => value ?? []))];
	const groups = values.map((value) => ({ value, names: members.filter((each) => each.value === value).map(({ name }) => name) }));
	return groups.sort((a, b) => b.names.length - a.names.length);
}

export function describeGroups(groups: readonly Group[]): string {
	return groups.map(({ value, names }) => `${listOf(names)} ${names.length === 1 ? 'has' : 'have'} ${value}`).join(', ');
}
