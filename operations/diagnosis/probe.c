// The program in the containers of `doctor`.
//
//   drover-probe                       sends a few full packets to each client of TCP port 7
//   drover-probe MILLISECONDS TEST...  repeats all tests side by side until they pass or time is up
//
// A test is three words: KIND, HOST and PORT. For each, it prints its number and "ok" or the error.

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <resolv.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { servedPort = 7, servedBytes = 8192, lifetimeSeconds = 120, pauseMilliseconds = 50 };

static long now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

static void stop(int number) {
  (void)number;
  _exit(0);
}

// The container ends by itself if droverd does not stop it.
static int serve(void) {
  static const char bytes[servedBytes];
  signal(SIGTERM, stop);
  signal(SIGALRM, stop);
  alarm(lifetimeSeconds);
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  const struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(servedPort)};
  if (bind(listener, (const struct sockaddr*)&address, sizeof address) != 0 ||
      listen(listener, SOMAXCONN) != 0)
    return 1;
  for (;;) {
    const int client = accept(listener, NULL, NULL);
    send(client, bytes, sizeof bytes, MSG_NOSIGNAL | MSG_DONTWAIT);
    close(client);
  }
}

static const char* lastError(void) {
  return errno == EAGAIN || errno == EINPROGRESS ? "timed out" : strerror(errno);
}

// Each test gets a connected socket, and returns NULL if it passes.

static const char* download(int fd) {
  char bytes[servedBytes];
  const ssize_t size = recv(fd, bytes, sizeof bytes, MSG_WAITALL);
  if (size == servedBytes) return NULL;
  return size == 0 ? "the connection was closed" : "it connects, but large packets are lost";
}

static const char* getPage(int fd) {
  static const char request[] = "GET / HTTP/1.1\r\nHost: drover\r\nConnection: close\r\n\r\n";
  char status[sizeof "HTTP/1.1 200"] = "";
  if (send(fd, request, sizeof request - 1, MSG_NOSIGNAL) < 0 ||
      recv(fd, status, sizeof status - 1, MSG_WAITALL) < 0)
    return lastError();
  return strcmp(status, "HTTP/1.1 200") == 0 ? NULL : "it responds with an error";
}

static const char* lookUp(int fd, const char* name) {
  union {
    HEADER header;
    unsigned char bytes[PACKETSZ];
  } message;
  const int size =
      res_mkquery(QUERY, name, C_IN, T_A, NULL, 0, NULL, message.bytes, sizeof message.bytes);
  if (size < 0 || send(fd, &message, (size_t)size, 0) < 0 ||
      recv(fd, &message, sizeof message, 0) < HFIXEDSZ)
    return lastError();
  return message.header.ancount != 0 ? NULL : "the name is not resolved";
}

// The host forwards the datagram, and the first router after it discards it.
static const char* sendOneHop(int fd) {
  const int hops = 2;
  if (setsockopt(fd, IPPROTO_IP, IP_TTL, &hops, sizeof hops) != 0 || send(fd, "", 0, 0) < 0)
    return lastError();
  return NULL;
}

static const char* attempt(char** test, long milliseconds) {
  const int isDns = strcmp(test[0], "dns") == 0, isHop = strcmp(test[0], "hop") == 0;
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {inet_addr(test[1])}};
  if (isDns && res_init() == 0) address = _res.nsaddr_list[0];
  address.sin_port = htons((uint16_t)strtoul(test[2], NULL, 10));
  const struct timeval timeout = {milliseconds / 1000, milliseconds % 1000 * 1000};
  const int fd = socket(AF_INET, isDns || isHop ? SOCK_DGRAM : SOCK_STREAM, 0);
  setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
  const char* error = NULL;
  if (connect(fd, (const struct sockaddr*)&address, sizeof address) != 0) {
    error = lastError();
  } else if (isDns) {
    error = lookUp(fd, test[1]);
  } else if (isHop) {
    error = sendOneHop(fd);
  } else {
    error = strcmp(test[0], "http") == 0 ? getPage(fd) : download(fd);
  }
  close(fd);
  return error;
}

// The first attempts are short, because the other hosts may not know this container yet.
static void run(int number, char** test, long milliseconds) {
  const long deadline = now() + milliseconds;
  const char* error = "timed out";
  for (long wait = milliseconds / 10 + 1; error && now() + wait / 2 < deadline;) {
    const long began = now();
    error = attempt(test, wait);
    if (now() - began >= wait) wait = wait * 3 / 2;
    if (error) usleep(pauseMilliseconds * 1000);
  }
  printf("%d %s\n", number, error ? error : "ok");
}

int main(int count, char** words) {
  if (count < 2) return serve();
  for (int first = 2; first + 3 <= count; first += 3) {
    if (fork() != 0) continue;
    run(first / 3, words + first, strtol(words[1], NULL, 10));
    return 0;
  }
  while (wait(NULL) > 0) continue;
  return 0;
}
