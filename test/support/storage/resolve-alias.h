/* A member reaches its directories through /proc/self/fd. The preloaded libraries need the ordinary paths to recognize its files. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

/* Returns `path`, or its ordinary form in `resolved`, which must have PATH_MAX bytes. */
static const char *resolve_alias(const char *path, char *resolved) {
	int fd, end, saved = errno;
	char link[64];
	if (sscanf(path, "/proc/self/fd/%d%n", &fd, &end) != 1)
		return path;
	snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
	ssize_t length = readlink(link, resolved, PATH_MAX - 1);
	errno = saved;
	if (length < 0)
		return path;
	snprintf(resolved + length, PATH_MAX - length, "%s", path + end);
	return resolved;
}
