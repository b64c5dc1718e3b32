// Seeded random bytes. The processes of a stream share one counter, so no two of them receive the same bytes.
#include "redirect.h"
#include <fcntl.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>

// Servers read only a seed from a random device.
#define DEVICE_BYTES 4096
// See preparation/seedNode.ts. A step may read any amount of /dev/urandom, so it gets the real one.
#define NODE_DEVICE "/dev/ironfleet-seed"

static enum stream server_stream = MAIN_STREAM;
static bool has_accepted;

// The finalizer of SplitMix64.
static uint64_t mix(uint64_t value) {
  value = (value ^ value >> 30) * 0xbf58476d1ce4e5b9;
  value = (value ^ value >> 27) * 0x94d049bb133111eb;
  return value ^ value >> 31;
}

static void fill_from(enum stream stream, void *bytes, size_t size) {
  uint64_t seed = stream + 1;
  // Two databases must not hold the same UUIDs. A plain char is signed on x64, and unsigned on arm64.
  for (const char *letter = config.name; *letter; letter++) seed = mix(seed) + (signed char)*letter;
  uint64_t state = mix(mix(seed) + shared->draws[stream]++);
  for (size_t offset = 0; offset < size; offset += sizeof state) {
    uint64_t value = mix(state += 0x9e3779b97f4a7c15);
    memcpy((char *)bytes + offset, &value, size - offset < sizeof value ? size - offset : sizeof value);
  }
}

static void fill(void *bytes, size_t size) {
  fill_from(is_server ? server_stream : STEP_STREAM, bytes, size);
}

// PostgreSQL forks a session after each accept, and its background processes at any time.
int accept(int fd, __SOCKADDR_ARG address, socklen_t *length) {
  int accepted = REAL(accept)(fd, address, length);
  has_accepted = accepted >= 0;
  return accepted;
}

static void in_parent(void) { has_accepted = false; }
static void in_child(void) { server_stream = has_accepted ? SESSION_STREAM : BACKGROUND_STREAM; }

__attribute__((constructor)) static void watch_forks(void) { pthread_atfork(NULL, in_parent, in_child); }

int RAND_bytes(unsigned char *bytes, int size) {
  fill(bytes, size);
  return 1;
}

ssize_t getrandom(void *bytes, size_t size, unsigned flags) {
  (void)flags;
  fill(bytes, size);
  return size;
}

int getentropy(void *bytes, size_t size) {
  fill(bytes, size);
  return 0;
}

static bool is_device(const char *path) {
  if (!is_server) return !strcmp(path, NODE_DEVICE);
  return !strcmp(path, "/dev/urandom") || !strcmp(path, "/dev/random");
}

static int open_device(void) {
  char bytes[DEVICE_BYTES];
  fill_from(is_server ? server_stream : NODE_STREAM, bytes, sizeof bytes);
  int fd = memfd_create("random", MFD_CLOEXEC);
  if (fd < 0 || pwrite(fd, bytes, sizeof bytes, 0) == sizeof bytes) return fd;
  close(fd);
  return -1;
}

#define REPLACE_OPEN(name)                                                                         \
  int name(const char *path, int flags, ...) {                                                     \
    va_list rest;                                                                                  \
    va_start(rest, flags);                                                                         \
    bool has_mode = flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE;                           \
    mode_t mode = has_mode ? va_arg(rest, mode_t) : 0;                                             \
    va_end(rest);                                                                                  \
    return is_device(path) ? open_device() : REAL(name)(path, flags, mode);                        \
  }

#define REPLACE_FOPEN(name)                                                                        \
  FILE *name(const char *path, const char *mode) {                                                 \
    return is_device(path) ? fdopen(open_device(), mode) : REAL(name)(path, mode);                 \
  }

REPLACE_OPEN(open)
REPLACE_OPEN(open64)
REPLACE_FOPEN(fopen)
REPLACE_FOPEN(fopen64)
