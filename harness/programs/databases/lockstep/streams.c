/* Reading, writing and polling sockets and pipes. The scheduler learns of each change, and wakes the tasks that watch. */
#include "lockstep.h"
#include <limits.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/select.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/uio.h>

double channels[MAX_FDS];
/* An exclusive upper bound on the descriptors that have had a channel. */
static int fd_limit;

double channel_of(int fd) { return takes_turns && fd >= 0 && fd < MAX_FDS ? channels[fd] : 0; }

void set_channel(int fd, double channel) {
  if (!takes_turns || fd < 0 || fd >= MAX_FDS) return;
  channels[fd] = channel;
  if (fd >= fd_limit) fd_limit = fd + 1;
}

static void watch(int fd) {
  if (channel_of(fd)) report(WATCH, channels[fd], 0);
}

int poll(struct pollfd *fds, nfds_t count, int ms) {
  if (!takes_turns) return REAL(poll)(fds, count, ms);
  return POLLING(ms * 1e3, REAL(poll)(fds, count, 0), for (nfds_t index = 0; index < count; index++) watch(fds[index].fd));
}

int __poll_chk(struct pollfd *fds, nfds_t count, int ms, size_t size) { return poll(fds, count, ms); }

/* Watching more than the set holds costs only a turn in which nothing happens. */
static void watch_below(int limit) {
  for (int fd = 0; fd < limit && fd < fd_limit; fd++) watch(fd);
}

int epoll_wait(int fd, struct epoll_event *events, int max, int ms) {
  if (!takes_turns) return REAL(epoll_wait)(fd, events, max, ms);
  return POLLING(ms * 1e3, REAL(epoll_wait)(fd, events, max, 0), watch_below(MAX_FDS));
}

static int probe_sets(int limit, fd_set *sets[3], const fd_set wanted[3]) {
  for (int index = 0; index < 3; index++)
    if (sets[index]) *sets[index] = wanted[index];
  return REAL(select)(limit, sets[0], sets[1], sets[2], &(struct timeval){ 0 });
}

int select(int limit, fd_set *reads, fd_set *writes, fd_set *errors, struct timeval *timeout) {
  if (!takes_turns) return REAL(select)(limit, reads, writes, errors, timeout);
  fd_set *sets[] = { reads, writes, errors }, wanted[3];
  for (int index = 0; index < 3; index++)
    if (sets[index]) wanted[index] = *sets[index];
  double us = timeout ? timeout->tv_sec * 1e6 + timeout->tv_usec : -1;
  return POLLING(us, probe_sets(limit, sets, wanted), watch_below(limit));
}

static bool blocks(int fd) { return channel_of(fd) && !(fcntl(fd, F_GETFL) & O_NONBLOCK); }

/* Waits in turns until a call on a blocking descriptor would not block. */
void await_ready(int fd, short events) {
  while (blocks(fd) && poll(&(struct pollfd){ fd, events }, 1, -1) < 0 && errno == EINTR) continue;
}

/* A writer may wait for the space that a read frees. */
static ssize_t after_read(int fd, ssize_t count) {
  if (count > 0 && channel_of(fd) < 0) report(WAKE_PIPE, channels[fd], 0);
  return count;
}

static ssize_t after_write(int fd, ssize_t count) {
  if (count > 0 && channel_of(fd)) report(channels[fd] < 0 ? WAKE_PIPE : OUTPUT, channels[fd], count);
  return count;
}

ssize_t read(int fd, void *bytes, size_t count) {
  await_ready(fd, POLLIN);
  return after_read(fd, REAL(read)(fd, bytes, count));
}

ssize_t __read_chk(int fd, void *bytes, size_t count, size_t size) { return read(fd, bytes, count); }

ssize_t recv(int fd, void *bytes, size_t count, int flags) {
  if (!(flags & MSG_DONTWAIT)) await_ready(fd, POLLIN);
  return after_read(fd, REAL(recv)(fd, bytes, count, flags));
}

/* A descriptor that is ready accepts PIPE_BUF bytes without blocking. */
static ssize_t write_in_turns(int fd, const char *bytes, size_t count) {
  size_t done = 0;
  while (done < count) {
    await_ready(fd, POLLOUT);
    ssize_t written = after_write(fd, REAL(write)(fd, bytes + done, count - done < PIPE_BUF ? count - done : PIPE_BUF));
    if (written < 0) return done ? (ssize_t)done : -1;
    done += written;
  }
  return done;
}

ssize_t write(int fd, const void *bytes, size_t count) {
  if (blocks(fd)) return write_in_turns(fd, bytes, count);
  if (!channel_of(fd) && !may_write(fd, -1, count)) return -1;
  return after_write(fd, REAL(write)(fd, bytes, count));
}

ssize_t writev(int fd, const struct iovec *parts, int count) {
  if (!takes_turns || (channel_of(fd) && !blocks(fd))) return after_write(fd, REAL(writev)(fd, parts, count));
  ssize_t done = 0;
  for (const struct iovec *part = parts; part < parts + count; part++) {
    ssize_t written = write(fd, part->iov_base, part->iov_len);
    if (written < 0) return done ? done : -1;
    done += written;
    if ((size_t)written < part->iov_len) break;
  }
  return done;
}

ssize_t send(int fd, const void *bytes, size_t count, int flags) {
  if (!(flags & MSG_DONTWAIT) && blocks(fd)) return write_in_turns(fd, bytes, count);
  return after_write(fd, REAL(send)(fd, bytes, count, flags));
}

static void after_close(int fd) {
  if (channel_of(fd)) report(channels[fd] < 0 ? WAKE_PIPE : CLOSE, channels[fd], 0);
}

int close(int fd) {
  after_close(fd);
  set_channel(fd, 0);
  forget_socket(fd);
  return REAL(close)(fd);
}

/* MariaDB uses this to close a session from another thread. */
int shutdown(int fd, int how) {
  after_close(fd);
  if (channel_of(fd)) report(WAKE, channels[fd], 0);
  return REAL(shutdown)(fd, how);
}

/* Both ends of a pipe have the same inode, in every process. */
static int as_pipe(int fd) {
  struct stat stats;
  if (fd >= 0 && fstat(fd, &stats) == 0) set_channel(fd, -1.0 - stats.st_ino);
  return fd;
}

int pipe2(int ends[2], int flags) {
  if (REAL(pipe2)(ends, flags) < 0) return -1;
  as_pipe(ends[0]), as_pipe(ends[1]);
  return 0;
}

int pipe(int ends[2]) { return pipe2(ends, 0); }
int eventfd(unsigned value, int flags) { return as_pipe(REAL(eventfd)(value, flags)); }
