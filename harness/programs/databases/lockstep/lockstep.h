/*
 * The library that is preloaded into a database server. Its other end is world/database/scheduler.ts.
 *
 * Each process and thread of the server is a task, and only one task runs at a time. A call that would block is tried
 * without blocking. If that fails, the task reports what it waits for, and reads its next turn from a FIFO. A turn
 * carries the time and the signals. All times are in microseconds.
 */
#pragma once
#define _GNU_SOURCE
#undef _FORTIFY_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <math.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The original function that this library overrides. */
#define REAL(name) ({ static __typeof__(name) *real; real ? real : (real = dlsym(RTLD_NEXT, #name)); })
#define ALIAS(name, target) extern __typeof__(name) name __attribute__((alias(#target)))
#define FAIL(code) (errno = (code), -1)
#define PER_THREAD __thread __attribute__((tls_model("initial-exec")))

#define MAX_FDS 4096

#pragma GCC visibility push(hidden)

/* The kinds of records that a task sends. The same list is in world/database/records.ts. */
enum record {
  WAIT, WATCH, WAKE, WAKE_PIPE, OUTPUT, CLOSE, SIGNAL, SIGNAL_THREAD, SPAWNED, THREAD_END, FLUSHED, HEARTBEAT,
  /* These are requests: the task waits for a reply. */
  SPAWN, EXISTS, ACCEPT, CONNECT, RESOLVE, WRITE, TRUNCATE, FLUSH,
};

enum reason { FOR_EVENT, FOR_LOCK, FOR_FLUSH };

/* A channel is a number that tasks wait for: one of these, a connection, a pipe, or the address of a lock. */
enum { SIGNALS = 1, LISTENER = 2 };

struct turn {
  double wall, uptime;
  /* A bit for each signal, and the pid of a child that has exited. */
  double signals, ended;
  /* Whether writes to files are to be reported. */
  double reports_writes;
  /* Whether each reading of the wall clock is later than the one before. */
  double has_ticking_clock;
  /* The reply to a request. In a task's first turn, the seed of its random numbers. */
  double results[3];
};

/* The running task, as seen by the supervisor. `pid` is its real pid, or 0 while no task runs. */
struct progress {
  _Atomic unsigned turns;
  _Atomic pid_t pid;
  _Atomic int task;
  /* The latest reading of a ticking clock by any task, and the time of that task's turn. */
  double latest_reading, latest_wall;
};

struct fifos { int turns, records; };

/* turns.c */
extern PER_THREAD struct turn turn;
extern PER_THREAD bool takes_turns;
extern struct progress *progress;
/* The server's private folder, which holds the FIFOs, the sockets and the data folder. */
extern int folder_fd;
struct fifos open_fifos(int task);
void close_fifos(struct fifos fifos);
void begin_task(int task, struct fifos fifos);
void close_inherited_fifos(struct fifos own);
void end_task(void);
void report(enum record kind, double a, double b);
void send_reports(void);
double request(enum record kind, double a, double b, const char *text);
bool yield(enum reason reason, double until);

/* clocks.c */
extern double alarm_at;
double uptime(void);
void begin_turn(void);
uint64_t read_cycles(void);

/* cycles.c. The supervisor patches once, and returns -1 if it cannot. Each server then traps. */
int patch_counter_reads(void);
void trap_cycle_counter(void);

/* random.c */
void seed_random(uint64_t seed);
void fill_random(void *bytes, size_t count);

/* processes.c. `own_pid` is the simulated one, and 0 outside of a server. */
extern pid_t own_pid;
void begin_process(pid_t pid, pid_t real_parent);
void await_zombie(pid_t pid);

/* threads.c */
bool has_threads(void);
void forget_threads(void);

/* streams.c. The channel of each socket and pipe, and 0 for other descriptors. Those of pipes are negative. */
extern double channels[MAX_FDS];
double channel_of(int fd);
void set_channel(int fd, double channel);
void await_ready(int fd, short events);

/* sockets.c */
void forget_socket(int fd);

/* files.c */
bool may_write(int fd, off64_t offset, size_t length);

#pragma GCC visibility pop

/*
 * Evaluates `probe`, which must not block, once in each turn until it is not 0. Returns 0 at the timeout, which is
 * infinite if negative, and fails with EINTR after a signal. `watch` reports the channels.
 */
#define POLLING(timeout, probe, watch) ({ \
  double until_ = (timeout) < 0 ? INFINITY : uptime() + (timeout); \
  int result_; \
  while ((result_ = (probe)) == 0 && uptime() < until_) { \
    watch; \
    if (yield(FOR_EVENT, until_)) { result_ = FAIL(EINTR); break; } \
  } \
  result_; })
