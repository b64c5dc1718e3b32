// PostgreSQL's shared memory would outlive a kill. Here it ends with its processes, or with the temporary folder.
#include "redirect.h"
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <unistd.h>

// A server has one System V segment, which its children inherit.
static size_t segment_size;

int shmget(key_t key, size_t size, int flags) {
  if (!is_server) return REAL(shmget)(key, size, flags);
  segment_size = size;
  return 1;
}

void *shmat(int id, const void *address, int flags) {
  if (!is_server) return REAL(shmat)(id, address, flags);
  return mmap(NULL, segment_size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
}

int shmdt(const void *address) {
  return is_server ? munmap((void *)address, segment_size) : REAL(shmdt)(address);
}

int shmctl(int id, int command, struct shmid_ds *status) {
  if (!is_server) return REAL(shmctl)(id, command, status);
  if (status) memset(status, 0, sizeof *status);
  return 0;
}

// initdb ignores the settings, and would use /dev/shm. These files are beside the socket instead.
static const char *path_of(const char *name, char path[PATH_MAX]) {
  snprintf(path, PATH_MAX, "%s-%s", config.socket, name + (*name == '/'));
  return path;
}

int shm_open(const char *name, int flags, mode_t mode) {
  char path[PATH_MAX];
  return is_server ? open(path_of(name, path), flags | O_CLOEXEC, mode) : REAL(shm_open)(name, flags, mode);
}

int shm_unlink(const char *name) {
  char path[PATH_MAX];
  return is_server ? unlink(path_of(name, path)) : REAL(shm_unlink)(name);
}
