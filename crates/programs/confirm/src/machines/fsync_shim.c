// Preloaded into the real brokers' processes. Each fsync or fdatasync copies the file to $ODRADEK_SYNCED/INODE; disk.rs describes that folder.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

// A missing copy would look like data loss, so the process must not continue without it.
static void check(int ok, const char *path) {
  if (ok) return;
  fprintf(stderr, "odradek: cannot record an fsync in %s: %s\n", path, strerror(errno));
  _exit(1);
}

static void record(int fd) {
  const char *folder = getenv("ODRADEK_SYNCED");
  struct stat status;
  if (!folder || fstat(fd, &status) != 0 || !S_ISREG(status.st_mode)) return;
  char source[64], name[PATH_MAX] = "", copy[PATH_MAX], pin[PATH_MAX], partial[PATH_MAX];
  snprintf(source, sizeof source, "/proc/self/fd/%d", fd);
  check(readlink(source, name, sizeof name - 1) > 0, source);
  const char *extension = strrchr(name, '.');
  if (extension && (strcmp(extension, ".index") == 0 || strcmp(extension, ".timeindex") == 0)) return;
  snprintf(copy, sizeof copy, "%s/%llu", folder, (unsigned long long)status.st_ino);
  snprintf(pin, sizeof pin, "%s/%llu.pin", folder, (unsigned long long)status.st_ino);
  snprintf(partial, sizeof partial, "%s/partial", folder);
  if (linkat(AT_FDCWD, source, AT_FDCWD, pin, AT_SYMLINK_FOLLOW) != 0 && errno != EEXIST) {
    // The file is deleted already, or is not on the machine's disk.
    check(errno == ENOENT || errno == EXDEV, pin);
    return;
  }
  pthread_mutex_lock(&lock);
  int from = open(pin, O_RDONLY | O_CLOEXEC), to = open(partial, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
  check(from >= 0 && to >= 0, partial);
  for (off_t left = status.st_size; left > 0;) {
    ssize_t sent = sendfile(to, from, NULL, left);
    check(sent >= 0 || errno == EINTR, partial);
    if (sent == 0) break;
    if (sent > 0) left -= sent;
  }
  close(from);
  close(to);
  // The rename is atomic, so a kill at any moment leaves a whole copy.
  check(rename(partial, copy) == 0, copy);
  pthread_mutex_unlock(&lock);
}

int fsync(int fd) {
  record(fd);
  return syscall(SYS_fsync, fd);
}

int fdatasync(int fd) {
  record(fd);
  return syscall(SYS_fdatasync, fd);
}
