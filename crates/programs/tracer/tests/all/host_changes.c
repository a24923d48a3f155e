// host_changes DIR: changes the files in DIR, an absolute path, with the calls that file_calls.c does not make.
#define _GNU_SOURCE
#include <assert.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "processor.h"

int main(int count, char **words) {
    char text[64] = "";
    struct stat status;
    assert(count == 2 && !chdir(words[1]));

    char *mapped = mmap(0, 2, PROT_WRITE, MAP_SHARED, open("f", O_RDWR), 0);
    *mapped = 'X';
    assert(!msync(mapped, 2, MS_SYNC) && read(open("to-f", O_RDONLY), text, 1) == 1 && *text == 'X');
    assert(mprotect(mmap(0, 2, PROT_READ, MAP_SHARED, open("g", O_RDONLY), 0), 2, PROT_WRITE));

    sprintf(text, "/proc/self/fd/%d", open("g", O_PATH));
    assert(!ftruncate(open(text, O_WRONLY), 0) && !stat("g", &status) && status.st_size == 0);
    assert(!fchownat(open("a/f", O_PATH), "", getuid(), -1, AT_EMPTY_PATH) && !lchown("to-a", getuid(), -1));
    // An empty path names a descriptor only with AT_EMPTY_PATH.
    assert(stat("", &status) && lstat("", &status) && fstatat(open("g", O_PATH), "", &status, 0) && chmod("", 0700));
    assert(!fstatat(open("g", O_PATH), "", &status, AT_EMPTY_PATH) && !fstatat(AT_FDCWD, "", &status, AT_EMPTY_PATH));
    assert(!syscall(SYS_utimes, "a/g", 0) && !syscall(SYS_utime, "b/f", 0) && !utimensat(AT_FDCWD, "b", 0, 0));

    struct sockaddr_un address = {AF_UNIX, "socket"};
    assert(!bind(socket(AF_UNIX, SOCK_STREAM, 0), (void *)&address, sizeof address) && !access("socket", F_OK));

    int memory = memfd_create("own", 0);
    assert(!fchmod(memory, 0400) && !fstat(memory, &status) && (status.st_mode & 0777) == 0400);

    // These calls may fail: they depend on the file system, or are not simulated.
    setxattr("b/g", "user.a", "1", 1, 0), fsetxattr(open("a/a/f", O_RDONLY), "user.a", "1", 1, 0);
    removexattr("a/a/g", "system.posix_acl_access"), syscall(SYS_futimesat, AT_FDCWD, "a/b/f", 0);
    mkfifo("pipe", 0600), syscall(SYS_mknod, "node", S_IFREG | 0600, 0);
    sprintf(text, "/proc/self/fd/%d", open(".", O_TMPFILE | O_WRONLY, 0600));
    linkat(AT_FDCWD, text, AT_FDCWD, "named", AT_SYMLINK_FOLLOW);
    puts("done");
}
