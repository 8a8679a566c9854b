/** The changes that quorate makes to mdb.c of lmdb-js. None of them affects the file format. */

interface Change {
	/** Must occur exactly once. */
	readonly original: string;
	readonly replacement: string;
}

/** The version for which the changes were reviewed. */
export const LMDB_VERSION = '3.5.9';

export const CHANGES: readonly Change[] = [
	// When the depth of a tree changes, LMDB adjusts only the cursors that are registered with the transaction. The cursor that saves the free list was
	// not registered. It then missed records that it had to delete, so pages in use were listed as free and were later overwritten.
	{
		original: 'if (!env->me_pghead && txn->mt_loose_pgs) {',
		replacement: 'txn->mt_cursors[FREE_DBI] = &mc; if (!env->me_pghead && txn->mt_loose_pgs) {',
	},
	{ original: 'rc = mdb_freelist_save(txn);', replacement: 'rc = mdb_freelist_save(txn); txn->mt_cursors[FREE_DBI] = NULL;' },
	// The free list's own tree is inconsistent during a split, and while the only record of a leaf is replaced. A search would then skip records or
	// read garbage, so an allocation at those times must not load further records.
	{ original: 'unsigned int me_maxfreepgs_to_load;', replacement: 'unsigned int me_maxfreepgs_to_load; int me_splitting;' },
	{
		original: 'rc = mdb_page_split(mc, key, rdata, P_INVALID, nflags);',
		replacement: 'env->me_splitting = 1; rc = mdb_page_split(mc, key, rdata, P_INVALID, nflags); env->me_splitting = 0;',
	},
	{
		original: 'if (mop_len > env->me_maxfreepgs_to_load) {',
		replacement: `if (mop_len > env->me_maxfreepgs_to_load ||
			(mc->mc_dbi == FREE_DBI && (env->me_splitting || (mc->mc_snum && !NUMKEYS(mc->mc_pg[mc->mc_top]))))) {`,
	},
	// After MDB_NOTFOUND, these two places read an uninitialized variable, which an optimizing compiler need not preserve.
	{ original: 'else {\n\t\t\t\tmdb_cassert(&m2, key.mv_size > 0);', replacement: 'else if (!rc) {\nmdb_cassert(&m2, key.mv_size > 0);' },
	{ original: 'MDB_SET_KEY);\n\t\tif (data.mv_size == 0) {', replacement: 'MDB_SET_KEY);\nif (!rc && data.mv_size == 0) {' },
	// See merge-free-list.c.
	{ original: '#include "midl.h"', replacement: '#define mdb_midl_xmerge quorate_merge_free_list\n#include "midl.h"' },
	// See allocate-in-runs.h.
	{
		original: 'int me_splitting;',
		replacement: `int me_splitting, me_copying;
			struct Runs {
				txnid_t txnid; /* The transaction that the other fields describe. */
				pgno_t copied, added;
				pgno_t wanted; /* The shortest acceptable run, or 0 if the policy is off. */
				unsigned at; pgno_t next; /* The current run's element in the free list, and its next page. */
				int is_loaded, is_complete, is_growing;
			} me_runs;`,
	},
	{ original: 'static int\nmdb_page_alloc(', replacement: '#include "allocate-in-runs.h"\nstatic int\nmdb_page_alloc(' },
	{
		original: '(rc = mdb_page_alloc(mc, 1, &np))',
		replacement: '(txn->mt_env->me_copying = 1, rc = mdb_page_alloc(mc, 1, &np), txn->mt_env->me_copying = 0, rc)',
	},
	{ original: 'unsigned empty_entries = 0;', replacement: 'unsigned empty_entries = 0; int uses_runs = runs_begin_allocation(mc, num);' },
	{ original: 'best_fit_size = -1;', replacement: 'best_fit_size = -1; if (uses_runs) { if (runs_must_load(env)) goto load_more; break; }' },
	{
		original: 'continue_best_fit:',
		replacement: `if (uses_runs && (pgno = runs_allocate(txn))) { i = 1; goto search_done; }
			if (uses_runs && !env->me_runs.wanted) return mdb_page_alloc(mc, num, mp);
			continue_best_fit:`,
	},
	// Lets a member detect which binary it has loaded.
	{ original: 'return MDB_VERSION_STRING;', replacement: 'return MDB_VERSION_STRING " for quorate";' },
];

export function withChanges(source: string): string {
	return CHANGES.reduce((text, { original, replacement }) => {
		const parts = text.split(original);
		if (parts.length !== 2) {
			throw new Error(`mdb.c must contain ${JSON.stringify(original)} once, found it ${parts.length - 1} times`);
		}
		return parts.join(replacement);
	}, source);
}
