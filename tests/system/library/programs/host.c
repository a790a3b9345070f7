/* A C program with a member. It changes no signal, so each one has its default action.

   Each message on the socket in argv[1] is a command, with its arguments in further lines. The
   answer has the lines code, cause and text. At the end of the messages, main() returns. */
#define _GNU_SOURCE
#include <muster.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

enum { kWaitMs = 120000, kWordsMax = 64 };

static muster_node *node;

/* The child takes the next commands. The parent only keeps its member running. */
static int Fork(void) {
  const pid_t child = fork();
  if (child > 0) {
    for (;;) pause();
  }
  return child == 0 ? MUSTER_OK : MUSTER_FAILED;
}

static int LimitDescriptors(int count) {
  struct rlimit limit;
  getrlimit(RLIMIT_NOFILE, &limit);
  limit.rlim_cur = (rlim_t)count;
  return setrlimit(RLIMIT_NOFILE, &limit) == 0 ? MUSTER_OK : MUSTER_FAILED;
}

static int Obey(const char *command, const char *const *words, muster_error *error) {
  if (strcmp(command, "open") == 0) {
    node = muster_open(words, error);
    return node != NULL ? MUSTER_OK : error->code;
  }
  if (strcmp(command, "close") == 0) {
    muster_close(node);
    node = NULL;
    return MUSTER_OK;
  }
  if (strcmp(command, "ready") == 0) return muster_ready(node, kWaitMs, error);
  if (strcmp(command, "join") == 0) return muster_join(node, words[0], kWaitMs, error);
  if (strcmp(command, "leave") == 0) return muster_leave(node, kWaitMs, error);
  if (strcmp(command, "offer") == 0) return muster_offer(node, words[0], "up", error);
  if (strcmp(command, "fork") == 0) return Fork();
  if (strcmp(command, "limit-descriptors") == 0) return LimitDescriptors(atoi(words[0]));
  if (strcmp(command, "close-descriptor") == 0) return close(atoi(words[0]));
  return strcmp(command, "nothing") == 0 ? MUSTER_OK : -1;
}

int main(int count, char **arguments) {
  const int test = atoi(arguments[count - 1]);
  char message[4096];
  ssize_t size;
  while ((size = recv(test, message, sizeof message - 1, 0)) > 0) {
    const char *words[kWordsMax + 1] = {NULL};
    muster_error error = {0, "", ""};
    message[size] = '\0';
    words[0] = strtok(message, "\n");
    for (int i = 1; i < kWordsMax; i++) words[i] = strtok(NULL, "\n");
    const int code = Obey(words[0], words + 1, &error);
    size = snprintf(message, sizeof message, "%d\n%s\n%s", code, error.cause, error.text);
    send(test, message, (size_t)size, 0);
  }
  return 0;
}
