/* A small replicated store that speaks Redis's protocol: cluster ID PORT ADDRESS...
 * The leader forwards each write to its followers. When it dies, the first node that is still alive takes over.
 * Compile with -DFLAW='"name"' to plant one of the regressions below; a language model wrote them all.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#ifndef FLAW
#define FLAW "none"
#endif
#define HAS(flaw) (strcmp(FLAW, flaw) == 0)

enum { SLOTS = 1 << 16, MAX_NODES = 8, MAX_WORD = 4096 };
struct record { char *key, *value; int length; };
struct request { char word[3][MAX_WORD]; int length[3]; };

static struct record records[SLOTS];
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static FILE *followers[MAX_NODES];
static int id, nodes, ports[MAX_NODES], follower_count, writes, has_lost, has_regained;
static void *volatile leaked;
static _Atomic int is_leader, is_ready;

static void spin(long micros) {
  struct timespec from, now;
  clock_gettime(CLOCK_MONOTONIC, &from);
  do clock_gettime(CLOCK_MONOTONIC, &now);
  while ((now.tv_sec - from.tv_sec) * 1000000 + (now.tv_nsec - from.tv_nsec) / 1000 < micros);
}

static struct record *find(const char *key) {
  unsigned hash = 0;
  for (const char *c = key; *c; c++) hash = hash * 31 + *c;
  while (records[hash % SLOTS].key && strcmp(records[hash % SLOTS].key, key)) hash++;
  return &records[hash % SLOTS];
}

static int receive(FILE *in, struct request *request) {
  char line[32];
  int words = fgets(line, sizeof line, in) ? atoi(line + 1) : 0;
  for (int i = 0; i < words; i++) {
    if (i == 3 || !fgets(line, sizeof line, in)) return 0;
    int length = request->length[i] = atoi(line + 1);
    if (length < 0 || length > MAX_WORD - 2 || !fread(request->word[i], length + 2, 1, in)) return 0;
    request->word[i][length] = 0;
  }
  return words > 0;
}

static void bulk(FILE *out, const char *bytes, int length) {
  fprintf(out, "$%d\r\n", length);
  fwrite(bytes, length, 1, out);
  fputs("\r\n", out);
}

static void forward(FILE *out, const struct record *record) {
  fputs("*3\r\n$3\r\nSET\r\n", out);
  bulk(out, record->key, strlen(record->key));
  bulk(out, record->value, record->length);
  fflush(out);
}

static void *idle(void *unused) {
  pause();
  return unused;
}

static void *retry(void *unused) {
  for (;; usleep(1000)) spin(100);
  return unused;
}

static void leak(size_t bytes) { leaked = memset(malloc(bytes), 1, bytes); }

/* The leader calls this once a follower has caught up after a restart. */
static void regain(void) {
  has_regained = 1;
  if (HAS("busier")) pthread_create(&(pthread_t){0}, NULL, retry, NULL);
  if (HAS("larger")) leak(8 << 20);
  if (HAS("welcome")) usleep(400000);
}

static void set(const struct request *request) {
  writes++;
  if (HAS("descriptors") && writes % 20 == 0) open("/dev/null", O_RDONLY);
  if (HAS("threads") && writes % 100 == 0) pthread_create(&(pthread_t){0}, NULL, idle, NULL);
  if (HAS("forgets") && is_leader && writes > 1000 && writes % 2) return;
  struct record *record = find(request->word[1]);
  if (!record->key) record->key = strdup(request->word[1]);
  record->length = request->length[2];
  record->value = memcpy(realloc(record->value, record->length + 1), request->word[2], record->length);
  for (int i = 0; i < follower_count; i++) forward(followers[i], record);
}

static void execute(const struct request *request, FILE *out) {
  const char *command = request->word[0];
  if (HAS("slower") && has_regained) usleep(400);
  if (!strcmp(command, "INFO")) {
    const char *role = is_leader ? "role:master" : "role:slave";
    bulk(out, role, strlen(role));
  } else if (!strcmp(command, "PING")) {
    fputs(is_ready ? "+PONG\r\n" : "-LOADING\r\n", out);
  } else if (!strcmp(command, "GET")) {
    struct record *record = find(request->word[1]);
    if (record->key) bulk(out, record->value, record->length);
    else fputs("$-1\r\n", out);
  } else if (!is_leader) {
    fputs("-READONLY\r\n", out);
  } else if (!strcmp(command, "SET") && HAS("refuses") && follower_count < nodes - 1 && rand() % 10 == 0) {
    fputs("-ERR a follower is down\r\n", out);
  } else if (!strcmp(command, "SET")) {
    if (HAS("hiccups") && follower_count < nodes - 1 && writes % 100 == 0) usleep(30000);
    if (HAS("successor") && id > 0) usleep(600);
    if (HAS("degraded") && follower_count < nodes - 1) usleep(400);
    if (HAS("backlog") && follower_count < nodes - 1 && has_lost) leak(8192);
    set(request);
    fputs("+OK\r\n", out);
  } else if (!strcmp(command, "SYNC") && follower_count < MAX_NODES) {
    for (int i = 0; i < SLOTS; i++)
      if (records[i].key) forward(out, &records[i]);
    fputs("*1\r\n$4\r\nDONE\r\n", out);
    fflush(out);
    followers[follower_count++] = out;
    if (has_lost) regain();
  } else {
    fputs("-ERR unknown command\r\n", out);
  }
}

static void *serve(void *socket) {
  FILE *in = fdopen((long)socket, "r"), *out = fdopen(dup((long)socket), "w");
  struct request request;
  while (receive(in, &request)) {
    if (pthread_mutex_trylock(&lock)) {
      pthread_mutex_lock(&lock);
      if (HAS("contention")) spin(300);
    }
    execute(&request, out);
    fflush(out);
    pthread_mutex_unlock(&lock);
  }

  pthread_mutex_lock(&lock);
  for (int i = 0; i < follower_count; i++) {
    if (followers[i] != out) continue;
    followers[i] = followers[--follower_count];
    has_lost = 1;
    if (HAS("blocks")) usleep(700000);
  }
  pthread_mutex_unlock(&lock);
  fclose(in);
  fclose(out);
  return NULL;
}

static struct sockaddr_in loopback(int port) {
  return (struct sockaddr_in){AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}};
}

/* Applies a node's writes for as long as it leads. Returns 0 if the node is down. */
static int follow(int node) {
  struct sockaddr_in address = loopback(ports[node]);
  FILE *in = fdopen(socket(AF_INET, SOCK_STREAM, 0), "r");
  int is_up = connect(fileno(in), (struct sockaddr *)&address, sizeof address) == 0;
  if (is_up) dprintf(fileno(in), "*1\r\n$4\r\nSYNC\r\n");
  for (struct request request; is_up && receive(in, &request);) {
    if (HAS("rejoin") && !is_ready) usleep(1000);
    pthread_mutex_lock(&lock);
    if (strcmp(request.word[0], "DONE")) set(&request);
    else is_ready = 1;
    pthread_mutex_unlock(&lock);
  }
  fclose(in);
  return is_up;
}

static void *replicate(void *unused) {
  for (;; usleep(5000)) {
    int is_first = id == 0 || is_ready;
    for (int node = 0; node < nodes; node++)
      if (node != id && follow(node) && node < id) is_first = 0;
    if (is_first) break;
  }
  if (HAS("election") && is_ready) usleep(700000);
  is_leader = is_ready = 1;
  return unused;
}

int main(int count, char **arguments) {
  if (count < 4 || count > 3 + MAX_NODES) return 64;
  id = atoi(arguments[1]);
  for (; nodes < count - 3; nodes++) ports[nodes] = atoi(strrchr(arguments[3 + nodes], ':') + 1);
  signal(SIGPIPE, SIG_IGN);

  int listener = socket(AF_INET, SOCK_STREAM, 0), yes = 1;
  struct sockaddr_in address = loopback(atoi(arguments[2]));
  setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  setsockopt(listener, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
  if (bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, 128)) {
    perror("listen");
    return 1;
  }

  pthread_t thread;
  pthread_create(&thread, NULL, replicate, NULL);
  for (;;) {
    long client = accept(listener, NULL, NULL);
    if (client >= 0 && pthread_create(&thread, NULL, serve, (void *)client) == 0) pthread_detach(thread);
  }
}
