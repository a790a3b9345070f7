/* Joins a cluster, and prints what happens in it. The arguments are the member's settings. */
#include <muster.h>
#include <stdio.h>

int main(int argc, char **argv) {
  if (argc < 2) {
    fprintf(stderr, "usage: watch name=NAME [bind=IP:PORT] [join=HOST:PORT]...\n");
    return 2;
  }
  muster_error error;
  muster_node *node = muster_open((const char *const *)argv + 1, &error);
  if (node == NULL) {
    fprintf(stderr, "%s\n", error.text);
    return 1;
  }
  const muster_event *event;
  while ((event = muster_next(node, -1)) != NULL) {
    printf("%s %s %s\n", event->type, event->member ? event->member->name : "-", event->detail);
    fflush(stdout);
    muster_free(event);
  }
  muster_close(node); /* The member has stopped, and its last event has said why. */
  return 1;
}
