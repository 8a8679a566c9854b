/** Applies a CA's constraints on DNS names and IP addresses (RFC 5280, section 4.2.1.10). Constraints of any other type fail the chain. */
import { type Certificate, EXTENSION, listIn, NAME } from './certificate-fields.ts';
import { childrenOf, type Element, elementsIn } from './der.ts';

const PERMITTED = 0xa0;
const EXCLUDED = 0xa1;
/** Every name is compared with every constraint, on the event loop. */
const COMPARISONS_MAX = 50_000;
const DNS_CONSTRAINT = /^(\.?[\w-]+(\.[\w-]+)*)?$/;
const DNS_NAME = /^(\*|[\w-]+)(\.[\w-]+)*$/;
/** A network mask, in hex. */
const MASK = /^f*[8ce]?0*$/;

/** Returns what prevents `authority` from vouching for `names`, the alternative names of the certificates below it, or null. */
export function constraintProblemOf(authority: Certificate, names: readonly Element[]): string | null {
	const lists = listIn(authority.extensions, EXTENSION.nameConstraints);
	if (lists === null) {
		return null;
	}
	const [permitted, excluded] = [constraintsIn(lists, PERMITTED), constraintsIn(lists, EXCLUDED)];
	const all = [...permitted, ...excluded];
	if (all.length === 0 || !all.every(isSupported) || names.some(({ tag }) => tag === NAME.email || tag === NAME.uri)) {
		return 'has name constraints, which are supported only with DNS names and IP addresses';
	}
	if (all.length * names.length > COMPARISONS_MAX) {
		return `has too many name constraints to check ${names.length} names`;
	}
	const isAllowed = (name: Element): boolean => {
		const ofType = permitted.filter(({ tag }) => tag === name.tag);
		return (
			(name.tag !== NAME.dns || DNS_NAME.test(textOf(name))) &&
			(ofType.length === 0 || ofType.some((constraint) => contains(constraint, name))) &&
			!excluded.some((constraint) => constraint.tag === name.tag && (contains(constraint, name) || isCoveredByWildcard(constraint, name)))
		);
	};
	return names.every(isAllowed) ? null : 'has name constraints that forbid a subject alternative name in the chain';
}

function constraintsIn(lists: readonly Element[], listTag: number): readonly Element[] {
	const subtrees = lists.filter(({ tag }) => tag === listTag).flatMap(({ content }) => elementsIn(content));
	return subtrees.flatMap((subtree) => childrenOf(subtree).slice(0, 1));
}

function isSupported(constraint: Element): boolean {
	const { tag, content } = constraint;
	if (tag === NAME.ip) {
		return (content.length === 8 || content.length === 32) && MASK.test(content.toString('hex', content.length / 2));
	}
	return tag === NAME.dns && DNS_CONSTRAINT.test(textOf(constraint));
}

function contains(constraint: Element, name: Element): boolean {
	if (name.tag === NAME.ip) {
		// The constraint is an address followed by a mask.
		const [network, address] = [constraint.content, name.content];
		const matchesAt = (byte: number, i: number): boolean => ((byte ^ network.readUInt8(i)) & network.readUInt8(address.length + i)) === 0;
		return network.length === 2 * address.length && address.every(matchesAt);
	}
	const [domain, host] = [textOf(constraint), textOf(name)];
	return domain === '' || host === domain || host.endsWith(domain.startsWith('.') ? domain : `.${domain}`);
}

/** For example, *.example.com is also valid for an excluded db.example.com. */
function isCoveredByWildcard(constraint: Element, name: Element): boolean {
	return name.tag === NAME.dns && textOf(name) === textOf(constraint).replace(/^[^.]*/, '*');
}

function textOf({ content }: Element): string {
	return content.toString('latin1').toLowerCase();
}
