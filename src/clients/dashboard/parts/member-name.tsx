/** A member's name in a narrow column. It stays on one line, and its tooltip has the full name. */
import type { MemberRow } from '../../../protocol/interfaces/dashboard-state.ts';
import { titleIn } from '../../../status/member-title.ts';
import { shortNamesOf } from './short-names.ts';

interface MemberNameProps {
	readonly members: readonly Pick<MemberRow, 'id' | 'name'>[];
	readonly id: string;
	readonly charactersMax: number;
}

export function MemberName({ members, id, charactersMax }: MemberNameProps) {
	const name = shortNamesOf(members, charactersMax)(id);
	return (
		<span class={name.length > charactersMax ? '' : 'whole'} title={titleIn(members, id)}>
			{name}
		</span>
	);
}
