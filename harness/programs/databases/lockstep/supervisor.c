/*
 * The process that the simulator starts never reaches the server's `main`. It forks a new server for each start, which
 * saves loading the binary, and kills that server on request. When the simulator exits, for whatever reason, the
 * supervisor kills the server and removes the folder.
 */
#include "lockstep.h"
#include <ftw.h>
#include <grp.h>
#include <limits.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>

enum { COMMANDS_FD = 3, REPLIES_FD = 4 };
/* Why the supervisor has killed a server. The same list is in world/database/serverHost.ts. */
enum cause { NO_CAUSE, COMPUTES, BLOCKS };

#define POLL_MS 250
#define MAX_COMPUTING_MS 10000
#define MAX_BLOCKED_MS 20000

static pid_t server;
static enum cause cause;

static void reply(int a, int b) {
  int values[] = { a, b };
  if (write(REPLIES_FD, values, sizeof values) < 0 && errno != EPIPE) _exit(1);
}

/* Each process dies with its parent, and the supervisor inherits the orphans. Returns the server's exit status. */
static int stop_server(void) {
  int status, result = 0;
  if (server) kill(server, SIGKILL);
  for (pid_t pid; (pid = wait(&status)) > 0 || errno == EINTR;)
    if (pid == server) result = status;
  progress->pid = 0;
  server = 0;
  progress->latest_reading = progress->latest_wall = 0;
  return result;
}

static double processor_ms(pid_t pid) {
  clockid_t clock;
  struct timespec time;
  if (clock_getcpuclockid(pid, &clock) || clock_gettime(clock, &time)) return 0;
  return time.tv_sec * 1e3 + time.tv_nsec / 1e6;
}

/* The simulator's thread is blocked in a read while a task runs. A heartbeat lets it notice that it should stop. */
static void send_heartbeat(int task) {
  char name[32];
  double record[4] = { HEARTBEAT };
  snprintf(name, sizeof name, "records.%d", task);
  int fd = openat(folder_fd, name, O_WRONLY | O_NONBLOCK);
  if (fd >= 0 && write(fd, record, sizeof record) < 0) perror("ironfleet: heartbeat");
  if (fd >= 0) close(fd);
}

/* Kills a server whose turn does not end. */
static void watch_turn(void) {
  static unsigned turns, blocked_ms;
  static double first_ms, latest_ms;
  pid_t pid = progress->pid;
  if (!server || !pid) return;
  double used_ms = processor_ms(pid);
  if (turns != progress->turns) turns = progress->turns, first_ms = used_ms, blocked_ms = 0;
  blocked_ms = used_ms == latest_ms ? blocked_ms + POLL_MS : 0;
  latest_ms = used_ms;
  if (used_ms - first_ms > MAX_COMPUTING_MS) cause = COMPUTES;
  if (blocked_ms > MAX_BLOCKED_MS) cause = BLOCKS;
  if (cause) kill(server, SIGKILL);
  else send_heartbeat(progress->task);
}

static int remove_entry(const char *path, const struct stat *stats, int type, struct FTW *walk) {
  remove(path);
  return 0;
}

/* A command is the pid of a server to start, or 0 to stop the server. Returns only in a new server. */
static void supervise(const char *folder) {
  pid_t self = getpid(), pid;
  reply(self, 0);
  for (;;) {
    if (poll(&(struct pollfd){ COMMANDS_FD, POLLIN }, 1, POLL_MS) <= 0) {
      watch_turn();
      continue;
    }
    if (read(COMMANDS_FD, &pid, sizeof pid) != sizeof pid) break;
    if (pid == 0) {
      int status = stop_server();
      reply(status, cause);
      continue;
    }
    struct fifos fifos = open_fifos(0);
    cause = NO_CAUSE;
    server = fork();
    if (server == 0) {
      close(COMMANDS_FD), close(REPLIES_FD);
      signal(SIGPIPE, SIG_DFL);
      close_inherited_fifos(fifos);
      begin_process(pid, self);
      trap_cycle_counter();
      begin_task(0, fifos);
      return;
    }
    int error = server < 0 ? errno : 0;
    if (error) server = 0;
    close_fifos(fifos);
    reply(error, 0);
  }
  stop_server();
  nftw(folder, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
  _exit(0);
}

/* MariaDB seeds each session from an address. A container may refuse this call: see `pin_addresses`. */
static void disable_address_randomisation(char **argv, char **envp) {
  int flags = personality(0xffffffff);
  if (flags < 0 || flags & ADDR_NO_RANDOMIZE) return;
  personality(flags | ADDR_NO_RANDOMIZE);
  if (personality(0xffffffff) == (flags | ADDR_NO_RANDOMIZE)) execve(argv[0], argv, envp);
}

/*
 * Makes the addresses of later allocations the same in every run, also under address randomisation. The kernel chooses
 * the highest free range, so all ranges above a fixed address are reserved. `malloc` uses it once the heap cannot grow.
 */
static void pin_addresses(void) {
  /* The stack is at the end of the address space, which has 47 bits on x64, and 39 to 48 on arm64. */
  const int address_bits = 64 - __builtin_clzl((uintptr_t)__builtin_frame_address(0));
  const size_t space_bytes = (size_t)1 << address_bits, page_bytes = getpagesize();
  /* Above the executable and its heap, and below the libraries, wherever randomisation puts them. */
  char *const top = (char *)(space_bytes / 16 * 13);
  const int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE;
  for (size_t size = space_bytes / 4; size >= page_bytes;) {
    char *start = mmap(NULL, size, PROT_NONE, flags, -1, 0);
    if (start != MAP_FAILED && start >= top) continue;
    if (start != MAP_FAILED) munmap(start, size);
    size /= 2;
  }
  uintptr_t heap_end = ((uintptr_t)sbrk(0) + page_bytes - 1) / page_bytes * page_bytes;
  mmap((void *)heap_end, page_bytes, PROT_NONE, flags | MAP_FIXED_NOREPLACE, -1, 0);
  /* Exhausts the rest of the heap. Other allocators have already mapped their first memory. */
  while ((uintptr_t)malloc(page_bytes) - 1 < heap_end) continue;
}

static void set_limits(void) {
  struct rlimit files;
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max = files.rlim_max < MAX_FDS ? files.rlim_max : MAX_FDS;
  setrlimit(RLIMIT_NOFILE, &files);
  setrlimit(RLIMIT_CORE, &(struct rlimit){ 0, 0 });
}

/* IRONFLEET_ACCOUNT is `uid gid`, or `-1 -1` to stay the same user. The working folder is the data folder. */
__attribute__((constructor)) static void begin(int argc, char **argv, char **envp) {
  static char folder[PATH_MAX];
  const char *account = getenv("IRONFLEET_ACCOUNT");
  int uid, gid;
  if (!account || sscanf(account, "%d %d", &uid, &gid) != 2) return;
  disable_address_randomisation(argv, envp);
  unsetenv("IRONFLEET_ACCOUNT"), unsetenv("LD_PRELOAD");
  if (patch_counter_reads() < 0) perror("ironfleet: cannot simulate the server's cycle counter"), _exit(1);
  pin_addresses();
  set_limits();
  progress = mmap(NULL, sizeof *progress, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  bool has_failed = progress == MAP_FAILED || !realpath("..", folder)
    || (folder_fd = open(folder, O_DIRECTORY | O_CLOEXEC)) < 0
    || (uid >= 0 && (setgroups(0, NULL) || setgid(gid) || setuid(uid)))
    || prctl(PR_SET_DUMPABLE, 1) || prctl(PR_SET_CHILD_SUBREAPER, 1);
  if (has_failed) perror("ironfleet: cannot supervise the server"), _exit(1);
  signal(SIGPIPE, SIG_IGN);
  supervise(folder);
}
