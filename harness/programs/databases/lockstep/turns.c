/* How a task reports to the scheduler, and waits for its next turn. */
#include "lockstep.h"
#include <limits.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>

PER_THREAD struct turn turn;
PER_THREAD bool takes_turns;
struct progress *progress;
int folder_fd;

static PER_THREAD struct fifos own;
static PER_THREAD int task;
static pid_t real_pid, ended_thread;
/* The descriptors of the FIFOs of all threads of this process. */
static bool is_fifo[MAX_FDS];

/* Text follows its record, padded to whole records. A write of at most PIPE_BUF bytes is atomic. */
static struct { double kind, a, b, text_length; } records[PIPE_BUF / (4 * sizeof(double))];
static size_t count;
#define MAX_RECORDS (sizeof records / sizeof *records)
#define MAX_TEXT 2048

/* Open for both reading and writing, a FIFO neither blocks here nor ever reads as closed. */
static int open_fifo(const char *kind, int number) {
  char name[32];
  snprintf(name, sizeof name, "%s.%d", kind, number);
  mkfifoat(folder_fd, name, 0600);
  int fd = openat(folder_fd, name, O_RDWR | O_CLOEXEC);
  if (fd < 0 || fd >= MAX_FDS) perror("ironfleet: cannot open a FIFO"), _exit(1);
  is_fifo[fd] = true;
  return fd;
}

struct fifos open_fifos(int number) {
  return (struct fifos){ open_fifo("turns", number), open_fifo("records", number) };
}

static void close_fifo(int fd) {
  is_fifo[fd] = false;
  REAL(close)(fd);
}

void close_fifos(struct fifos fifos) {
  close_fifo(fifos.turns);
  close_fifo(fifos.records);
}

/* The scheduler detects a process's exit when its FIFOs are closed, so no child may keep them open. */
void close_inherited_fifos(struct fifos kept) {
  for (int fd = 0; fd < MAX_FDS; fd++)
    if (is_fifo[fd] && fd != kept.turns && fd != kept.records) close_fifo(fd);
  real_pid = REAL(getpid)();
}

void send_reports(void) {
  size_t length = count * sizeof *records;
  count = 0;
  while (length > 0 && REAL(write)(own.records, records, length) < 0)
    if (errno != EINTR) _exit(1);
}

static void append(enum record kind, double a, double b, const char *text) {
  size_t length = text ? strnlen(text, MAX_TEXT) : 0;
  size_t needed = 1 + (length + sizeof *records - 1) / sizeof *records;
  if (count + needed > MAX_RECORDS) send_reports();
  records[count] = (__typeof__(*records)){ kind, a, b, length };
  if (text) memcpy(&records[count + 1], text, length);
  count += needed;
}

/* The record is sent with the next request or wait. */
void report(enum record kind, double a, double b) { append(kind, a, b, NULL); }

/* The C library frees a thread's stack and heap after its last turn. That decides later addresses, so it must finish first. */
static void await_ended_thread(void) {
  while (ended_thread && REAL(syscall)(SYS_tgkill, real_pid, ended_thread, 0) == 0)
    REAL(nanosleep)(&(struct timespec){ 0, 20000 }, NULL);
  ended_thread = 0;
}

static void receive(void) {
  while (REAL(read)(own.turns, &turn, sizeof turn) != sizeof turn)
    if (errno != EINTR) _exit(1);
  progress->turns++;
  progress->task = task;
  progress->pid = real_pid;
  await_ended_thread();
}

static void exchange(enum record kind, double a, double b, const char *text) {
  append(kind, a, b, text);
  progress->pid = 0;
  send_reports();
  receive();
}

double request(enum record kind, double a, double b, const char *text) {
  exchange(kind, a, b, text);
  return turn.results[0];
}

/* Signals are blocked between turns, so that handlers run only in a turn. */
static sigset_t block_signals(void) {
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  return before;
}

/* Returns whether one of the turn's signals has interrupted the task. */
static bool deliver_signals(const sigset_t *mask) {
  uint32_t signals = turn.signals;
  bool is_interrupted = false;
  begin_turn();
  if (uptime() >= alarm_at) alarm_at = INFINITY, signals |= 1u << SIGALRM;
  if (turn.ended) await_zombie(turn.ended);
  for (int signal = 1; signal < 32; signal++) {
    if (!(signals >> signal & 1)) continue;
    raise(signal);
    is_interrupted |= !sigismember(mask, signal);
  }
  pthread_sigmask(SIG_SETMASK, mask, NULL);
  return is_interrupted;
}

/* Ends the turn. The next one may come early, so callers recheck their condition. */
bool yield(enum reason reason, double until) {
  int saved = errno;
  sigset_t mask = block_signals();
  exchange(WAIT, until < alarm_at ? until : alarm_at, reason, NULL);
  bool is_interrupted = deliver_signals(&mask);
  errno = saved;
  return is_interrupted;
}

/* Until its first turn a new task runs concurrently with its creator, and touches nothing that they share. */
void begin_task(int number, struct fifos fifos) {
  sigset_t mask = block_signals();
  task = number, own = fifos, takes_turns = true;
  receive();
  seed_random(turn.results[0]);
  deliver_signals(&mask);
}

/* The next task may run as soon as the last record is sent. The FIFOs stay open: see `pthread_create`. */
void end_task(void) {
  takes_turns = false;
  ended_thread = REAL(syscall)(SYS_gettid);
  progress->pid = 0;
  report(THREAD_END, 0, 0);
  send_reports();
}
