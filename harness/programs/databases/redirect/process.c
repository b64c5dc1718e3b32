// Process startup and exit.
#include "redirect.h"
#include <fcntl.h>
#include <pthread.h>
#include <pwd.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

// Above every real process id.
#define BOOTSTRAP_PID 0x7ffff000

static struct shared unshared;
struct shared *shared = &unshared;
bool is_server;
struct config config;
static bool is_bootstrap;
static pid_t forking_pid;

static const char *variable(const char *name) { return getenv(name) ?: ""; }

#define COPY(field, name) snprintf(config.field, sizeof config.field, "%s", variable(name))

// PostgreSQL's children leave their process group, so a kill of the group does not reach them.
static void die_with_parent(void) { prctl(PR_SET_PDEATHSIG, SIGKILL); }
static void before_fork(void) { forking_pid = syscall(SYS_getpid); }
static void after_fork(void) {
  die_with_parent();
  if (getppid() != forking_pid) _exit(1);
}

__attribute__((constructor(101))) static void start(int argc, char **argv) {
  COPY(name, "IRONFLEET_REDIRECT_NAME");
  COPY(host, "IRONFLEET_REDIRECT_HOST");
  COPY(socket, "IRONFLEET_REDIRECT_SOCKET");
  COPY(temporary, "IRONFLEET_REDIRECT_TEMPORARY");
  COPY(report, "IRONFLEET_REDIRECT_REPORT");
  config.port = atoi(variable("IRONFLEET_REDIRECT_PORT"));
  int file = open(variable("IRONFLEET_REDIRECT_SHARED"), O_RDWR | O_CLOEXEC);
  if (file >= 0) {
    void *mapped = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (mapped != MAP_FAILED) shared = mapped;
    close(file);
  }
  is_server = *variable("IRONFLEET_REDIRECT_SERVER");
  if (!is_server) return;
  is_bootstrap = argc > 1 && strcmp(argv[1], "--boot") == 0;
  die_with_parent();
  pthread_atfork(before_fork, NULL, after_fork);
}

// PostgreSQL chooses a signal that a busy session ignores.
int prctl(int option, ...) {
  va_list rest;
  va_start(rest, option);
  unsigned long args[4];
  for (int i = 0; i < 4; i++) args[i] = va_arg(rest, unsigned long);
  va_end(rest);
  if (is_server && option == PR_SET_PDEATHSIG) args[0] = SIGKILL;
  return syscall(SYS_prctl, option, args[0], args[1], args[2], args[3]);
}

// initdb makes the system identifier, which replicas receive, from the clock and this number.
pid_t getpid(void) { return is_bootstrap ? BOOTSTRAP_PID : syscall(SYS_getpid); }

// initdb needs a name for its account, and in a container an account may have none.
struct passwd *getpwuid(uid_t uid) {
  static struct passwd unnamed = {.pw_name = "ironfleet", .pw_passwd = "", .pw_dir = "/", .pw_shell = ""};
  return REAL(getpwuid)(uid) ?: is_server ? &unnamed : NULL;
}
