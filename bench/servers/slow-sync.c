// Preloaded into a server, this library makes each sync a millisecond longer, as on a disk in a cloud.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <time.h>

static int (*real_fsync)(int);
static int (*real_fdatasync)(int);

__attribute__((constructor)) static void FindCalls(void) {
  real_fsync = dlsym(RTLD_NEXT, "fsync");
  real_fdatasync = dlsym(RTLD_NEXT, "fdatasync");
}

static int Delayed(int result) {
  struct timespec left = {.tv_nsec = 1000000};
  while (clock_nanosleep(CLOCK_MONOTONIC, 0, &left, &left) == EINTR) continue;
  return result;
}

int fsync(int file) { return Delayed(real_fsync(file)); }
int fdatasync(int file) { return Delayed(real_fdatasync(file)); }
