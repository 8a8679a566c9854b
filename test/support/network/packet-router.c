/*
 * Creates a network namespace with a TUN device for each host, and forwards IPv4 packets between them with a delay, loss and a bandwidth limit.
 * It does the job of netem, which many kernels lack. The last byte of a host's address is its index plus one.
 *
 * Usage: packet-router HOSTS SEED. It prints the path of each namespace, and exits at the end of its input. Each input line configures one
 * direction of a link: FROM TO DELAY_MS JITTER_MS LOSS MEGABITS. An empty line prints the counters of all directions as JSON.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/if_tun.h>
#include <math.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#define HOSTS_MAX 9
#define MTU 1500
#define IP_HEADER_BYTES 20
#define READS_MAX 64
#define QUEUED_PACKETS_MAX 50000
/* Like a router with a full buffer, a limited link drops a packet that would wait longer than this. */
#define BUFFER_MS 100
#define IDLE_MS 60000

struct packet {
	struct packet *next;
	double due;
	size_t size;
	unsigned char bytes[];
};

/* Packets stay in order, also with jitter, as they do on a single path. Times are in milliseconds. */
struct direction {
	double delay, jitter, loss, megabits, busy_until;
	struct packet *head, *tail;
	long queued, bytes, packets, dropped;
};

static int hosts;
static struct direction directions[HOSTS_MAX][HOSTS_MAX];
/* The TUN devices, and then the standard input. */
static struct pollfd inputs[HOSTS_MAX + 1];

static void check(int is_ok, const char *what) {
	if (!is_ok) {
		perror(what);
		exit(1);
	}
}

static double now(void) {
	struct timespec time;
	clock_gettime(CLOCK_MONOTONIC, &time);
	return time.tv_sec * 1e3 + time.tv_nsec / 1e6;
}

static int create_host(void) {
	struct ifreq request = {.ifr_name = "peers", .ifr_flags = IFF_TUN | IFF_NO_PI};
	check(unshare(CLONE_NEWNET) == 0, "create a network namespace");
	int device = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
	check(device >= 0 && ioctl(device, TUNSETIFF, &request) == 0, "create a TUN device");
	printf("/proc/%d/fd/%d\n", getpid(), open("/proc/self/ns/net", O_RDONLY));
	return device;
}

static void enqueue(struct direction *way, const unsigned char *bytes, size_t size) {
	double time = now();
	way->packets++;
	way->bytes += size;
	if (drand48() < way->loss || way->busy_until - time > BUFFER_MS || way->queued == QUEUED_PACKETS_MAX) {
		way->dropped++;
		return;
	}
	way->busy_until = fmax(way->busy_until, time) + (way->megabits > 0 ? size * 8 / (way->megabits * 1e3) : 0);
	struct packet *packet = malloc(sizeof *packet + size);
	check(packet != NULL, "allocate a packet");
	*packet = (struct packet){.due = way->busy_until + way->delay + drand48() * way->jitter, .size = size};
	memcpy(packet->bytes, bytes, size);
	*(way->head == NULL ? &way->head : &way->tail->next) = packet;
	way->tail = packet;
	way->queued++;
}

static void receive(int from) {
	unsigned char bytes[MTU];
	ssize_t size;
	for (int count = 0; count < READS_MAX && (size = read(inputs[from].fd, bytes, MTU)) >= IP_HEADER_BYTES; count++) {
		int to = bytes[IP_HEADER_BYTES - 1] - 1;
		if (bytes[0] >> 4 == 4 && to >= 0 && to < hosts) {
			enqueue(&directions[from][to], bytes, size);
		}
	}
}

/* Returns the time at which the next packet is due. */
static double deliver(struct direction *way, int device) {
	while (way->head != NULL && way->head->due <= now()) {
		struct packet *packet = way->head;
		way->dropped += write(device, packet->bytes, packet->size) < 0;
		way->head = packet->next;
		way->queued--;
		free(packet);
	}
	return way->head == NULL ? INFINITY : way->head->due;
}

static void print_counters(void) {
	for (int i = 0; i < hosts * hosts; i++) {
		struct direction *way = &directions[i / hosts][i % hosts];
		printf("%c{\"from\":%d,\"to\":%d,", i == 0 ? '[' : ',', i / hosts, i % hosts);
		printf("\"bytes\":%ld,\"packets\":%ld,\"dropped\":%ld}", way->bytes, way->packets, way->dropped);
	}
	puts("]");
}

static void run_command(void) {
	char line[256];
	int from, to, length;
	if (fgets(line, sizeof line, stdin) == NULL) {
		exit(0);
	}
	if (line[0] == '\n') {
		print_counters();
		return;
	}
	check(sscanf(line, "%d %d%n", &from, &to, &length) == 2 && from >= 0 && from < hosts && to >= 0 && to < hosts, line);
	struct direction *way = &directions[from][to];
	check(sscanf(line + length, "%lf %lf %lf %lf", &way->delay, &way->jitter, &way->loss, &way->megabits) == 4, line);
}

int main(int count, char **arguments) {
	check(count == 3 && (hosts = atoi(arguments[1])) > 0 && hosts <= HOSTS_MAX, "usage: packet-router HOSTS SEED, with 1 to 9 hosts");
	srand48(atol(arguments[2]));
	/* A buffer would hide waiting lines from ppoll. */
	setvbuf(stdin, NULL, _IONBF, 0);
	setvbuf(stdout, NULL, _IOLBF, 0);
	/* A real network does not become slower when its hosts are busy. */
	setpriority(PRIO_PROCESS, 0, -20);
	prctl(PR_SET_TIMERSLACK, 1);
	for (int i = 0; i <= hosts; i++) {
		inputs[i] = (struct pollfd){.fd = i < hosts ? create_host() : STDIN_FILENO, .events = POLLIN};
	}
	for (;;) {
		double next = now() + IDLE_MS;
		for (int i = 0; i < hosts * hosts; i++) {
			next = fmin(next, deliver(&directions[i / hosts][i % hosts], inputs[i % hosts].fd));
		}
		double wait = fmax(0, next - now());
		check(ppoll(inputs, hosts + 1, &(struct timespec){wait / 1e3, fmod(wait, 1e3) * 1e6}, NULL) >= 0, "ppoll");
		if (inputs[hosts].revents != 0) {
			run_command();
		}
		for (int i = 0; i < hosts; i++) {
			if (inputs[i].revents != 0) {
				receive(i);
			}
		}
	}
}
