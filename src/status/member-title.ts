/** A member's display name: its name, or its ID if it has not published a name yet. */
export function titleOf({ name, id }: { readonly name: string; readonly id: string }): string {
	return name === '' ? id : name;
}

/** Returns the display name of the member with this ID, or the ID itself if the member has been removed. */
export function titleIn(members: readonly Parameters<typeof titleOf>[0][], id: string): string {
	return titleOf(members.find((member) => member.id === id) ?? { id, name: '' });
}

export function listOf(names: readonly string[]): string {
	return names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}

/** A member publishes its name when it first joins the cluster. Until then, it is only a peer URL that `member add` or --initial-cluster has listed. */
export function isUnstarted({ name, state }: { readonly name: string; readonly state: object | null }): boolean {
	return name === '' && state === null;
}
