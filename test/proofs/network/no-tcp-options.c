/* An LD_PRELOAD library that forbids all TCP options except TCP_NODELAY, as a sandbox might. */
#define _GNU_SOURCE
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/syscall.h>
#include <unistd.h>

static int refuse(void) {
	errno = EPERM;
	return -1;
}

int setsockopt(int fd, int level, int option, const void *value, socklen_t size) {
	return level == IPPROTO_TCP && option != TCP_NODELAY ? refuse() : syscall(SYS_setsockopt, fd, level, option, value, size);
}

int getsockopt(int fd, int level, int option, void *value, socklen_t *size) {
	return level == IPPROTO_TCP ? refuse() : syscall(SYS_getsockopt, fd, level, option, value, size);
}
