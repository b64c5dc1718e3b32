// The library that is preloaded while a database is prepared, into its server and into the steps of `prepare`.
// preparation/redirect.ts sets its variables and reads its report.
#pragma once
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdbool.h>
#include <stdint.h>

#define INTERNAL __attribute__((visibility("hidden")))

// The function of libc that this library replaces.
#define REAL(name)                                                                                 \
  ({                                                                                               \
    static __typeof__(name) *real;                                                                 \
    if (!real) real = dlsym(RTLD_NEXT, #name);                                                     \
    real;                                                                                          \
  })

// Each stream has its own sequence of random bytes, so that the timing of one does not change another.
enum stream { MAIN_STREAM, SESSION_STREAM, BACKGROUND_STREAM, STEP_STREAM, NODE_STREAM, STREAMS };

// Mapped from one file by all processes.
struct shared {
  _Atomic int64_t responses;
  // When the server last received or answered a request, on the monotonic clock.
  _Atomic int64_t active_ns;
  _Atomic uint64_t draws[STREAMS];
};

INTERNAL extern struct shared *shared;
INTERNAL extern bool is_server;

// Copied at the start, since a program may change its environment. Empty if a variable is missing.
struct config {
  char name[256], host[300], socket[108], temporary[108], report[256];
  int port;
};

INTERNAL extern struct config config;
