// Forwards TCP connections on loopback, and delays their bytes in both directions.
// usage: delay-proxy MICROSECONDS LISTEN_PORT:TARGET_PORT...      prints "ready" once it listens
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

enum { LISTENERS = 16, SOCKETS = 512, READ_BYTES = 256 << 10, QUEUED_BYTES = 4 << 20 };

// A chunk of length 0 is the end of the stream.
struct chunk {
    struct chunk *next;
    int64_t due;
    size_t length, sent;
    char bytes[];
};

// A socket, and what it has received for its partner. Sides 2n and 2n + 1 are partners; socket 0 marks a free pair.
static struct side {
    int socket;
    bool ended, blocked;
    size_t queued;
    struct chunk *first, *last;
} sides[SOCKETS];
static int64_t delay;

static void require(bool condition, const char *what) {
    if (condition) return;
    perror(what);
    exit(2);
}

static int64_t now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000000000LL + time.tv_nsec;
}

static struct sockaddr_in loopback(int port) {
    return (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
}

static void open_pair(int listener, int target) {
    int pair[] = {accept(listener, NULL, NULL), socket(AF_INET, SOCK_STREAM, 0)}, at = 0, on = 1;
    struct sockaddr_in address = loopback(target);
    while (at < SOCKETS && sides[at].socket) at += 2;
    bool connected = at < SOCKETS && pair[0] >= 0 && !connect(pair[1], (struct sockaddr *)&address, sizeof address);
    for (int i = 0; i < 2; i++) {
        setsockopt(pair[i], IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
        if (connected) sides[at + i].socket = pair[i]; else close(pair[i]);
    }
}

static void drop_first(struct side *side) {
    struct chunk *chunk = side->first;
    side->first = chunk->next;
    side->queued -= chunk->length;
    free(chunk);
}

static void close_side(struct side *side) {
    while (side->first) drop_first(side);
    close(side->socket);
    *side = (struct side){0};
}

static void receive(struct side *side) {
    static char buffer[READ_BYTES];
    ssize_t count = recv(side->socket, buffer, sizeof buffer, MSG_DONTWAIT);
    if (count < 0 && errno == EAGAIN) return;
    size_t length = count < 0 ? 0 : count;
    struct chunk *chunk = malloc(sizeof *chunk + length);
    require(chunk, "malloc");
    *chunk = (struct chunk){.due = now() + delay, .length = length};
    memcpy(chunk->bytes, buffer, length);
    if (side->first) side->last->next = chunk; else side->first = chunk;
    side->last = chunk;
    side->queued += length;
    side->ended = !length;
}

static void forward(struct side *from, struct side *to) {
    from->blocked = false;
    for (struct chunk *chunk; (chunk = from->first) && chunk->due <= now();) {
        ssize_t sent = send(to->socket, chunk->bytes + chunk->sent, chunk->length - chunk->sent,
                            MSG_DONTWAIT | MSG_NOSIGNAL);
        if (!chunk->length || (sent < 0 && errno != EAGAIN)) {
            close_side(from);
            close_side(to);
            return;
        }
        chunk->sent += sent < 0 ? 0 : sent;
        if ((from->blocked = chunk->sent < chunk->length)) return;
        drop_first(from);
    }
}

int main(int argc, char **argv) {
    static struct pollfd polled[LISTENERS + SOCKETS];
    int listeners = argc - 2, targets[LISTENERS];
    errno = EINVAL;
    require(listeners > 0 && listeners <= LISTENERS, "delay-proxy MICROSECONDS LISTEN_PORT:TARGET_PORT...");
    delay = atol(argv[1]) * 1000;
    for (int i = 0, port; i < listeners; i++) {
        require(sscanf(argv[i + 2], "%d:%d", &port, &targets[i]) == 2, argv[i + 2]);
        struct sockaddr_in address = loopback(port);
        polled[i] = (struct pollfd){.fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0), .events = POLLIN};
        require(!bind(polled[i].fd, (struct sockaddr *)&address, sizeof address) && !listen(polled[i].fd, 128),
                argv[i + 2]);
    }
    prctl(PR_SET_TIMERSLACK, 1);  // the default adds 50 µs to each delay
    puts("ready");
    fflush(stdout);
    for (struct pollfd *sockets = polled + listeners;;) {
        int64_t wait = 1000000000, time = now();
        int used = SOCKETS;
        while (used && !sides[used - 1].socket) used--;
        for (int i = 0; i < used; i++) {
            struct side *side = &sides[i];
            short events = (side->socket && !side->ended && side->queued < QUEUED_BYTES ? POLLIN : 0)
                | (sides[i ^ 1].blocked ? POLLOUT : 0);
            sockets[i] = (struct pollfd){.fd = events ? side->socket : -1, .events = events};
            if (side->first && !side->blocked && side->first->due - time < wait) wait = side->first->due - time;
        }
        if (wait < 0) wait = 0;
        if (ppoll(polled, listeners + used, &(struct timespec){wait / 1000000000, wait % 1000000000}, NULL) < 0) {
            require(errno == EINTR, "ppoll");
            continue;
        }
        for (int i = 0; i < used; i++)
            if (sockets[i].events & POLLIN && sockets[i].revents & ~POLLOUT) receive(&sides[i]);
        for (int i = 0; i < used; i++) forward(&sides[i], &sides[i ^ 1]);
        for (int i = 0; i < listeners; i++)
            if (polled[i].revents) open_pair(polled[i].fd, targets[i]);
    }
}
