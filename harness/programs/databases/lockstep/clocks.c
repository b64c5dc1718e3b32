/* Clocks, alarms and sleeps. Computing takes no time. */
#include "lockstep.h"
#include <sys/resource.h>
#include <sys/time.h>
#include <sys/times.h>
#include <time.h>

/* The machine was booted this long before the server's start. Servers treat a monotonic time of 0 as "never". */
#define BOOTED_US 1e9
/* After this many clock reads in one turn, each read adds a microsecond, so that busy-wait loops end. */
#define FREE_READINGS 2000

double alarm_at = INFINITY;
static PER_THREAD unsigned readings;
/* The clock of such a task then stands still until the world has caught up. */
static PER_THREAD double ahead_until;

double uptime(void) { return ahead_until > turn.uptime ? ahead_until : turn.uptime; }

void begin_turn(void) { readings = 0; }

/* Schemas rely on it that two calls of clock_timestamp() differ, also in different sessions. */
static double after_latest_reading(double wall) {
  bool is_set_back = turn.wall < progress->latest_wall;
  if (!is_set_back && wall <= progress->latest_reading) wall = progress->latest_reading + 1;
  progress->latest_wall = turn.wall;
  return progress->latest_reading = wall;
}

static int64_t read_clock(bool is_wall) {
  if (++readings > FREE_READINGS) ahead_until = uptime() + 1;
  if (!is_wall) return BOOTED_US + uptime();
  double wall = turn.wall + uptime() - turn.uptime;
  return turn.has_ticking_clock ? after_latest_reading(wall) : wall;
}

int clock_gettime(clockid_t clock, struct timespec *time) {
  if (!own_pid) return REAL(clock_gettime)(clock, time);
  int64_t us = read_clock(clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_TAI);
  *time = (struct timespec){ us / 1000000, us % 1000000 * 1000 };
  return 0;
}

int gettimeofday(struct timeval *time, void *zone) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  *time = (struct timeval){ now.tv_sec, now.tv_nsec / 1000 };
  if (zone) memset(zone, 0, sizeof(struct timezone));
  return 0;
}

time_t time(time_t *result) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  return result ? *result = now.tv_sec : now.tv_sec;
}

clock_t clock(void) { return 0; }

clock_t times(struct tms *used) {
  if (used) memset(used, 0, sizeof *used);
  return read_clock(false) / 10000;
}

int getrusage(__rusage_who_t who, struct rusage *usage) {
  memset(usage, 0, sizeof *usage);
  return 0;
}

/* No server uses an interval, or the remaining time. */
int setitimer(__itimer_which_t which, const struct itimerval *timer, struct itimerval *before) {
  double us = timer->it_value.tv_sec * 1e6 + timer->it_value.tv_usec;
  if (which == ITIMER_REAL) alarm_at = us ? uptime() + us : INFINITY;
  if (before) memset(before, 0, sizeof *before);
  return 0;
}

unsigned alarm(unsigned seconds) {
  return setitimer(ITIMER_REAL, &(struct itimerval){ .it_value = { seconds } }, NULL);
}

int nanosleep(const struct timespec *time, struct timespec *left) {
  if (!takes_turns) return REAL(nanosleep)(time, left);
  double us = time->tv_sec * 1e6 + (time->tv_nsec + 999) / 1000, until = uptime() + us;
  if (POLLING(us, 0, ) == 0) return 0;
  int64_t rest = until > uptime() ? until - uptime() : 0;
  if (left) *left = (struct timespec){ rest / 1000000, rest % 1000000 * 1000 };
  return -1;
}

int usleep(useconds_t us) { return nanosleep(&(struct timespec){ us / 1000000, us % 1000000 * 1000 }, NULL); }

unsigned sleep(unsigned seconds) {
  struct timespec time = { seconds };
  return nanosleep(&time, &time) ? time.tv_sec : 0;
}

/* Time must pass, or a task that yields in a loop would starve the one that it waits for. */
int sched_yield(void) { return takes_turns ? usleep(10), 0 : 0; }

/* The processor's cycle counter, which counts nanoseconds. No two readings of a task are equal. */
uint64_t read_cycles(void) {
  static PER_THREAD unsigned calls;
  return read_clock(false) * 1000 + ++calls;
}
