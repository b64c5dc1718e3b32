// A wall clock that makes stored times repeatable: it begins just before the world's epoch, and counts the server's
// responses. Real time is added only during a long pause, so that sleeps and timeouts still end. The next request
// takes that time back.
#include "redirect.h"
#include <pthread.h>
#include <semaphore.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#define MICROSECOND 1000L
#define MILLISECOND 1000000L
#define SECOND 1000000000L

// Two seconds before 2030-01-01 UTC.
#define START_NS ((1893456000L - 2) * SECOND)
// This many responses take a millisecond each, and the rest a microsecond, so that a million fit before the epoch.
#define SLOW_RESPONSES 1000
// After a pause this long, real time counts. Steps and background processes rarely wait for the wall clock.
#define SESSION_PAUSE_NS SECOND
#define OTHER_PAUSE_NS (30 * SECOND)
// MariaDB's background threads do, and its start and shutdown wait for them.
#define THREAD_PAUSE_NS (50 * MILLISECOND)
// Between these numbers of readings, the clock of a server that is starting advances on each read.
#define MIN_SPINS 1000
#define MAX_SPINS 50000

static int (*real_clock)(clockid_t, struct timespec *);
static int64_t started_ns;
// Thread-local, so that other sessions do not keep this session's sleep from ending.
static __thread int64_t request_ns;
static __thread bool owes_response;

// An allocator reads the clock before any constructor has run, and dlsym would allocate.
static int read_clock(clockid_t clock, struct timespec *time) {
  return real_clock ? real_clock(clock, time) : syscall(SYS_clock_gettime, clock, time);
}

static int64_t nanoseconds(const struct timespec *time) { return time->tv_sec * SECOND + time->tv_nsec; }
static struct timespec timespec_of(int64_t ns) { return (struct timespec){ns / SECOND, ns % SECOND}; }

static int64_t real_ns(clockid_t clock) {
  struct timespec time;
  read_clock(clock, &time);
  return nanoseconds(&time);
}

__attribute__((constructor)) static void start_clock(void) {
  real_clock = dlsym(RTLD_NEXT, "clock_gettime");
  started_ns = real_ns(CLOCK_MONOTONIC);
}

// MariaDB measures its timers at its start, by reading the clock until it has moved.
static int64_t spin_ns(void) {
  static __thread int64_t reads;
  if (!is_server || shared->active_ns) return 0;
  if (reads < MAX_SPINS) reads++;
  return reads > MIN_SPINS ? (reads - MIN_SPINS) * 10 * MICROSECOND : 0;
}

static int64_t wall_ns(void) {
  int64_t responses = shared->responses, active_ns = shared->active_ns;
  int64_t slow = responses < SLOW_RESPONSES ? responses : SLOW_RESPONSES;
  int64_t since_ns = request_ns ?: active_ns > started_ns ? active_ns : started_ns;
  bool is_background_thread = !request_ns && is_server && syscall(SYS_gettid) != syscall(SYS_getpid);
  int64_t pause_ns = request_ns ? SESSION_PAUSE_NS : is_background_thread ? THREAD_PAUSE_NS : OTHER_PAUSE_NS;
  int64_t paused_ns = since_ns ? real_ns(CLOCK_MONOTONIC) - since_ns - pause_ns : 0;
  int64_t counted_ns = slow * MILLISECOND + (responses - slow) * MICROSECOND + spin_ns();
  int64_t ns = START_NS + counted_ns + (paused_ns > 0 ? paused_ns : 0);
  if (!request_ns) return ns;
  // Within a session's statements each reading is later than the one before, as clock_timestamp() needs.
  static __thread int64_t latest_ns;
  return latest_ns = ns > latest_ns ? ns : latest_ns + MICROSECOND;
}

int clock_gettime(clockid_t clock, struct timespec *time) {
  if (clock != CLOCK_REALTIME && clock != CLOCK_REALTIME_COARSE) return read_clock(clock, time);
  *time = timespec_of(wall_ns());
  return 0;
}

// Under another name, because the type of its second parameter differs between versions of glibc.
int replaced_gettimeofday(struct timeval *time, struct timezone *zone) __asm__("gettimeofday");
int replaced_gettimeofday(struct timeval *time, struct timezone *zone) {
  int64_t ns = wall_ns();
  if (time) *time = (struct timeval){ns / SECOND, ns % SECOND / MICROSECOND};
  if (zone) *zone = (struct timezone){0};
  return 0;
}

time_t time(time_t *result) {
  time_t seconds = wall_ns() / SECOND;
  if (result) *result = seconds;
  return seconds;
}

// The kernel compares a deadline with the real clock. Deadlines of the monotonic clock are far smaller than these.
static struct timespec real_deadline(const struct timespec *deadline) {
  time_t distance = deadline->tv_sec - START_NS / SECOND, year = 365 * 86400;
  if (distance < -year || distance > 100 * year) return *deadline;
  return timespec_of(real_ns(CLOCK_REALTIME) + (nanoseconds(deadline) - wall_ns()));
}

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *deadline) {
  // On x64, dlsym may return the version for an older layout of conditions. arm64 has only one version.
  static __typeof__(pthread_cond_timedwait) *real;
  if (!real) real = dlvsym(RTLD_NEXT, "pthread_cond_timedwait", "GLIBC_2.3.2") ?: REAL(pthread_cond_timedwait);
  struct timespec until = real_deadline(deadline);
  return real(condition, mutex, &until);
}

int pthread_cond_clockwait(pthread_cond_t *condition, pthread_mutex_t *mutex, clockid_t clock,
                           const struct timespec *deadline) {
  struct timespec until = real_deadline(deadline);
  return REAL(pthread_cond_clockwait)(condition, mutex, clock, &until);
}

int sem_timedwait(sem_t *semaphore, const struct timespec *deadline) {
  struct timespec until = real_deadline(deadline);
  return REAL(sem_timedwait)(semaphore, &until);
}

static bool is_socket(int fd) {
  struct stat status;
  return fstat(fd, &status) == 0 && S_ISSOCK(status.st_mode);
}

// Standard input and output are sockets too, if Node has started the process.
static bool is_session(int fd) { return is_server && fd > STDERR_FILENO && is_socket(fd); }

static ssize_t after_receive(int fd, ssize_t count) {
  if (count <= 0 || !is_session(fd)) return count;
  shared->active_ns = request_ns = real_ns(CLOCK_MONOTONIC);
  owes_response = true;
  return count;
}

// Only the first write after a request counts: the number of reads and writes depends on timing.
static void before_send(int fd) {
  if (!owes_response || !is_session(fd)) return;
  owes_response = false;
  shared->responses++;
  shared->active_ns = real_ns(CLOCK_MONOTONIC);
}

ssize_t read(int fd, void *bytes, size_t size) { return after_receive(fd, REAL(read)(fd, bytes, size)); }

ssize_t recv(int fd, void *bytes, size_t size, int flags) {
  return after_receive(fd, REAL(recv)(fd, bytes, size, flags));
}

ssize_t write(int fd, const void *bytes, size_t size) {
  before_send(fd);
  return REAL(write)(fd, bytes, size);
}

ssize_t writev(int fd, const struct iovec *parts, int count) {
  before_send(fd);
  return REAL(writev)(fd, parts, count);
}

ssize_t send(int fd, const void *bytes, size_t size, int flags) {
  before_send(fd);
  return REAL(send)(fd, bytes, size, flags);
}
