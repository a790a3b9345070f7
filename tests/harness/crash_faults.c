// A preloaded library for tests/system/agent. At SIGUSR1, it calls the function that $FAULT
// names.

#define _GNU_SOURCE

#include <dlfcn.h>
#include <link.h>
#include <malloc.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

static void (*fault)(void);
static int (*real_iterate)(int (*)(struct dl_phdr_info*, size_t, void*), void*);
static sem_t triggered;
static volatile int is_unwinder_broken;

void* WriteToNull(void* null) {
  *(volatile int*)null = 1;
  return NULL;
}

void InThread(void) {
  pthread_t thread;
  pthread_create(&thread, NULL, WriteToNull, NULL);
}

void InManyThreads(void) {
  for (int i = 0; i < 8; ++i) InThread();
}

void OverflowStack(void) { OverflowStack(); }

static ssize_t CrashInWrite(void* null, const char* data, size_t size) {
  (void)data, (void)size;
  WriteToNull(null);
  return 0;
}

// malloc_stats() writes to stderr while it holds the lock of malloc().
void InMalloc(void) {
  stderr = fopencookie(NULL, "w", (cookie_io_functions_t){.write = CrashInWrite});
  setvbuf(stderr, NULL, _IONBF, 0);
  malloc_stats();
}

void ThrowException(void) {
  void (*throw_runtime_error)(const char*) = dlsym(RTLD_DEFAULT, "_ZSt21__throw_runtime_errorPKc");
  throw_runtime_error("confidential");
}

// The crash handler itself then crashes, in the next function.
void Twice(void) {
  is_unwinder_broken = 1;
  abort();
}

int dl_iterate_phdr(int (*callback)(struct dl_phdr_info*, size_t, void*), void* data) {
  // libunwind blocks all signals around its own call. A fault there ends the process immediately.
  sigset_t blocked;
  pthread_sigmask(SIG_BLOCK, NULL, &blocked);
  if (is_unwinder_broken && !sigismember(&blocked, SIGSEGV)) WriteToNull(NULL);
  return real_iterate(callback, data);
}

static void* RunFault(void* unused) {
  while (sem_wait(&triggered) != 0) {
  }
  fault();
  return unused;
}

// Only the main thread has an alternate signal stack.
static void OnSignal(int number) {
  (void)number;
  fault == OverflowStack ? fault() : (void)sem_post(&triggered);
}

__attribute__((constructor)) static void Install(void) {
  real_iterate = dlsym(RTLD_NEXT, "dl_iterate_phdr");
  fault = dlsym(RTLD_DEFAULT, getenv("FAULT"));
  sem_init(&triggered, 0, 0);
  pthread_t thread;
  pthread_create(&thread, NULL, RunFault, NULL);
  signal(SIGUSR1, OnSignal);
}
