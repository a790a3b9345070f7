/* A member in redis-server: MODULE LOAD FILE SETTING..., then MUSTER.UP counts the members.

   Debian has no header for modules. The first word of a context finds Redis' functions by name. */
#include <muster.h>

enum { kSettingsMax = 32 };

typedef int Command(void *context, void **words, int count);

static muster_node *node;
static int (*reply_with_number)(void *context, long long number);

static int CountUp(void *context, void **words, int count) {
  const muster_list *list = muster_members(node, NULL);
  long long up = 0;
  (void)words, (void)count;
  for (size_t i = 0; i < list->count; i++) up += list->at[i]->is_up;
  muster_free(list);
  return reply_with_number(context, up);
}

/* NOLINTNEXTLINE(readability-identifier-naming): Redis gives the name */
int RedisModule_OnLoad(void *context, void **words, int count) {
  int (*find)(const char *name, void *function) = *(int (**)(const char *, void *))context;
  void (*name_module)(void *context, const char *name, int version, int api);
  const char *(*text_of)(void *word, size_t *size);
  int (*add_command)(void *context, const char *name, Command *, const char *flags, int, int, int);
  void (*write_log)(void *context, const char *level, const char *format, ...);
  const char *settings[kSettingsMax + 1] = {NULL};
  muster_error error;

  if (count > kSettingsMax || find("RedisModule_SetModuleAttribs", &name_module) ||
      find("RedisModule_StringPtrLen", &text_of) || find("RedisModule_Log", &write_log) ||
      find("RedisModule_CreateCommand", &add_command) ||
      find("RedisModule_ReplyWithLongLong", &reply_with_number)) {
    return 1;
  }
  name_module(context, "muster", 1, 1);
  if (add_command(context, "muster.up", CountUp, "readonly", 0, 0, 0)) return 1;
  for (int i = 0; i < count; i++) settings[i] = text_of(words[i], NULL);
  node = muster_open(settings, &error);
  if (node == NULL) write_log(context, "warning", "%s", error.text);
  return node == NULL;
}

/* NOLINTNEXTLINE(readability-identifier-naming): Redis gives the name */
int RedisModule_OnUnload(void *context) {
  (void)context;
  muster_leave(node, 120000, NULL);
  muster_close(node);
  return 0;
}
