// Checks in two ways whether the file `log` is in persistent memory, as MariaDB does, and then overwrites it without a sync.
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

int main(void) {
    struct stat file, memory;
    int fd = open("log", O_RDWR);
    if (fstat(fd, &file) || stat("/dev/shm", &memory)) return 1;
    void *mapping = mmap(0, 3, PROT_READ | PROT_WRITE, MAP_SHARED_VALIDATE | MAP_SYNC, fd, 0);
    printf("mapped %d, on the device of /dev/shm %d\n", mapping != MAP_FAILED, file.st_dev == memory.st_dev);
    return pwrite(fd, "new", 3, 0) != 3;
}
