/*
 * Chooses the pages for a transaction that updates many scattered keys, so that its commit writes runs of consecutive pages. It is included in mdb.c.
 * docs/internals/lmdb-addon.md explains the policy, and 4-merge-in-one-pass.patch describes the free list.
 */
#include <sys/statvfs.h>

/* The policy applies if the previous transaction copied this many pages, and at least twice as many as it added. */
#define RUNS_COPIES_MIN 256
#define RUNS_PAGES_WANTED 16
/* Loading stops at this many elements of the free list, because the commit must write them back. */
#define RUNS_ELEMENTS_MAX 4096
/* The file grows to provide a run only while its free pages are below both limits, and only if the disk has ample space. */
#define RUNS_SPARE_PAGES_MAX 8192
#define RUNS_SPARE_DIVISOR 8
#define RUNS_DISK_BYTES_MIN (1ULL << 30)

/* Counts an allocation of `count` pages, and returns whether the policy applies to it. */
static int runs_begin_allocation(MDB_cursor *cursor, int count) {
	MDB_env *env = cursor->mc_txn->mt_env;
	struct Runs *runs = &env->me_runs;
	if (cursor->mc_dbi == FREE_DBI) {
		return 0;
	}
	if (runs->txnid != cursor->mc_txn->mt_txnid) {
		int is_scattered = runs->copied >= RUNS_COPIES_MIN && runs->copied >= 2 * runs->added;
		*runs = (struct Runs){.txnid = cursor->mc_txn->mt_txnid, .wanted = is_scattered ? RUNS_PAGES_WANTED : 0};
	}
	*(env->me_copying ? &runs->copied : &runs->added) += count;
	return runs->wanted > 0 && count == 1;
}

static int runs_must_load(const MDB_env *env) {
	return env->me_pghead == NULL || (!env->me_runs.is_loaded && env->me_pghead[0] < RUNS_ELEMENTS_MAX);
}

/* Returns the length of the run whose first page is element `at`, or 0 if that element is not a page number. */
static pgno_t runs_length_at(const ssize_t *list, unsigned at) {
	return list[at] <= 0 ? 0 : list[at - 1] < 0 ? -list[at - 1] : 1;
}

/* Removes the first page of the run at element `at` from the free list, and returns it. */
static pgno_t runs_take(MDB_env *env, unsigned at) {
	ssize_t *list = (ssize_t *)env->me_pghead;
	ssize_t page = list[at], left = runs_length_at(list, at) - 1;
	list[at] = left > 0 ? page + 1 : 0;
	if (list[at - 1] < 0) {
		list[at - 1] = left > 1 ? -left : 0;
	}
	env->me_freelist_written_start = 1;
	env->me_freelist_written_end = 0x7fffffff;
	return page;
}

static int runs_may_grow(const MDB_txn *txn, pgno_t spare) {
	struct statvfs disk;
	return txn->mt_env->me_runs.is_complete && spare < RUNS_SPARE_PAGES_MAX && spare < txn->mt_next_pgno / RUNS_SPARE_DIVISOR &&
		fstatvfs(txn->mt_env->me_fd, &disk) == 0 && (unsigned long long)disk.f_bavail * disk.f_frsize >= RUNS_DISK_BYTES_MIN;
}

/* Returns the element of the next run that is long enough, or 0. If there is none and the file may not grow, shorter runs are accepted. */
static unsigned runs_find(MDB_txn *txn, const ssize_t *list, unsigned length) {
	struct Runs *runs = &txn->mt_env->me_runs;
	while (runs->wanted > 0 && !runs->is_growing) {
		pgno_t spare = 0;
		for (unsigned seen = 0, at = runs->at; seen < length; seen++) {
			at = at < length ? at + 1 : 1;
			if (runs_length_at(list, at) >= runs->wanted) {
				return at;
			}
			spare += runs_length_at(list, at);
		}
		if (runs_may_grow(txn, spare)) {
			runs->is_growing = 1;
		} else {
			runs->wanted /= 2;
		}
	}
	return 0;
}

/* Returns a free page or 0. After 0, the caller extends the file, unless `wanted` has become 0: LMDB's own search then takes over. */
static pgno_t runs_allocate(MDB_txn *txn) {
	MDB_env *env = txn->mt_env;
	struct Runs *runs = &env->me_runs;
	const ssize_t *list = (ssize_t *)env->me_pghead;
	unsigned length = list == NULL ? 0 : list[0];
	if (!runs->is_loaded) {
		runs->is_loaded = 1;
		runs->is_complete = length < RUNS_ELEMENTS_MAX;
	}
	if (!env->me_copying) {
		for (unsigned lowest = length; lowest > 0; lowest--) {
			if (list[lowest] > 0) {
				return runs_take(env, lowest);
			}
		}
		runs->wanted = 0;
		return 0;
	}
	/* Other allocations can rearrange the list, so the saved position is only a hint. */
	if (runs->at == 0 || runs->at > length || list[runs->at] != (ssize_t)runs->next) {
		runs->at = runs_find(txn, list, length);
	}
	if (runs->at == 0) {
		return 0;
	}
	runs->next = list[runs->at] + 1;
	return runs_take(env, runs->at);
}
