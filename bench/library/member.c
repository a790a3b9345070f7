// One member on libmuster; member.go is its twin. It prints "NANOSECONDS up|failed NAME".

#include <muster.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

static void Print(const char* news, const char* name) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  printf("%lld%09ld %s %s\n", (long long)now.tv_sec, now.tv_nsec, news, name);
  fflush(stdout);
}

int main(int argc, char** argv) {
  if (argc != 4 && argc != 5) {
    fprintf(stderr, "usage: %s NAME IP KEY-FILE [PEER]\n", argv[0]);
    return 2;
  }
  const char* join = argc == 5 ? "--join" : NULL;  // NULL ends the settings
  const char* settings[] = {"--name", argv[1], "--bind", argv[2], "--key-file",
                            argv[3],  join,    argv[4],  NULL};
  muster_error error;
  muster_node* node = muster_open(settings, &error);
  if (!node) {
    fprintf(stderr, "%s\n", error.text);
    return 1;
  }
  for (const muster_event* event; (event = muster_next(node, -1)); muster_free(event)) {
    if (!strcmp(event->type, "member.joined") || !strcmp(event->type, "member.returned")) {
      Print("up", event->member->name);
    } else if (!strcmp(event->type, "member.failed")) {
      Print("failed", event->member->name);
    } else if (!strcmp(event->type, "self.stopped")) {
      fprintf(stderr, "%s\n", event->detail);
    }
  }
  muster_close(node);
  return 1;
}
