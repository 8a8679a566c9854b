/*
 * Merges a record of LMDB's free list into the list in memory, in one pass. It replaces mdb_midl_xmerge of lmdb-js, which inserts the pages one at a
 * time and shifts the list for each. After a large compaction, that takes hundreds of milliseconds in a single commit.
 *
 * Element 0 of a list is its length. Each other element is a page number, a zero (an unused slot), or the negated length of the run of pages that
 * starts at the next element. The list in memory is in descending order. A record can be in any order.
 */
#include <errno.h>
#include <stdint.h>
#include <stdlib.h>
#include "midl.h"

typedef struct {
	MDB_ID first;
	MDB_ID count;
} Run;

/* Returns the number of runs. A length without a page number becomes a run at page 0, which merge_runs rejects. */
static size_t read_runs(const MDB_ID *list, Run *runs) {
	size_t count = 0;
	for (size_t i = 1; i <= list[0]; i++) {
		intptr_t entry = (intptr_t)list[i];
		if (entry > 0) {
			runs[count++] = (Run){entry, 1};
		} else if (entry < 0) {
			runs[count++] = (Run){i < list[0] ? list[++i] : 0, -entry};
		}
	}
	return count;
}

static int compare_descending(const void *a, const void *b) {
	MDB_ID left = ((const Run *)a)->first, right = ((const Run *)b)->first;
	return (left < right) - (left > right);
}

static void append_run(MDB_IDL list, Run run) {
	if (run.count > 1) {
		list[++list[0]] = -run.count;
	}
	if (run.count > 0) {
		list[++list[0]] = run.first;
	}
}

/* Joins adjacent runs. Returns 0 if a run is invalid, is out of order, or overlaps another. */
static int merge_runs(MDB_IDL merged, const Run *a, const Run *a_end, const Run *b, const Run *b_end) {
	Run open = {INTPTR_MAX, 0};
	while (a < a_end || b < b_end) {
		Run next = b == b_end || (a < a_end && a->first > b->first) ? *a++ : *b++;
		if ((intptr_t)next.first <= 0 || next.first + next.count > open.first) {
			return 0;
		}
		if (next.first + next.count == open.first) {
			next.count += open.count;
		} else {
			append_run(merged, open);
		}
		open = next;
	}
	append_run(merged, open);
	return 1;
}

int quorate_merge_free_list(MDB_IDL *list, MDB_IDL record) {
	/* Joining two runs never takes more elements than they had. The extra slot keeps the size above zero. */
	size_t capacity = (*list)[0] + record[0] + 1;
	Run *runs = malloc(capacity * sizeof(Run));
	MDB_IDL merged = mdb_midl_alloc(capacity);
	if (runs == NULL || merged == NULL) {
		free(runs);
		mdb_midl_free(merged);
		return ENOMEM;
	}
	Run *added = runs + read_runs(*list, runs);
	size_t count = read_runs(record, added);
	qsort(added, count, sizeof(Run), compare_descending);
	int is_valid = merge_runs(merged, runs, added, added, added + count);
	free(runs);
	if (!is_valid) {
		/* The original function decides what happens to a damaged list. */
		mdb_midl_free(merged);
		return mdb_midl_xmerge(list, record);
	}
	mdb_midl_free(*list);
	*list = merged;
	return 0;
}
