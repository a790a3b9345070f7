/* A member of a Muster cluster inside your program. The manual's page library.md has the rest.

   - Any thread may call any function. No function calls back into your program.
   - Results are copies: give them to muster_free(). Their structs grow only at the end.
   - A function that returns int returns MUSTER_OK or another code, and fills *error if you pass
   one.
   - `ms` is the longest wait, in milliseconds. Below 0, there is no limit. */
#pragma once

#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif
#pragma GCC visibility push(default)
/* NOLINTBEGIN(readability-identifier-naming,modernize-use-using): this is C */

enum {
  MUSTER_OK = 0,
  MUSTER_INVALID = 1, /* a setting or an argument is wrong */
  MUSTER_BUSY = 2,    /* call again later */
  MUSTER_TIMEOUT = 3,
  MUSTER_STOPPED = 4, /* the member has ended; the text says why */
  MUSTER_FAILED = 5
};
enum {
  MUSTER_RETAIN = 1, /* for muster_send() */
  MUSTER_FORCE = 2   /* for muster_replace_key() */
};

typedef struct muster_node muster_node;

typedef struct {
  int code;
  char cause[60]; /* such as "port_in_use"; it never changes, and trouble.md explains it */
  char text[960]; /* what failed, why, and what to try */
} muster_error;

/* A member, or a server of a service. No text is NULL. */
typedef struct {
  const char *id, *name;   /* of the member */
  const char* address;     /* IP:PORT of the member, or of the server */
  const char* status;      /* "alive", "failed", "left", ...; a server: "up", "draining", "down" */
  const char* const* tags; /* "key=value", ..., NULL; a server has those of its service */
  int is_up, is_self;
  const char* zone; /* of the member, or "" */
} muster_member;

typedef struct {
  size_t count;
  const muster_member* const* at;
  const char* doubt; /* why the list may be wrong, or "" */
} muster_list;

/* No text is NULL. */
typedef struct {
  const char* type; /* "member.failed", "service.up", "user", "gap", "reset", "log", ... */
  const muster_member* member; /* whom it is about, or the sender; may be NULL */
  const char* detail;          /* the reason, or the line of the log */
  const char* name;            /* of the user event or the service; "log": its level */
  const char *key, *payload;   /* of the user event; a zero byte follows the payload */
  size_t size;                 /* of the payload */
  int is_retained;
  int value; /* of "self.health", "self.isolated", "self.probation" and "agreement" */
} muster_event;

const char* muster_version(void);

/* Starts a member: {"name=db-1", "join=10.0.1.11", NULL}. It joins in the background, until that
   works. NULL: it could not start. */
muster_node* muster_open(const char* const* settings, muster_error* error);
/* Waits until it has joined, and has the members, the services and the retained values. */
int muster_ready(muster_node* node, int ms, muster_error* error);
/* Tries one more peer, once: HOST or HOST:PORT. */
int muster_join(muster_node* node, const char* host, int ms, muster_error* error);
/* For so long, nobody reports this member as failed. 0: it is back. */
int muster_away(muster_node* node, int seconds, muster_error* error);
/* Tells the others, and stops. The last event is "self.stopped". One that is away stays away. */
int muster_leave(muster_node* node, int ms, muster_error* error);
/* The last call; it frees the port. Without a leave, the others see a crash. */
void muster_close(muster_node* node);

/* Readable while an event waits. Only poll it: do not read or close it. */
int muster_fd(muster_node* node);
/* NULL: no event came in time, or "self.stopped" has been taken. */
const muster_event* muster_next(muster_node* node, int ms);

/* All members (service NULL), or the servers of a service. Once the member has stopped, the list
   is empty, and `doubt` says why. */
const muster_list* muster_members(muster_node* node, const char* service);
/* The one that `muster owner` names, among those that are up and have the tag ("key=value", or
   NULL). It points into the list. NULL: there is none. */
const muster_member* muster_owner(const muster_list* list, const char* key, const char* tag);
/* Replaces all tags but the zone: {"role=db", NULL}. */
int muster_set_tags(muster_node* node, const char* const* tags, muster_error* error);
/* service: "web:8080". status: "up", "draining", "down", or NULL to withdraw it. */
int muster_offer(muster_node* node, const char* service, const char* status, muster_error* error);

/* Sends an event to all members. key may be NULL. flags: 0 or MUSTER_RETAIN. */
int muster_send(muster_node* node, const char* name, const char* key, const void* payload,
                size_t size, int flags, muster_error* error);
/* The retained values with this name (NULL: all), then NULL. NULL: the member has stopped. */
const muster_event* const* muster_retained(muster_node* node, const char* name);

/* As `muster keys replace`, after a leak. MUSTER_BUSY: it has taken the key, and waits for the
   members that the text names. flags: 0 or MUSTER_FORCE. */
int muster_replace_key(muster_node* node, const char* key, int flags, muster_error* error);
/* "name=value", ..., NULL. NULL: the member has stopped. */
const char* const* muster_counters(muster_node* node);

void muster_free(const void* result);

/* NOLINTEND(readability-identifier-naming,modernize-use-using) */
#pragma GCC visibility pop
#ifdef __cplusplus
}
#endif
