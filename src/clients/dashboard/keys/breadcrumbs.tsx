/** Breadcrumb navigation for the key tree. */
import { addressOf, percentEncode } from '../data/route.ts';
import { type Bytes, showName, toArray } from './bytes.ts';

interface BreadcrumbsProps {
	readonly view: string;
	/** In base64. */
	readonly prefix: string;
	/** Returns the link to a prefix. By default, it is the view's parameter `prefix`. */
	readonly hrefOf?: (prefix: Bytes) => string;
}

export function Breadcrumbs({ view, prefix, hrefOf = (to) => addressOf(view, { prefix: percentEncode(toArray(to)) }) }: BreadcrumbsProps) {
	const names = atob(prefix).match(/[^/]*\/|[^/]+/g) ?? [];
	return (
		<nav class="row trail" aria-label="Breadcrumb">
			<a href={hrefOf('')}>all keys</a>
			{names.map((name, i) => (
				<a key={i} class="key" href={hrefOf(names.slice(0, i + 1).join(''))}>
					{showName(name)}
				</a>
			))}
		</nav>
	);
}
