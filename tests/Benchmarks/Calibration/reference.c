// A two-node HTTP store with a known failover time, for calibrating the measurement of faults.
//   reference ID LISTEN PORT PEER_PORT OTHER_NODE DATA_DIRECTORY FAILOVER_MS
//
// n0 holds the data and serves the clients. n1 is the leader: n0 replies to a request only after n1 has echoed a later
// timestamp. When n1 has been silent for FAILOVER_MS, n0 takes over until n1 is back.
// Compiled with -DDROPS, it never replies to the requests that arrived before it took over.
// n0 logs the true effect of each fault, in nanoseconds of its own clock:
//   cut FROM UNTIL       the nodes could not exchange a prompt heartbeat
//   outage FROM UNTIL    no client got a reply
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

enum { MS = 1000000, PROMPT = 50 * MS, SHORTEST_GAP = 100 * MS, KEYS = 256, SOCKETS = 512, BYTES = 4096 };
enum role { CLIENT_LISTENER, PEER_LISTENER, CLIENT, FOLLOWER, LEADER };

// A mapped file, so that the data and the times survive a kill.
static struct {
    long last_prompt_echo, last_reply;
    struct record { char key[64], value[BYTES]; } records[KEYS];
} *state;

static struct pollfd polls[SOCKETS];
static struct connection { enum role role; int length; long waiting_since; char input[BYTES]; } connections[SOCKETS];
static int socket_count, leader = -1;
static long last_echo, confirmed_until;

static long now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000 * MS + time.tv_nsec;
}

static void log_gap(const char *name, long *last) {
    long time = now();
    if (*last && time - *last >= SHORTEST_GAP) fprintf(stderr, "%s %ld %ld\n", name, *last, time);
    *last = time;
}

static int watch(int fd, enum role role) {
    if (fd < 0 || fd >= SOCKETS) exit(1);
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    polls[fd] = (struct pollfd){fd, POLLIN, 0};
    connections[fd] = (struct connection){.role = role};
    if (fd >= socket_count) socket_count = fd + 1;
    return fd;
}

static void drop(int fd) {
    close(fd);
    polls[fd].fd = -1;
    connections[fd].waiting_since = 0;
    if (fd == leader) leader = -1;
}

static int open_socket(const char *host, const char *port, enum role role) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(atoi(port)), .sin_addr = {inet_addr(host)}};
    int fd = watch(socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0), role);
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    if (role == LEADER) connect(fd, (void *)&address, sizeof address);
    else if (bind(fd, (void *)&address, sizeof address) || listen(fd, SOCKETS)) exit(1);
    return fd;
}

static void reply(int fd, int status, const char *body) {
    dprintf(fd, "HTTP/1.1 %d -\r\nContent-Length: %zu\r\n\r\n%s", status, strlen(body), body);
    connections[fd].length = 0;
    connections[fd].waiting_since = 0;
}

// The request is "GET /KEY" or "PUT /KEY/VALUE".
static void serve(int fd) {
    char key[64] = "", value[BYTES];
    int is_write = sscanf(connections[fd].input, "%*s /%63[^/ ]/%4095s", key, value) == 2;
    struct record *record = state->records;
    while (*record->key && strcmp(record->key, key))
        if (++record == state->records + KEYS) exit(1);
    if (is_write) {
        strcpy(record->value, value);
        strcpy(record->key, key);
    }

    reply(fd, *record->key ? 200 : 404, is_write ? "" : record->value);
    log_gap("outage", &state->last_reply);
}

// Returns true if a request is complete.
static int receive(int fd) {
    struct connection *c = &connections[fd];
    int count = read(fd, c->input + c->length, BYTES - 1 - c->length);
    if (count <= 0) {
        drop(fd);
        return 0;
    }

    if (c->role == FOLLOWER) {
        send(fd, c->input, count, 0);
        return 0;
    }

    c->length += count;
    c->input[c->length] = 0;
    if (c->role == CLIENT) return strstr(c->input, "\r\n\r\n") != NULL;

    int whole = c->length - c->length % sizeof(long);
    if (whole) memcpy(&confirmed_until, c->input + whole - sizeof(long), sizeof(long));
    c->length -= whole;
    memmove(c->input, c->input + whole, c->length);
    last_echo = now();
    if (last_echo - confirmed_until < PROMPT) log_gap("cut", &state->last_prompt_echo);
    return 0;
}

int main(int count, char **args) {
    if (count != 8 || chdir(args[6])) return 64;
    int is_leader = atoi(args[1]) == 1;
    long failover = atol(args[7]) * MS, last_heartbeat = 0, last_connected = 0;
    char *other_host = strtok(args[5], ":"), *other_port = strtok(NULL, ":");
    int file = open("state", O_RDWR | O_CREAT, 0600);
    if (ftruncate(file, sizeof *state)) return 1;
    state = mmap(NULL, sizeof *state, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    signal(SIGPIPE, SIG_IGN);
    for (int fd = 0; fd < SOCKETS; fd++) polls[fd].fd = -1;
    open_socket(args[2], args[4], PEER_LISTENER);
    open_socket(args[2], args[3], CLIENT_LISTENER);
    for (;;) {
        poll(polls, socket_count, is_leader ? -1 : 1);
        for (int fd = 0; fd < socket_count; fd++) {
            if (!polls[fd].revents) continue;
            if (connections[fd].role == CLIENT_LISTENER) watch(accept(fd, NULL, NULL), CLIENT);
            else if (connections[fd].role == PEER_LISTENER) watch(accept(fd, NULL, NULL), FOLLOWER);
            else if (!receive(fd)) continue;
            else if (is_leader) reply(fd, 503, "");
            else connections[fd].waiting_since = now();
        }

        long time = now();
        if (!is_leader && time - last_heartbeat >= MS) {
            last_heartbeat = time;
            if (send(leader, &time, sizeof time, 0) > 0) last_connected = time;
            if (time - last_connected >= 10 * MS) {
                if (leader >= 0) drop(leader);
                leader = open_socket(other_host, other_port, LEADER);
                last_connected = time;
            }
        }

        for (int fd = 0; fd < socket_count; fd++) {
            long since = connections[fd].waiting_since;
#ifdef DROPS
            if (since > confirmed_until && since < last_echo + failover && time - last_echo >= failover)
                since = connections[fd].waiting_since = 0;
#endif
            if (since && (since <= confirmed_until || time - last_echo >= failover)) serve(fd);
        }
    }
}
