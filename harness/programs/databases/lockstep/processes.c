/* Processes, signals and shared memory. Pids are simulated, and no real signal goes to another process. */
#include "lockstep.h"
#include <semaphore.h>
#include <stdarg.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/shm.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#define MAX_CHILDREN 1024

pid_t own_pid;
static pid_t parent_pid;
static struct child { pid_t real, pid; } children[MAX_CHILDREN];

/* With 0, finds a free entry. */
static struct child *child_with(pid_t pid) {
  for (struct child *child = children; child < children + MAX_CHILDREN; child++)
    if (child->pid == pid) return child;
  return NULL;
}

void begin_process(pid_t pid, pid_t real_parent) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (REAL(getppid)() != real_parent) _exit(1);
  parent_pid = own_pid ? own_pid : 1;
  own_pid = pid;
  alarm_at = INFINITY;
  memset(children, 0, sizeof children);
  forget_threads();
}

/* PostgreSQL's children would replace SIGKILL by a signal that they handle only in a turn. */
int prctl(int option, ...) {
  unsigned long a[4];
  va_list rest;
  va_start(rest, option);
  for (int index = 0; index < 4; index++) a[index] = va_arg(rest, unsigned long);
  va_end(rest);
  return REAL(prctl)(option, option == PR_SET_PDEATHSIG ? SIGKILL : a[0], a[1], a[2], a[3]);
}

pid_t getpid(void) { return own_pid ? own_pid : REAL(getpid)(); }
pid_t getppid(void) { return own_pid ? parent_pid : REAL(getppid)(); }

pid_t fork(void) {
  if (!takes_turns) return REAL(fork)();
  struct child *child = child_with(0);
  if (!child) return FAIL(EAGAIN);
  int task = request(SPAWN, 0, 0, NULL);
  pid_t pid = turn.results[1], self = REAL(getpid)();
  struct fifos fifos = open_fifos(task);
  pid_t real = REAL(fork)();
  if (real == 0) {
    close_inherited_fifos(fifos);
    begin_process(pid, self);
    begin_task(task, fifos);
    return 0;
  }
  close_fifos(fifos);
  if (real < 0) return -1;
  *child = (struct child){ real, pid };
  report(SPAWNED, task, false);
  return pid;
}

/* A child's FIFOs close a little before its sockets do, and before SIGCHLD is sent. */
void await_zombie(pid_t pid) {
  struct child *child = child_with(pid);
  if (child) waitid(P_PID, child->real, &(siginfo_t){ 0 }, WEXITED | WNOWAIT);
}

pid_t waitpid(pid_t pid, int *status, int options) {
  if (!takes_turns) return REAL(waitpid)(pid, status, options);
  if (pid > 0 && !child_with(pid)) return FAIL(ECHILD);
  pid_t wanted = pid > 0 ? child_with(pid)->real : -1, real;
  while ((real = REAL(waitpid)(wanted, status, options | WNOHANG)) == 0 && !(options & WNOHANG))
    yield(FOR_EVENT, INFINITY);
  for (struct child *child = children; real > 0 && child < children + MAX_CHILDREN; child++) {
    if (child->real != real) continue;
    pid = child->pid;
    *child = (struct child){ 0 };
    return pid;
  }
  return real;
}

/* PostgreSQL signals a child's process group, which is that child alone. */
int kill(pid_t pid, int signal) {
  if (!own_pid) return REAL(kill)(pid, signal);
  if (!takes_turns || signal < 0 || signal >= 32) return FAIL(EINVAL);
  if (abs(pid) == own_pid && !has_threads()) return raise(signal);
  if (signal == 0) return request(EXISTS, abs(pid), 0, NULL) ? 0 : FAIL(ESRCH);
  report(SIGNAL, abs(pid), signal);
  send_reports();
  return 0;
}

int sigwaitinfo(const sigset_t *signals, siginfo_t *info) {
  if (!takes_turns) return REAL(sigwaitinfo)(signals, info);
  for (int signal;;) {
    if ((signal = sigtimedwait(signals, info, &(struct timespec){ 0 })) > 0) {
      if (info) info->si_pid = info->si_uid = 0;
      return signal;
    }
    report(WATCH, SIGNALS, 0);
    yield(FOR_EVENT, INFINITY);
  }
}

int sigwait(const sigset_t *signals, int *signal) { return (*signal = sigwaitinfo(signals, NULL)) < 0 ? errno : 0; }

/* A semaphore is in shared memory, at the same address in every process. */
int sem_wait(sem_t *semaphore) {
  if (!takes_turns) return REAL(sem_wait)(semaphore);
  while (sem_trywait(semaphore) < 0) {
    report(WATCH, (uintptr_t)semaphore, 0);
    yield(FOR_LOCK, INFINITY);
  }
  return 0;
}

int sem_post(sem_t *semaphore) {
  if (takes_turns) report(WAKE, (uintptr_t)semaphore, 0), send_reports();
  return REAL(sem_post)(semaphore);
}

/* PostgreSQL makes one small System V segment, which would outlive a kill. Anonymous memory replaces it. */

static size_t segment_size;

int shmget(key_t key, size_t size, int flags) {
  if (!(flags & IPC_CREAT)) return FAIL(ENOENT);
  segment_size = size;
  return 1;
}

void *shmat(int id, const void *address, int flags) {
  return mmap(NULL, segment_size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
}

int shmdt(const void *address) { return munmap((void *)address, segment_size); }
int shmctl(int id, int command, struct shmid_ds *stats) { return command == IPC_RMID ? 0 : FAIL(EINVAL); }

#ifdef __aarch64__
/*
 * Here Redis tests the kernel for a bug with MADV_FREE, and exits because /proc is hidden. It skips the test if the
 * kernel lacks that advice, which is only a hint.
 */
int madvise(void *address, size_t length, int advice) {
  return own_pid && advice == MADV_FREE ? FAIL(EINVAL) : syscall(SYS_madvise, address, length, advice);
}
#endif

/* Another program would run outside of the simulation. */

int system(const char *command) { return FAIL(ENOSYS); }

FILE *popen(const char *command, const char *mode) {
  errno = ENOSYS;
  return NULL;
}
