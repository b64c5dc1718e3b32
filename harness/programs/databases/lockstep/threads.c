/* Threads and their locks. A thread that would wait for another one parks at the lock's address. */
#include "lockstep.h"
#include <linux/futex.h>
#include <pthread.h>
#include <stdarg.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <time.h>

#define MAX_THREADS 1024
/* Servers size their pools by this, so it must not depend on the machine. */
#define PROCESSORS 2

struct thread {
  bool is_live;
  pthread_t id;
  int task;
  struct fifos fifos;
  void *(*run)(void *), *argument;
  const void *parked_at;
};

/* The first entry is the main thread. Entries from `used` on have never been live. */
static struct thread threads[MAX_THREADS];
static int used;
static PER_THREAD struct thread *self;

bool has_threads(void) { return used > 1; }

void forget_threads(void) {
  memset(threads, 0, used * sizeof *threads);
  threads[0] = (struct thread){ .is_live = true, .id = pthread_self() };
  self = threads, used = 1;
}

static struct thread *thread_with(pthread_t id) {
  for (struct thread *thread = threads; thread < threads + used; thread++)
    if (thread->is_live && pthread_equal(thread->id, id)) return thread;
  return NULL;
}

static void park(const void *address, enum reason reason, double until) {
  self->parked_at = address;
  report(WATCH, (uintptr_t)address, 0);
  yield(reason, until);
  self->parked_at = NULL;
}

/* Wakes all threads at the address. Every kind of wait here may wake spuriously. */
static int wake(const void *address) {
  for (int index = 0; takes_turns && index < used; index++)
    if (threads[index].parked_at == address) return report(WAKE, (uintptr_t)address, 0), 0;
  return 0;
}

#define LOCK(name, try, type) \
  int name(type *lock) { \
    if (!takes_turns) return REAL(name)(lock); \
    int error; \
    while ((error = try(lock)) == EBUSY) park(lock, FOR_LOCK, INFINITY); \
    return error; \
  }
#define UNLOCK(name, type) \
  int name(type *lock) { return wake(lock), REAL(name)(lock); }

LOCK(pthread_mutex_lock, pthread_mutex_trylock, pthread_mutex_t)
LOCK(pthread_rwlock_rdlock, pthread_rwlock_tryrdlock, pthread_rwlock_t)
LOCK(pthread_rwlock_wrlock, pthread_rwlock_trywrlock, pthread_rwlock_t)
UNLOCK(pthread_mutex_unlock, pthread_mutex_t)
UNLOCK(pthread_rwlock_unlock, pthread_rwlock_t)

static double microseconds(const struct timespec *time) { return time->tv_sec * 1e6 + (time->tv_nsec + 999) / 1000; }

/* The uptime at which the clock shows the deadline. */
static double uptime_at(clockid_t clock, const struct timespec *deadline) {
  struct timespec now;
  if (!deadline) return INFINITY;
  clock_gettime(clock, &now);
  return uptime() + microseconds(deadline) - microseconds(&now);
}

int pthread_cond_clockwait(pthread_cond_t *condition, pthread_mutex_t *mutex, clockid_t clock,
                           const struct timespec *deadline) {
  double until = uptime_at(clock, deadline);
  pthread_mutex_unlock(mutex);
  park(condition, FOR_EVENT, until);
  bool is_late = uptime() >= until;
  pthread_mutex_lock(mutex);
  return is_late ? ETIMEDOUT : 0;
}

/* The bit in which glibc keeps a condition's clock. */
#define IS_MONOTONIC(condition) ((condition)->__data.__wrefs & 2)

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *deadline) {
  return pthread_cond_clockwait(condition, mutex, IS_MONOTONIC(condition) ? CLOCK_MONOTONIC : CLOCK_REALTIME, deadline);
}

int pthread_cond_wait(pthread_cond_t *condition, pthread_mutex_t *mutex) {
  pthread_mutex_unlock(mutex);
  park(condition, FOR_EVENT, INFINITY);
  return pthread_mutex_lock(mutex);
}

int pthread_cond_signal(pthread_cond_t *condition) { return wake(condition); }
int pthread_cond_broadcast(pthread_cond_t *condition) { return wake(condition); }

static long futex(int *address, int operation, int expected, const struct timespec *time) {
  int command = operation & FUTEX_CMD_MASK;
  if (command == FUTEX_WAKE || command == FUTEX_WAKE_BITSET) return wake(address);
  if (command != FUTEX_WAIT && command != FUTEX_WAIT_BITSET) return FAIL(ENOSYS);
  if (*address != expected) return FAIL(EAGAIN);
  double until = command == FUTEX_WAIT && time
    ? uptime() + microseconds(time)
    : uptime_at(operation & FUTEX_CLOCK_REALTIME ? CLOCK_REALTIME : CLOCK_MONOTONIC, time);
  park(address, FOR_LOCK, until);
  return uptime() >= until ? FAIL(ETIMEDOUT) : 0;
}

long syscall(long number, ...) {
  long a[6];
  va_list rest;
  va_start(rest, number);
  for (int index = 0; index < 6; index++) a[index] = va_arg(rest, long);
  va_end(rest);
  if (takes_turns && number == SYS_futex) return futex((int *)a[0], a[1], a[2], (struct timespec *)a[3]);
  if (takes_turns && number == SYS_gettid) return own_pid + (self - threads);
  if (takes_turns && number == SYS_getrandom) return fill_random((void *)a[0], a[1]), a[1];
  return REAL(syscall)(number, a[0], a[1], a[2], a[3], a[4], a[5]);
}

static pthread_key_t last_key;

/* Sets its key again until the last round, so that it runs after the destructors of the server's own keys. */
static void end_thread(void *round) {
  if ((uintptr_t)round < 4) {
    pthread_setspecific(last_key, (char *)round + 1);
    return;
  }
  self->is_live = false;
  wake(self);
  end_task();
}

static void *begin_thread(void *thread) {
  self = thread;
  begin_task(self->task, self->fifos);
  pthread_setspecific(last_key, (void *)1);
  return self->run(self->argument);
}

int pthread_create(pthread_t *id, const pthread_attr_t *attributes, void *(*run)(void *), void *argument) {
  if (!takes_turns) return REAL(pthread_create)(id, attributes, run, argument);
  struct thread *thread = threads;
  while (thread < threads + used && thread->is_live) thread++;
  if (thread == threads + MAX_THREADS) return EAGAIN;
  if (used == 1) pthread_key_create(&last_key, end_thread);
  if (thread == threads + used) used++;
  /* An exiting thread cannot close these itself: their numbers would become free at a nondeterministic time. */
  if (thread->task) close_fifos(thread->fifos);
  int task = request(SPAWN, 0, 0, NULL);
  *thread = (struct thread){ .task = task, .fifos = open_fifos(task), .run = run, .argument = argument };
  int error = REAL(pthread_create)(id, attributes, begin_thread, thread);
  if (error) return error;
  thread->id = *id, thread->is_live = true;
  report(SPAWNED, task, true);
  return 0;
}

int pthread_join(pthread_t id, void **result) {
  for (struct thread *thread; takes_turns && (thread = thread_with(id));) park(thread, FOR_EVENT, INFINITY);
  return REAL(pthread_join)(id, result);
}

int pthread_kill(pthread_t id, int signal) {
  if (!takes_turns || pthread_equal(id, pthread_self())) return REAL(pthread_kill)(id, signal);
  struct thread *thread = thread_with(id);
  if (thread && signal > 0 && signal < 32) report(SIGNAL_THREAD, thread->task, signal);
  return thread ? 0 : ESRCH;
}

/* The thread would unwind outside of a turn. Redis cancels threads only when it crashes. */
int pthread_cancel(pthread_t id) { return ENOSYS; }

int get_nprocs(void) { return PROCESSORS; }

long sysconf(int name) {
  /* Unlike REAL, this name is safe while an allocator initialises itself. */
  extern long __sysconf(int);
  return name == _SC_NPROCESSORS_ONLN || name == _SC_NPROCESSORS_CONF ? PROCESSORS : __sysconf(name);
}

int sched_getaffinity(pid_t pid, size_t size, cpu_set_t *set) {
  CPU_ZERO_S(size, set);
  for (int index = 0; index < PROCESSORS; index++) CPU_SET_S(index, size, set);
  return 0;
}

int pthread_getaffinity_np(pthread_t id, size_t size, cpu_set_t *set) { return sched_getaffinity(0, size, set); }
