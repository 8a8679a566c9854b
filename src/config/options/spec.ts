/** The shape of a row in the option table (table.ts): its help, its type, and the type's constraints. */

/** 'advertise' is for advertised peer URLs, and 'publish' for advertised client URLs. As in etcd, a 'publish' URL may have port 0. */
export type UrlUse = 'listen' | 'advertise' | 'publish';

interface Common {
	readonly help: string;
	/** True if the option has no environment variable or file key. */
	readonly flagOnly?: true;
}
export type OptionSpec =
	| (Common & { readonly type: 'text'; readonly default: string; readonly shownDefault?: string })
	| (Common & { readonly type: 'boolean'; readonly default: boolean; readonly shownDefault?: string })
	| (Common & { readonly type: 'integer'; readonly default: number; readonly unit: string; readonly min: number; readonly max: number })
	/** A Go duration such as 1m30s. `min` and `max` are in milliseconds. */
	| (Common & { readonly type: 'duration'; readonly default: string; readonly min: number; readonly max: number })
	| (Common & { readonly type: 'choice'; readonly default: string; readonly choices: readonly string[] })
	| (Common & { readonly type: 'urls'; readonly default: string; readonly use: UrlUse })
	| (Common & { readonly type: 'cluster'; readonly default: string; readonly shownDefault: string });
