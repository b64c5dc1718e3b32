// The server's data is thrown away with the command, so it never waits for the real disk.
#include "redirect.h"
#include <sys/syscall.h>
#include <unistd.h>

int fsync(int fd) { return is_server ? 0 : syscall(SYS_fsync, fd); }
int fdatasync(int fd) { return is_server ? 0 : syscall(SYS_fdatasync, fd); }
