/*
 * Records the disk operations of a process, loaded with LD_PRELOAD. Each write, truncation, fsync, rename and removal under $TRACE_DIRECTORY is
 * appended to $TRACE_FILE with one system call, so several processes can share a trace, which then has their operations in causal order.
 * disk-trace.ts reads the records:
 *
 *    0 kind u32   4 thread u32   8 offset u64   16 path length u32   20 data length u32   24 path, then data
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include "../support/storage/resolve-alias.h"

enum { WRITE = 1, TRUNCATE = 2, FSYNC_BEGIN = 3, FSYNC_END = 4, RENAME = 5, REMOVE = 6, WRITE_THROUGH = 7 };

struct header {
	uint32_t kind, thread;
	uint64_t offset;
	uint32_t path_length, data_length;
};

#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

static int trace = -1;
static const char *directory;

__attribute__((constructor)) static void begin(void) {
	const char *file = getenv("TRACE_FILE");
	directory = getenv("TRACE_DIRECTORY");
	if (file && directory)
		trace = open(file, O_WRONLY | O_APPEND | O_CLOEXEC);
}

static void record(int kind, const char *path, off64_t offset, const void *data, size_t length) {
	if (trace < 0 || strncmp(path, directory, strlen(directory)) != 0)
		return;
	struct header header = {kind, syscall(SYS_gettid), offset, strlen(path), length};
	struct iovec parts[] = {{&header, sizeof header}, {(void *)path, header.path_length}, {(void *)data, length}};
	if (syscall(SYS_writev, trace, parts, 3) != (long)(sizeof header + header.path_length + length))
		abort();
}

/* Returns true if the descriptor refers to a traced file, whose path is then in `path`. */
static int path_of(int fd, char *path) {
	char link[64];
	snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
	int saved = errno;
	ssize_t length = trace < 0 ? -1 : readlink(link, path, PATH_MAX - 1);
	errno = saved;
	if (length < 0)
		return 0;
	path[length] = 0;
	return strncmp(path, directory, strlen(directory)) == 0;
}

static void record_descriptor(int kind, int fd, off64_t offset) {
	char path[PATH_MAX];
	if (path_of(fd, path))
		record(kind, path, offset, NULL, 0);
}

/* Records the `written` bytes of a completed write. A negative `at` means that the write used the file position. Returns `written`. */
static ssize_t record_write(int fd, const struct iovec *parts, off64_t at, ssize_t written) {
	char path[PATH_MAX];
	if (written <= 0 || !path_of(fd, path))
		return written;
	int kind = fcntl(fd, F_GETFL) & O_DSYNC ? WRITE_THROUGH : WRITE;
	if (at < 0)
		at = lseek64(fd, 0, SEEK_CUR) - written;
	char *data = malloc(written);
	if (!data)
		abort();
	for (size_t done = 0, left = written; left > 0; parts++) {
		size_t length = parts->iov_len < left ? parts->iov_len : left;
		memcpy(data + done, parts->iov_base, length);
		done += length;
		left -= length;
	}
	record(kind, path, at, data, written);
	free(data);
	return written;
}

#define ONE_PART (&(struct iovec){(void *)bytes, count})

ssize_t write(int fd, const void *bytes, size_t count) {
	return record_write(fd, ONE_PART, -1, REAL(write)(fd, bytes, count));
}

ssize_t pwrite(int fd, const void *bytes, size_t count, off_t at) {
	return record_write(fd, ONE_PART, at, REAL(pwrite)(fd, bytes, count, at));
}

ssize_t pwrite64(int fd, const void *bytes, size_t count, off64_t at) {
	return record_write(fd, ONE_PART, at, REAL(pwrite64)(fd, bytes, count, at));
}

ssize_t writev(int fd, const struct iovec *parts, int count) {
	return record_write(fd, parts, -1, REAL(writev)(fd, parts, count));
}

ssize_t pwritev(int fd, const struct iovec *parts, int count, off_t at) {
	return record_write(fd, parts, at, REAL(pwritev)(fd, parts, count, at));
}

ssize_t pwritev64(int fd, const struct iovec *parts, int count, off64_t at) {
	return record_write(fd, parts, at, REAL(pwritev64)(fd, parts, count, at));
}

/* Makes a call, and records it if it succeeds. */
#define ON_SUCCESS(call, recording)                                                                                                            \
	int result = call;                                                                                                                         \
	if (result == 0)                                                                                                                           \
		recording;                                                                                                                             \
	return result

int ftruncate(int fd, off_t length) {
	ON_SUCCESS(REAL(ftruncate)(fd, length), record_descriptor(TRUNCATE, fd, length));
}

int ftruncate64(int fd, off64_t length) {
	ON_SUCCESS(REAL(ftruncate64)(fd, length), record_descriptor(TRUNCATE, fd, length));
}

int fdatasync(int fd) {
	record_descriptor(FSYNC_BEGIN, fd, 0);
	ON_SUCCESS(REAL(fdatasync)(fd), record_descriptor(FSYNC_END, fd, 0));
}

int fsync(int fd) {
	record_descriptor(FSYNC_BEGIN, fd, 0);
	ON_SUCCESS(REAL(fsync)(fd), record_descriptor(FSYNC_END, fd, 0));
}

int rename(const char *from, const char *to) {
	char from_path[PATH_MAX], to_path[PATH_MAX];
	const char *target = resolve_alias(to, to_path);
	ON_SUCCESS(REAL(rename)(from, to), record(RENAME, resolve_alias(from, from_path), 0, target, strlen(target)));
}

int unlink(const char *path) {
	char resolved[PATH_MAX];
	ON_SUCCESS(REAL(unlink)(path), record(REMOVE, resolve_alias(path, resolved), 0, NULL, 0));
}
