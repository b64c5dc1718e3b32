/*
 * Files are real, and are never really flushed. A flush takes simulated time, in which other tasks run: without that,
 * single statements would never overlap. In a behaviour with disk faults, the scheduler sees each write first.
 */
#include "lockstep.h"
#include <limits.h>
#include <stdarg.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>

/* Returns NULL unless it is a regular file whose writes are to be reported. */
static const char *reported_path(int fd, struct stat *stats) {
  static char path[PATH_MAX];
  char link[32];
  if (!takes_turns || !turn.reports_writes || fd <= STDERR_FILENO) return NULL;
  if (fstat(fd, stats) < 0 || !S_ISREG(stats->st_mode) || stats->st_nlink == 0) return NULL;
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  ssize_t length = readlink(link, path, sizeof path - 1);
  if (length < 0) return NULL;
  path[length] = 0;
  return path;
}

/* A negative offset means the file's current position. Sets errno if the disk is full. */
bool may_write(int fd, off64_t offset, size_t length) {
  struct stat stats;
  const char *path = reported_path(fd, &stats);
  if (!path) return true;
  if (offset < 0) offset = fcntl(fd, F_GETFL) & O_APPEND ? stats.st_size : lseek(fd, 0, SEEK_CUR);
  if (request(WRITE, offset, offset + length, path)) return true;
  errno = ENOSPC;
  return false;
}

ssize_t pwrite64(int fd, const void *bytes, size_t count, off64_t offset) {
  return may_write(fd, offset, count) ? REAL(pwrite64)(fd, bytes, count, offset) : -1;
}
ALIAS(pwrite, pwrite64);

ssize_t pwritev64(int fd, const struct iovec *parts, int count, off64_t offset) {
  size_t length = 0;
  for (int index = 0; index < count; index++) length += parts[index].iov_len;
  return may_write(fd, offset, length) ? REAL(pwritev64)(fd, parts, count, offset) : -1;
}
ALIAS(pwritev, pwritev64);

int ftruncate64(int fd, off64_t size) {
  struct stat stats;
  const char *path = reported_path(fd, &stats);
  if (path) request(TRUNCATE, size, 0, path);
  return REAL(ftruncate64)(fd, size);
}
ALIAS(ftruncate, ftruncate64);

/* The file only grows, and is sparse: real blocks would make a start slower. Holes are not punched. */
int fallocate64(int fd, int mode, off64_t offset, off64_t length) {
  struct stat stats;
  if (mode != 0) return FAIL(EOPNOTSUPP);
  if (fstat(fd, &stats) < 0) return -1;
  if (offset + length <= stats.st_size) return 0;
  return may_write(fd, stats.st_size, offset + length - stats.st_size) ? REAL(ftruncate64)(fd, offset + length) : -1;
}
ALIAS(fallocate, fallocate64);

int posix_fallocate64(int fd, off64_t offset, off64_t length) { return fallocate64(fd, 0, offset, length) ? errno : 0; }
ALIAS(posix_fallocate, posix_fallocate64);

static int flush(bool is_whole_disk, const char *path) {
  if (!takes_turns) return 0;
  double duration = request(FLUSH, is_whole_disk, 0, path), until = uptime() + duration;
  while (uptime() < until) yield(FOR_FLUSH, until);
  report(FLUSHED, 0, 0);
  /* The process may end before it waits again. */
  if (turn.reports_writes) send_reports();
  return 0;
}

int fsync(int fd) { return flush(false, reported_path(fd, &(struct stat){ 0 })); }
int fdatasync(int fd) { return fsync(fd); }
int syncfs(int fd) { return flush(true, NULL); }
int sync_file_range(int fd, off64_t offset, off64_t length, unsigned flags) { return 0; }

/* MariaDB shows the times of its files as those of its tables. All are the start of the world, 2030-01-01. */
static int stat_at(int fd, const char *path, void *into, int flags) {
  struct stat *stats = into;
  if (REAL(syscall)(SYS_newfstatat, fd, path, stats, flags) < 0) return -1;
  if (own_pid) stats->st_atim = stats->st_mtim = stats->st_ctim = (struct timespec){ 1893456000 };
  return 0;
}

int stat64(const char *path, struct stat64 *stats) { return stat_at(AT_FDCWD, path, stats, 0); }
int stat(const char *path, struct stat *stats) { return stat_at(AT_FDCWD, path, stats, 0); }
int lstat64(const char *path, struct stat64 *stats) { return stat_at(AT_FDCWD, path, stats, AT_SYMLINK_NOFOLLOW); }
int fstat64(int fd, struct stat64 *stats) { return fd < 0 ? FAIL(EBADF) : stat_at(fd, "", stats, AT_EMPTY_PATH); }

static bool starts_with(const char *text, const char *prefix) { return strncmp(text, prefix, strlen(prefix)) == 0; }

static bool is_random_device(const char *path) { return !strcmp(path, "/dev/urandom") || !strcmp(path, "/dev/random"); }

/* These paths would expose the real machine and the server's own memory. */
static bool is_hidden(const char *path) { return starts_with(path, "/proc/") || starts_with(path, "/sys/"); }

/* A pipe with enough bytes for a seed, and for the buffer that stdio fills. */
static int open_random_device(void) {
  unsigned char bytes[PIPE_BUF];
  int ends[2];
  fill_random(bytes, sizeof bytes);
  if (REAL(pipe2)(ends, O_CLOEXEC) < 0) return -1;
  ssize_t written = REAL(write)(ends[1], bytes, sizeof bytes);
  REAL(close)(ends[1]);
  return written < 0 ? REAL(close)(ends[0]), -1 : ends[0];
}

int open64(const char *path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  mode_t mode = va_arg(rest, mode_t);
  va_end(rest);
  if (!own_pid) return openat(AT_FDCWD, path, flags, mode);
  if (is_hidden(path)) return FAIL(ENOENT);
  return is_random_device(path) ? open_random_device() : openat(AT_FDCWD, path, flags & ~O_DIRECT, mode);
}
ALIAS(open, open64);

FILE *fopen64(const char *path, const char *mode) {
  if (!own_pid || (!is_hidden(path) && !is_random_device(path))) return REAL(fopen64)(path, mode);
  int fd = open64(path, O_RDONLY);
  return fd < 0 ? NULL : fdopen(fd, mode);
}
ALIAS(fopen, fopen64);
