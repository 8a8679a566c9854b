/*
 * Disk fault injection for one process, loaded with LD_PRELOAD. It intercepts the calls that write, fsync or rename files under $FAULT_DIRECTORY,
 * and delays them, fails them, or kills the process. Each call reads the current fault from the memory-mapped file $FAULT_CONTROL, which a test
 * writes while the process runs. disk-faults.ts uses the same layout:
 *
 *    0 mode u32      0 no fault, 1 delay, 2 fail, 3 kill before the call, 4 kill after the call, 5 hang until the mode changes
 *    4 calls u32     bit mask: 1 fsync, 2 write, 4 rename, 8 sync_file_range, 16 sync_file_range without flags
 *    8 argument u32  the delay in milliseconds, or the errno
 *   12 skip u32      the number of matching calls that succeed first
 *   16 hits u32      the number of affected calls, counted by this library
 *   32 part          a NUL-terminated substring of the affected paths
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/types.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#include "resolve-alias.h"

enum { FSYNC = 1, WRITE = 2, RENAME = 4, WRITE_BACK = 8, WRITE_BACK_PROBE = 16 };
enum { NOTHING = 0, DELAY = 1, REFUSE = 2, KILL_BEFORE = 3, KILL_AFTER = 4, HANG = 5 };

struct control {
	volatile uint32_t mode, calls, argument, skip, hits, unused[3];
	char part[224];
};

static struct control *control;
static const char *directory;

__attribute__((constructor)) static void begin(void) {
	const char *file = getenv("FAULT_CONTROL");
	directory = getenv("FAULT_DIRECTORY");
	if (!file || !directory)
		return;
	int fd = open(file, O_RDWR | O_CLOEXEC);
	if (fd < 0)
		return;
	void *map = mmap(NULL, sizeof(struct control), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	close(fd);
	control = map == MAP_FAILED ? NULL : map;
}

static int concerns(const char *path) {
	return strncmp(path, directory, strlen(directory)) == 0 && strstr(path, control->part) != NULL;
}

/* Returns the fault mode that applies to a call on this path, or NOTHING. */
static int judge(const char *path) {
	if (!concerns(path))
		return NOTHING;
	/* Decrement atomically, because several threads may write at once. */
	uint32_t skip = control->skip;
	while (skip > 0) {
		if (__sync_bool_compare_and_swap(&control->skip, skip, skip - 1))
			return NOTHING;
		skip = control->skip;
	}
	__sync_fetch_and_add(&control->hits, 1);
	return control->mode;
}

/* Returns true if the file was opened with O_DSYNC, so that each write also counts as an fsync. */
static int writes_through(int fd) {
	int flags = fcntl(fd, F_GETFL);
	return flags >= 0 && (flags & O_DSYNC);
}

static int judge_descriptor(int call, int fd) {
	if (!control || control->mode == NOTHING || !(control->calls & (call == WRITE && writes_through(fd) ? WRITE | FSYNC : call)))
		return NOTHING;
	char link[64], path[PATH_MAX];
	snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
	ssize_t length = readlink(link, path, sizeof path - 1);
	if (length < 0)
		return NOTHING;
	path[length] = 0;
	return judge(path);
}

/* Injects the fault that precedes a call. Returns true, with errno set, if the call must fail. */
static int before(int mode) {
	if (mode == DELAY) {
		struct timespec time = {control->argument / 1000, (control->argument % 1000) * 1000000L};
		nanosleep(&time, NULL);
	}
	while (mode == HANG && control->mode == HANG)
		usleep(20000);
	if (mode == KILL_BEFORE)
		kill(getpid(), SIGKILL);
	if (mode == REFUSE)
		errno = (int)control->argument;
	return mode == REFUSE;
}

static void after(int mode) {
	if (mode == KILL_AFTER)
		kill(getpid(), SIGKILL);
}

#define REAL(name) ((__typeof__(&name))real(#name))

static void *real(const char *name) {
	return dlsym(RTLD_NEXT, name);
}

#define GUARD(call, fd, type, expression)                                                                                                                      \
	int mode = judge_descriptor(call, fd);                                                                                                                     \
	if (before(mode))                                                                                                                                          \
		return -1;                                                                                                                                             \
	type result = expression;                                                                                                                                  \
	after(mode);                                                                                                                                               \
	return result

int fdatasync(int fd) {
	GUARD(FSYNC, fd, int, REAL(fdatasync)(fd));
}

int fsync(int fd) {
	GUARD(FSYNC, fd, int, REAL(fsync)(fd));
}

int sync_file_range(int fd, off64_t at, off64_t count, unsigned int flags) {
	GUARD(flags ? WRITE_BACK : WRITE_BACK_PROBE, fd, int, REAL(sync_file_range)(fd, at, count, flags));
}

ssize_t write(int fd, const void *bytes, size_t count) {
	GUARD(WRITE, fd, ssize_t, REAL(write)(fd, bytes, count));
}

ssize_t pwrite(int fd, const void *bytes, size_t count, off_t at) {
	GUARD(WRITE, fd, ssize_t, REAL(pwrite)(fd, bytes, count, at));
}

ssize_t pwrite64(int fd, const void *bytes, size_t count, off64_t at) {
	GUARD(WRITE, fd, ssize_t, REAL(pwrite64)(fd, bytes, count, at));
}

ssize_t writev(int fd, const struct iovec *parts, int count) {
	GUARD(WRITE, fd, ssize_t, REAL(writev)(fd, parts, count));
}

ssize_t pwritev(int fd, const struct iovec *parts, int count, off_t at) {
	GUARD(WRITE, fd, ssize_t, REAL(pwritev)(fd, parts, count, at));
}

ssize_t pwritev64(int fd, const struct iovec *parts, int count, off64_t at) {
	GUARD(WRITE, fd, ssize_t, REAL(pwritev64)(fd, parts, count, at));
}

int rename(const char *from, const char *to) {
	char path[PATH_MAX];
	int mode = control && control->mode != NOTHING && (control->calls & RENAME) ? judge(resolve_alias(to, path)) : NOTHING;
	if (before(mode))
		return -1;
	int result = REAL(rename)(from, to);
	after(mode);
	return result;
}
