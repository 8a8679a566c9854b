/*
 * Mounts a FUSE file over an existing file, and delays each read and write of it. Like a network volume, it serves many requests at once.
 *
 * Usage: delayed-file FILE CONTROL. CONTROL holds the delay in microseconds as a 32-bit integer, and may be overwritten at any time. The program
 * continues in the background until FILE is unmounted.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <linux/fuse.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#define THREADS 64
#define PAGE_BYTES 4096
#define REQUEST_BYTES_MAX (256 * 1024)
/* FOPEN_PARALLEL_DIRECT_WRITES, which the headers before Linux 6.2 lack. */
#define PARALLEL_WRITES (1 << 6)

static int device, file;
static const volatile uint32_t *delay_microseconds;

static void check(int is_ok, const char *what) {
	if (!is_ok) {
		perror(what);
		exit(1);
	}
}

/* A negative size is an error number. */
static void respond(const struct fuse_in_header *request, void *body, ssize_t size) {
	size_t length = size < 0 ? 0 : size;
	struct fuse_out_header header = {.len = sizeof header + length, .error = size < 0 ? size : 0, .unique = request->unique};
	struct iovec parts[] = {{&header, sizeof header}, {body, length}};
	check(writev(device, parts, 2) >= 0 || errno == ENOENT, "respond");
}

static void handle(struct fuse_in_header *request) {
	void *body = request + 1;
	switch (request->opcode) {
	case FUSE_INIT: {
		struct fuse_init_out out = {
			.major = FUSE_KERNEL_VERSION,
			.minor = FUSE_KERNEL_MINOR_VERSION,
			.flags = FUSE_ASYNC_READ | FUSE_ASYNC_DIO | FUSE_BIG_WRITES | FUSE_MAX_PAGES,
			.max_background = THREADS,
			.congestion_threshold = THREADS,
			.max_write = REQUEST_BYTES_MAX,
			.max_pages = REQUEST_BYTES_MAX / PAGE_BYTES,
		};
		return respond(request, &out, sizeof out);
	}
	case FUSE_GETATTR: {
		struct fuse_attr_out out = {.attr = {.ino = FUSE_ROOT_ID, .size = lseek(file, 0, SEEK_END), .mode = S_IFREG | 0600, .nlink = 1}};
		return respond(request, &out, sizeof out);
	}
	case FUSE_OPEN: {
		struct fuse_open_out out = {.open_flags = FOPEN_DIRECT_IO | PARALLEL_WRITES};
		return respond(request, &out, sizeof out);
	}
	case FUSE_READ: {
		struct fuse_read_in *in = body;
		usleep(*delay_microseconds);
		ssize_t size = pread(file, body, in->size, in->offset);
		return respond(request, body, size < 0 ? -errno : size);
	}
	case FUSE_WRITE: {
		struct fuse_write_in *in = body;
		usleep(*delay_microseconds);
		ssize_t size = pwrite(file, in + 1, in->size, in->offset);
		struct fuse_write_out out = {.size = size};
		return respond(request, &out, size < 0 ? -errno : (ssize_t)sizeof out);
	}
	default:
		return respond(request, NULL, -ENOSYS);
	}
}

static void *serve(void *unused) {
	uint64_t buffer[(REQUEST_BYTES_MAX + PAGE_BYTES) / sizeof(uint64_t)];
	while (read(device, buffer, sizeof buffer) > 0) {
		handle((struct fuse_in_header *)buffer);
	}
	exit(0);
}

int main(int count, char **arguments) {
	char options[128];
	check(count == 3, "usage: delayed-file FILE CONTROL");
	check((file = open(arguments[1], O_RDWR)) >= 0, arguments[1]);
	delay_microseconds = mmap(NULL, sizeof(uint32_t), PROT_READ, MAP_SHARED, open(arguments[2], O_RDONLY), 0);
	check(delay_microseconds != MAP_FAILED, arguments[2]);
	check((device = open("/dev/fuse", O_RDWR)) >= 0, "/dev/fuse");
	snprintf(options, sizeof options, "fd=%d,rootmode=%o,user_id=0,group_id=0,allow_other,max_read=%d", device, S_IFREG, REQUEST_BYTES_MAX);
	check(mount("delayed-file", arguments[1], "fuse", 0, options) == 0, "mount");
	check(daemon(0, 0) == 0, "daemon");
	/* A real disk does not become slower when its host is busy. */
	setpriority(PRIO_PROCESS, 0, -20);
	prctl(PR_SET_TIMERSLACK, 1);
	for (int i = 1; i < THREADS; i++) {
		pthread_t thread;
		check(pthread_create(&thread, NULL, serve, NULL) == 0, "create a thread");
	}
	serve(NULL);
}
