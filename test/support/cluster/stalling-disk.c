// Preloaded into a node, this delays its calls on files. The file $STALL_ORDER says which, in one line: "KINDS MS PATH".
//
// KINDS has s for syncs, w for writes, r for reads, and m for reads that should not wait; "-" is none. A call on a file whose path
// contains PATH takes MS milliseconds longer, or until the order changes.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <unistd.h>

#define REAL(name) static __typeof__(name)* real; if (!real) real = dlsym(RTLD_NEXT, #name)

static const char* order = "-";

__attribute__((constructor)) static void map_order(void) {
  order = mmap(NULL, 4096, PROT_READ, MAP_SHARED, open(getenv("STALL_ORDER"), O_RDONLY | O_CLOEXEC), 0);
}

static int delay_ms(char kind, int file) {
  char kinds[8], wanted[1024], link[32], path[1024] = {0};
  int ms;
  if (*(volatile const char*)order == '-' || sscanf(order, "%7s %d %1023s", kinds, &ms, wanted) != 3 || !strchr(kinds, kind)) return 0;
  snprintf(link, sizeof(link), "/proc/self/fd/%d", file);
  return readlink(link, path, sizeof(path) - 1) > 0 && strstr(path, wanted) ? ms : 0;
}

static void delay(char kind, int file) {
  for (int waited = 0; waited < delay_ms(kind, file); waited += 10) usleep(10000);
}

int fsync(int file) { REAL(fsync); delay('s', file); return real(file); }
int fdatasync(int file) { REAL(fdatasync); delay('s', file); return real(file); }
ssize_t write(int file, const void* from, size_t bytes) { REAL(write); delay('w', file); return real(file, from, bytes); }
ssize_t pwrite(int file, const void* from, size_t bytes, off_t at) { REAL(pwrite); delay('w', file); return real(file, from, bytes, at); }
ssize_t pwrite64(int file, const void* from, size_t bytes, off64_t at) { return pwrite(file, from, bytes, at); }
ssize_t pread(int file, void* to, size_t bytes, off_t at) { REAL(pread); delay('r', file); return real(file, to, bytes, at); }
ssize_t pread64(int file, void* to, size_t bytes, off64_t at) { return pread(file, to, bytes, at); }

ssize_t preadv64v2(int file, const struct iovec* parts, int count, off64_t at, int flags) {
  REAL(preadv64v2);
  delay(flags & RWF_NOWAIT ? 'm' : 'r', file);
  // While reads are slow, the page cache has nothing.
  if (flags & RWF_NOWAIT && delay_ms('r', file) > 0) return errno = EAGAIN, -1;
  return real(file, parts, count, at, flags);
}
ssize_t preadv2(int file, const struct iovec* parts, int count, off_t at, int flags) { return preadv64v2(file, parts, count, at, flags); }
