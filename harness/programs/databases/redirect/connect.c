// Connections are redirected to the private server, or are refused. Each is recorded in the report.
#include "redirect.h"
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <netdb.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

// The address that the server's names resolve to. It is multicast, so TCP cannot reach it without this library.
#define SERVER_ADDRESS "233.252.0.1"
// An unused argument of the system call, by which the filter recognizes this library.
#define PERMIT 0x1f1ee7db
// Set in the numbers of x32's system calls, which have the architecture of x64.
#define X32_BIT 0x40000000u

#if defined(__x86_64__)
#define OWN_ARCHITECTURE AUDIT_ARCH_X86_64
#elif defined(__aarch64__)
#define OWN_ARCHITECTURE AUDIT_ARCH_AARCH64
#else
#error "Only x64 and arm64 are supported."
#endif

// Where libc looks up accounts.
static const char *const ACCOUNT_SOCKETS[] = {"/run/systemd/userdb/", "/var/lib/sss/pipes/"};

// A statically linked program does not load this library, and nor does one whose parent cleared LD_PRELOAD. They
// inherit this filter, with which the kernel refuses their connections. It guards against mistakes, not attacks.
// A 32-bit program numbers its system calls differently, so it is killed at its first one.
__attribute__((constructor)) static void refuse_direct_connections(void) {
  struct sock_filter rules[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, arch)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, OWN_ARCHITECTURE, 1, 0),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_KILL_PROCESS),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
      BPF_STMT(BPF_ALU | BPF_AND | BPF_K, ~X32_BIT),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_connect, 0, 3),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args[3])),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, PERMIT, 1, 0),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EACCES),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
  };
  struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
  int saved = errno;
  bool is_inherited = syscall(SYS_connect, -1, NULL, 0, 0) < 0 && errno == EACCES;
  if (!is_inherited && prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) == 0)
    prctl(PR_SET_SECCOMP, (long)SECCOMP_MODE_FILTER, &filter, 0L, 0L);
  errno = saved;
}

static void report(const char *event, const char *target) {
  // A client that retries for ever must not fill the disk.
  static _Atomic int count;
  if (count++ >= 100) return;
  int file = open(config.report, O_WRONLY | O_APPEND | O_CLOEXEC);
  if (file < 0) return;
  dprintf(file, "%s %.255s\n", event, target);
  close(file);
}

static int refuse(const char *target) {
  report("refused", target);
  errno = ECONNREFUSED;
  return -1;
}

static int permit(int fd, const void *address, socklen_t length) {
  return syscall(SYS_connect, fd, address, length, PERMIT);
}

static bool starts_with(const char *text, const char *prefix) {
  return *prefix && strncmp(text, prefix, strlen(prefix)) == 0;
}

// Replaces the TCP socket with a Unix socket to the server.
static int redirect(int fd) {
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  memcpy(address.sun_path, config.socket, sizeof address.sun_path);
  int replacement = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (replacement < 0) return -1;
  bool is_done = permit(replacement, &address, sizeof address) == 0 &&
                 fcntl(replacement, F_SETFL, fcntl(fd, F_GETFL)) == 0 &&
                 dup3(replacement, fd, fcntl(fd, F_GETFD) & FD_CLOEXEC ? O_CLOEXEC : 0) == fd;
  int saved = errno;
  close(replacement);
  if (is_done) report("connected", config.name);
  errno = saved;
  return is_done ? 0 : -1;
}

static int connect_unix(int fd, const struct sockaddr_un *address, socklen_t length) {
  char path[sizeof address->sun_path + 1] = "";
  size_t size = length - offsetof(struct sockaddr_un, sun_path);
  memcpy(path, address->sun_path, size < sizeof path ? size : sizeof path - 1);
  if (*path && strcmp(path, config.socket) == 0) {
    report("connected", config.name);
    return permit(fd, address, length);
  }
  // Tools talk to their own child processes through sockets in TMPDIR.
  bool is_allowed = starts_with(path, config.temporary);
  for (size_t i = 0; i < sizeof ACCOUNT_SOCKETS / sizeof *ACCOUNT_SOCKETS; i++)
    is_allowed |= starts_with(path, ACCOUNT_SOCKETS[i]);
  return is_allowed ? permit(fd, address, length) : refuse(*path ? path : "an abstract socket");
}

static bool is_local(const char *host) {
  if (starts_with(host, "::ffff:")) host += strlen("::ffff:");
  return starts_with(host, "127.") || !strcmp(host, "::1") || !strcmp(host, "::") ||
         !strcmp(host, "0.0.0.0") || !strcmp(host, SERVER_ADDRESS);
}

static int connect_internet(int fd, const struct sockaddr *address) {
  const struct sockaddr_in *v4 = (const void *)address;
  const struct sockaddr_in6 *v6 = (const void *)address;
  bool is_v4 = address->sa_family == AF_INET;
  int port = ntohs(is_v4 ? v4->sin_port : v6->sin6_port);
  char host[INET6_ADDRSTRLEN], target[sizeof config.name + 10];
  inet_ntop(address->sa_family, is_v4 ? (const void *)&v4->sin_addr : &v6->sin6_addr, host, sizeof host);
  if (port == config.port && is_local(host)) return redirect(fd);
  const char *shown = strcmp(host, SERVER_ADDRESS) == 0 ? config.name : host;
  snprintf(target, sizeof target, is_v4 ? "%s:%d" : "[%s]:%d", shown, port);
  return refuse(target);
}

int connect(int fd, __CONST_SOCKADDR_ARG given, socklen_t length) {
  const struct sockaddr *address = given.__sockaddr__;
  int family = address && length > sizeof address->sa_family ? address->sa_family : AF_UNSPEC;
  if (family == AF_UNIX) return connect_unix(fd, (const void *)address, length);
  if (family == AF_INET || family == AF_INET6) return connect_internet(fd, address);
  return permit(fd, address, length);
}

// No name is looked up in DNS.
int getaddrinfo(const char *host, const char *service, const struct addrinfo *given, struct addrinfo **result) {
  struct addrinfo hints = given ? *given : (struct addrinfo){0};
  bool wants_numeric = hints.ai_flags & AI_NUMERICHOST;
  hints.ai_flags = (hints.ai_flags | AI_NUMERICHOST) & ~AI_ADDRCONFIG;
  if (host && !wants_numeric) {
    if (!strcasecmp(host, config.name) || !strcasecmp(host, config.host)) host = SERVER_ADDRESS;
    else if (!strcasecmp(host, "localhost")) host = hints.ai_family == AF_INET6 ? "::1" : "127.0.0.1";
  }
  int error = REAL(getaddrinfo)(host, service, &hints, result);
  if (error == EAI_NONAME && host && !wants_numeric) report("refused", host);
  return error;
}

static bool is_redirected(int fd) {
  struct sockaddr_un peer = {0};
  socklen_t length = sizeof peer;
  return syscall(SYS_getpeername, fd, &peer, &length) == 0 && peer.sun_family == AF_UNIX &&
         strncmp(peer.sun_path, config.socket, sizeof peer.sun_path) == 0;
}

// The client still believes that it has a TCP socket.
int setsockopt(int fd, int level, int name, const void *value, socklen_t length) {
  if (level != SOL_SOCKET && is_redirected(fd)) return 0;
  return REAL(setsockopt)(fd, level, name, value, length);
}

static int write_loopback(struct sockaddr *address, socklen_t *length) {
  struct sockaddr_in loopback = {AF_INET, htons(config.port), {htonl(INADDR_LOOPBACK)}, {0}};
  memcpy(address, &loopback, *length < sizeof loopback ? *length : sizeof loopback);
  *length = sizeof loopback;
  return 0;
}

int getpeername(int fd, __SOCKADDR_ARG address, socklen_t *length) {
  if (is_redirected(fd)) return write_loopback(address.__sockaddr__, length);
  return REAL(getpeername)(fd, address, length);
}

int getsockname(int fd, __SOCKADDR_ARG address, socklen_t *length) {
  if (is_redirected(fd)) return write_loopback(address.__sockaddr__, length);
  return REAL(getsockname)(fd, address, length);
}
