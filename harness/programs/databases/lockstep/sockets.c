/*
 * The server believes that it uses TCP. Each of its sockets is a Unix domain socket in its private folder, whose other
 * end the simulator holds. So it opens no real port, and reaches nothing outside of the world.
 */
#include "lockstep.h"
#include <arpa/inet.h>
#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>

static struct tcp { bool is_open; struct sockaddr_in local, peer; } sockets[MAX_FDS];

static struct tcp *tcp_of(int fd) {
  return takes_turns && fd >= 0 && fd < MAX_FDS && sockets[fd].is_open ? &sockets[fd] : NULL;
}

void forget_socket(int fd) {
  if (tcp_of(fd)) sockets[fd].is_open = false;
}

static struct sockaddr_in address_of(double ip, double port) {
  return (struct sockaddr_in){ AF_INET, htons(port), { htonl(ip) } };
}

static int copy_address(const struct sockaddr_in *address, struct sockaddr *into, socklen_t *length) {
  if (!into) return 0;
  memcpy(into, address, *length < sizeof *address ? *length : sizeof *address);
  *length = sizeof *address;
  return 0;
}

/* The folder's own path may be too long for an address. */
static int bind_in_folder(int fd, const char *name) {
  struct sockaddr_un address = { AF_UNIX };
  snprintf(address.sun_path, sizeof address.sun_path, "/proc/self/fd/%d/%s", folder_fd, name);
  unlinkat(folder_fd, name, 0);
  return REAL(bind)(fd, (struct sockaddr *)&address, sizeof address);
}

int socket(int domain, int type, int protocol) {
  if (!own_pid || domain == AF_UNIX) return REAL(socket)(domain, type, protocol);
  if (domain != AF_INET || (type & ~(SOCK_NONBLOCK | SOCK_CLOEXEC)) != SOCK_STREAM) return FAIL(EAFNOSUPPORT);
  int fd = REAL(socket)(AF_UNIX, type, 0);
  if (fd >= 0) sockets[fd] = (struct tcp){ true, { AF_INET }, { AF_INET } };
  return fd;
}

int bind(int fd, __CONST_SOCKADDR_ARG address, socklen_t length) {
  if (!tcp_of(fd)) return REAL(bind)(fd, address, length);
  sockets[fd].local = *address.__sockaddr_in__;
  return 0;
}

/* A server has one port. */
int listen(int fd, int backlog) {
  if (!tcp_of(fd)) return REAL(listen)(fd, backlog);
  set_channel(fd, LISTENER);
  return bind_in_folder(fd, "listener") < 0 ? -1 : REAL(listen)(fd, SOMAXCONN);
}

int accept4(int fd, __SOCKADDR_ARG peer, socklen_t *length, int flags) {
  if (!tcp_of(fd)) return REAL(accept4)(fd, peer, length, flags);
  await_ready(fd, POLLIN);
  int accepted = REAL(accept4)(fd, (struct sockaddr *)NULL, NULL, flags);
  if (accepted < 0) return -1;
  set_channel(accepted, request(ACCEPT, 0, 0, NULL));
  sockets[accepted] = (struct tcp){ true, sockets[fd].local, address_of(turn.results[1], turn.results[2]) };
  copy_address(&sockets[accepted].peer, peer.__sockaddr__, length);
  return accepted;
}

int accept(int fd, __SOCKADDR_ARG peer, socklen_t *length) { return accept4(fd, peer, length, 0); }

/* Succeeds immediately, as with a proxy: the simulator connects to us, and closes that socket if the peer refuses. */
int connect(int fd, __CONST_SOCKADDR_ARG to, socklen_t length) {
  if (!own_pid) return REAL(connect)(fd, to, length);
  struct tcp *tcp = tcp_of(fd);
  if (!tcp) return FAIL(ECONNREFUSED);
  tcp->peer = *to.__sockaddr_in__;
  int listener = REAL(socket)(AF_UNIX, SOCK_STREAM, 0), accepted = -1;
  if (listener >= 0 && bind_in_folder(listener, "outgoing") == 0 && REAL(listen)(listener, 1) == 0) {
    set_channel(fd, request(CONNECT, ntohl(tcp->peer.sin_addr.s_addr), ntohs(tcp->peer.sin_port), NULL));
    accepted = REAL(accept4)(listener, (struct sockaddr *)NULL, NULL, 0);
  }
  REAL(close)(listener);
  if (accepted < 0) return FAIL(ECONNREFUSED);
  fcntl(accepted, F_SETFL, fcntl(fd, F_GETFL));
  dup2(accepted, fd);
  return REAL(close)(accepted);
}

int getsockname(int fd, __SOCKADDR_ARG into, socklen_t *length) {
  return tcp_of(fd) ? copy_address(&sockets[fd].local, into.__sockaddr__, length) : REAL(getsockname)(fd, into, length);
}

int getpeername(int fd, __SOCKADDR_ARG into, socklen_t *length) {
  return tcp_of(fd) ? copy_address(&sockets[fd].peer, into.__sockaddr__, length) : REAL(getpeername)(fd, into, length);
}

/* Options of TCP and IP are accepted, and read as 0. */

int setsockopt(int fd, int level, int name, const void *value, socklen_t length) {
  return tcp_of(fd) && level != SOL_SOCKET ? 0 : REAL(setsockopt)(fd, level, name, value, length);
}

int getsockopt(int fd, int level, int name, void *value, socklen_t *length) {
  if (!tcp_of(fd) || level == SOL_SOCKET) return REAL(getsockopt)(fd, level, name, value, length);
  memset(value, 0, *length);
  return 0;
}

/* Only the names of the world's machines resolve. */
int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints, struct addrinfo **result) {
  if (!takes_turns) return REAL(getaddrinfo)(name, service, hints, result);
  struct addrinfo numeric = hints ? *hints : (struct addrinfo){ 0 };
  char text[INET_ADDRSTRLEN];
  struct in_addr ip;
  if (name && !(numeric.ai_flags & AI_NUMERICHOST) && inet_pton(AF_INET, name, &ip) != 1) {
    if (!(ip.s_addr = htonl(request(RESOLVE, 0, 0, name)))) return EAI_NONAME;
    name = inet_ntop(AF_INET, &ip, text, sizeof text);
  }
  numeric.ai_flags = (numeric.ai_flags | AI_NUMERICHOST) & ~AI_ADDRCONFIG;
  return REAL(getaddrinfo)(name, service, &numeric, result);
}

int getnameinfo(const struct sockaddr *address, socklen_t length, char *host, socklen_t host_size, char *service,
                socklen_t service_size, int flags) {
  return REAL(getnameinfo)(address, length, host, host_size, service, service_size, flags | NI_NUMERICHOST);
}

int gethostname(char *name, size_t size) { return snprintf(name, size, "database") < 0 ? -1 : 0; }
