/* Makes each system call of the tracer's table by its number, and prints only results that are the same in every run on Linux.
 * The argument names the function. */
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <linux/futex.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/file.h>
#include <sys/inotify.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/shm.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <sys/utsname.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "processor.h"

/* The headers may be older than these calls. */
#ifndef SYS_fchmodat2
#define SYS_fchmodat2 452
#endif
#ifndef SYS_map_shadow_stack
#define SYS_map_shadow_stack 453
#endif
#ifndef SYS_mseal
#define SYS_mseal 462
#endif

/* Prints an expression with its value, or with the error if that is -1. */
#define SHOW(expression) (errno = 0, show(#expression, (long)(expression), 1))
/* Makes a call, and prints its result. */
#define CALL(...) (errno = 0, show(#__VA_ARGS__, syscall(__VA_ARGS__, 0L, 0L, 0L, 0L), 1))
/* Makes a call whose result is an id, an address or a time, and prints only whether it succeeded. */
#define MAKE(...) (errno = 0, show(#__VA_ARGS__, syscall(__VA_ARGS__, 0L, 0L, 0L, 0L), 0))
#define MILLISECONDS(count) (&(struct timespec){0, (count) * 1000000})

static long show(const char *text, long value, int is_repeatable) {
    if (value == -1) printf("%s: %s\n", text, strerror(errno));
    else printf("%s = %ld\n", text, is_repeatable ? value : 0);
    return value;
}

static char text[4096];

static int status_of(int child) {
    int status;
    return waitpid(child, &status, 0) > 0 ? status : -1;
}

static void memory(void) {
    char *page = (char *)MAKE(SYS_mmap, 0L, 8192L, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1);
    *page = 7;
    page = (char *)MAKE(SYS_mremap, page, 8192L, 1L << 20, MREMAP_MAYMOVE);
    SHOW(*page);
    CALL(SYS_mincore, page, 4096L, text);
    CALL(SYS_mlock, page, 4096L), CALL(SYS_munlock, page, 4096L), CALL(SYS_mlock2, page, 4096L);
    CALL(SYS_madvise, page, 4096L, MADV_DONTNEED), SHOW(*page);
    CALL(SYS_mprotect, page, 4096L, PROT_READ);
    CALL(SYS_munmap, page, 1L << 20), CALL(SYS_mincore, page, 4096L, text);
    CALL(SYS_membarrier), MAKE(SYS_memfd_create, "name");
    long end = MAKE(SYS_brk);
    SHOW(syscall(SYS_brk, end + 8192) - end), SHOW(((char *)end)[8000]);
    long id = MAKE(SYS_shmget, IPC_PRIVATE, 4096L, 0600), segment = MAKE(SYS_shmat, id);
    CALL(SYS_shmctl, id, IPC_RMID), CALL(SYS_shmdt, segment), CALL(SYS_shmdt, segment);
    CALL(SYS_mlockall, MCL_FUTURE), CALL(SYS_munlockall);
}

static void *lock_and_end(void *mutex) {
    pthread_mutex_lock(mutex);
    usleep(300000);
    return 0;
}

static void futexes(void) {
    int word = 1;
    CALL(SYS_futex, &word, FUTEX_WAIT, 0), CALL(SYS_futex, &word, FUTEX_WAIT, 1, MILLISECONDS(1)), CALL(SYS_futex, &word, FUTEX_WAKE, 1);
    CALL(SYS_set_robust_list, text, 1L);
    pthread_mutexattr_t kind;
    pthread_mutexattr_init(&kind);
    pthread_mutexattr_setrobust(&kind, PTHREAD_MUTEX_ROBUST), pthread_mutexattr_setpshared(&kind, PTHREAD_PROCESS_SHARED);
    /* The owner is a thread that returns, and then a process that exits, is killed, or gets a fatal signal. */
    for (int end = -1; end < 3; end++) {
        pthread_mutex_t *mutex = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
        pthread_mutex_init(mutex, &kind);
        if (end < 0) pthread_create(&(pthread_t){0}, 0, lock_and_end, mutex);
        else if (!fork()) lock_and_end(mutex), kill(getpid(), (int[]){0, SIGKILL, SIGTERM}[end]), _exit(0);
        while (!*(volatile int *)mutex) usleep(1000);
        SHOW(pthread_mutex_lock(mutex) == EOWNERDEAD);
    }
}

static void descriptors(void) {
    int ends[2], number;
    CALL(SYS_pipe, ends), CALL(SYS_close, ends[0]), CALL(SYS_close, ends[0]), CALL(SYS_pipe2, ends, O_NONBLOCK);
    CALL(SYS_read, ends[0], text, 9L);
    CALL(SYS_write, MAKE(SYS_dup, ends[1]), "ab", 2L);
    CALL(SYS_dup2, ends[1], 50), CALL(SYS_dup3, ends[1], 51, O_CLOEXEC), CALL(SYS_fcntl, 51, F_GETFD);
    CALL(SYS_writev, 50, (struct iovec[]){{"c", 1}, {"de", 2}}, 2);
    CALL(SYS_ioctl, ends[0], FIONREAD, &number), SHOW(number);
    CALL(SYS_readv, ends[0], (struct iovec[]){{text + 3, 2}, {text, 3}}, 2), puts(text);
    CALL(SYS_close_range, 50, 60), CALL(SYS_write, 51, "x", 1L);
    CALL(SYS_read, MAKE(SYS_eventfd, 5), text, 8L), SHOW(*text);
    CALL(SYS_read, MAKE(SYS_eventfd2, 0, O_NONBLOCK), text, 8L);
    MAKE(SYS_inotify_init);
    long watcher = MAKE(SYS_inotify_init1, IN_NONBLOCK), watch = CALL(SYS_inotify_add_watch, watcher, ".", IN_CREATE);
    mkdir("made", 0700);
    CALL(SYS_read, watcher, text, 99L), puts(((struct inotify_event *)text)->name), CALL(SYS_inotify_rm_watch, watcher, watch);

    socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
    CALL(SYS_fcntl, ends[0], F_SETOWN, getpid()), SHOW(fcntl(ends[0], F_GETOWN) == getpid());
    CALL(SYS_fcntl, ends[0], F_SETOWN, 4999999), CALL(SYS_fcntl, 70, F_SETOWN, getpid());
    CALL(SYS_ioctl, ends[1], FIOSETOWN, &(int){-getpgrp()}), CALL(SYS_ioctl, ends[1], FIOGETOWN, &number), SHOW(number + getpgrp());
}

static void polls(void) {
    int ends[2];
    struct epoll_event event = {EPOLLIN, {.u64 = 77}};
    fd_set set;
    SHOW(pipe(ends)), MAKE(SYS_epoll_create, 1);
    long instance = MAKE(SYS_epoll_create1);
    CALL(SYS_epoll_ctl, instance, EPOLL_CTL_ADD, ends[0], &event);
    for (int is_ready = 0; is_ready < 2; is_ready++) {
        struct pollfd entry = {ends[0], POLLIN};
        struct timespec time = *MILLISECONDS(2);
        struct timeval coarse = {0, 2000};
        CALL(SYS_poll, &entry, 1, 2), SHOW(entry.revents);
        CALL(SYS_ppoll, &entry, 1, &time), SHOW(is_ready || !time.tv_nsec);
        FD_ZERO(&set);
        FD_SET(ends[0], &set);
        CALL(SYS_select, 20, &set, 0L, 0L, &coarse), SHOW(FD_ISSET(ends[0], &set)), SHOW(is_ready || !coarse.tv_usec);
        FD_SET(ends[0], &set), time = *MILLISECONDS(2);
        CALL(SYS_pselect6, 20, &set, 0L, 0L, &time), SHOW(is_ready || !time.tv_nsec);
        event.data.u64 = 0;
        CALL(SYS_epoll_wait, instance, &event, 1, 2), SHOW(event.data.u64);
        CALL(SYS_epoll_pwait, instance, &event, 1, 2);
        CALL(SYS_epoll_pwait2, instance, &event, 1, MILLISECONDS(2));
        SHOW(write(ends[1], "x", 1));
    }
    /* A loop that repeats `select` with the same timeout relies on the remaining time. */
    struct timeval long_time = {60};
    SHOW(read(ends[0], text, 9));
    if (!fork()) usleep(200000), _exit(write(ends[1], "x", 1));
    CALL(SYS_select, 20, &set, 0L, 0L, &long_time), SHOW(30 < long_time.tv_sec && long_time.tv_sec < 60);
}

static void sockets(void) {
    struct sockaddr_in address = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}}, peer;
    socklen_t size = sizeof address;
    int value = 1;
    long listener = MAKE(SYS_socket, AF_INET, SOCK_STREAM), first = socket(AF_INET, SOCK_STREAM, 0), second = socket(AF_INET, SOCK_STREAM, 0);
    CALL(SYS_setsockopt, listener, SOL_SOCKET, SO_REUSEADDR, &value, 4);
    CALL(SYS_bind, listener, &address, size), CALL(SYS_listen, listener, 5), CALL(SYS_getsockname, listener, &address, &size);
    CALL(SYS_getsockopt, listener, SOL_SOCKET, SO_TYPE, &value, &(socklen_t){4}), SHOW(value);
    CALL(SYS_getpeername, first, &peer, &size);
    CALL(SYS_connect, first, &address, size), CALL(SYS_connect, second, &address, size);
    CALL(SYS_getpeername, first, &peer, &size), SHOW(peer.sin_port == address.sin_port);
    long server = MAKE(SYS_accept, listener);
    CALL(SYS_recvfrom, MAKE(SYS_accept4, listener, 0L, 0L, SOCK_NONBLOCK), text, 9L);
    struct msghdr message = {.msg_iov = &(struct iovec){text, 2}, .msg_iovlen = 1};
    CALL(SYS_sendto, first, "ab", 2L), CALL(SYS_recvmsg, server, &message);
    CALL(SYS_sendmsg, server, &message), CALL(SYS_recvfrom, first, text + 2, 9L), puts(text);
    CALL(SYS_shutdown, first, SHUT_WR), CALL(SYS_recvfrom, server, text, 9L);
    CALL(SYS_socketpair, AF_UNIX, SOCK_DGRAM, 0, (int[2]){});
}

static void files(void) {
    struct stat status;
    long fd = open("file", O_RDWR | O_CREAT, 0600), copy = open("copy", O_RDWR | O_CREAT, 0600);
    CALL(SYS_pwrite64, fd, "abc", 3L, 0L), CALL(SYS_pwritev, fd, &(struct iovec){"def", 3}, 1, 3L);
    CALL(SYS_pread64, fd, text, 2L, 4L), CALL(SYS_preadv, fd, &(struct iovec){text + 2, 2}, 1, 0L), puts(text);
    CALL(SYS_sendfile, copy, fd, &(off_t){1}, 3L), CALL(SYS_lseek, copy, 0L, SEEK_END);
    /* Linux too may refuse this call, and its callers then read and write. */
    SHOW(syscall(SYS_copy_file_range, fd, 0L, copy, 0L, 2L, 0) == 2 || errno == EXDEV);
    CALL(SYS_ftruncate, fd, 2L), CALL(SYS_fallocate, fd, 0, 0L, 5L), CALL(SYS_fstat, fd, &status), SHOW(status.st_size);
    CALL(SYS_fadvise64, fd), CALL(SYS_readahead, fd, 0L, 1L), CALL(SYS_fstatfs, fd, text);
    CALL(SYS_flock, fd, LOCK_EX), CALL(SYS_flock, open("file", O_RDONLY), LOCK_SH | LOCK_NB);
    CALL(SYS_fsync, fd), CALL(SYS_fdatasync, fd), CALL(SYS_sync_file_range, fd), CALL(SYS_syncfs, fd), CALL(SYS_sync);
    CALL(SYS_msync, mmap(0, 5, PROT_READ, MAP_SHARED, fd, 0), 5L, MS_SYNC);
    MAKE(SYS_umask, 077), CALL(SYS_umask, 022);
    mkdir("inner", 0700);
    CALL(SYS_getdents, open("inner", O_RDONLY), text, 999), CALL(SYS_getdents64, open(".", O_RDONLY), text, 999);
    CALL(SYS_fchdir, open("inner", O_RDONLY)), MAKE(SYS_getcwd, text, 999L), puts(strrchr(text, '/'));
}

static int is_shown(const struct dirent *entry) { return *entry->d_name != '.'; }

static void names(void) {
    struct dirent **entries;
    MAKE(SYS_creat, "a", 0600), MAKE(SYS_open, "a", O_CREAT | O_EXCL, 0600), MAKE(SYS_openat, AT_FDCWD, "b", O_CREAT, 0600);
    CALL(SYS_mkdir, "c", 0700), CALL(SYS_mkdirat, AT_FDCWD, "d", 0700);
    CALL(SYS_symlink, "a", "e"), CALL(SYS_symlinkat, "c", AT_FDCWD, "f");
    CALL(SYS_readlink, "e", text, 9), CALL(SYS_readlinkat, AT_FDCWD, "f", text + 1, 9), puts(text);
    CALL(SYS_link, "a", "g"), CALL(SYS_linkat, AT_FDCWD, "e", AT_FDCWD, "h", AT_SYMLINK_FOLLOW);
    CALL(SYS_rename, "g", "i"), CALL(SYS_renameat, AT_FDCWD, "h", AT_FDCWD, "c/j");
    CALL(SYS_renameat2, AT_FDCWD, "a", AT_FDCWD, "b", RENAME_NOREPLACE);
    CALL(SYS_unlink, "b"), CALL(SYS_rmdir, "c"), CALL(SYS_unlinkat, AT_FDCWD, "d", AT_REMOVEDIR);
    for (int index = 0, count = scandir(".", &entries, is_shown, alphasort); index < count; index++) puts(entries[index]->d_name);
    CALL(SYS_chdir, "f"), SHOW(access("j", F_OK));
}

static void count(int signal) { ++*text; }

static void named_pipes(void) {
    struct stat status;
    CALL(SYS_mknod, "first", S_IFIFO | 0600), CALL(SYS_mknodat, AT_FDCWD, "pipe", S_IFIFO | 0666), SHOW(mkfifo("pipe", 0600));
    SHOW(stat("pipe", &status)), SHOW(S_ISFIFO(status.st_mode)), SHOW(open("pipe", O_WRONLY | O_NONBLOCK));
    /* Either end may come first, and a writer may leave without a byte. */
    for (int round = 0; round < 4; round++) {
        int child = fork();
        if (!child) usleep(round % 2 * 50000), _exit(write(open("pipe", O_WRONLY | O_CREAT | O_TRUNC, 0600), "ab", round / 2 * 2));
        usleep(25000);
        int reader = open("pipe", O_RDONLY);
        SHOW(fcntl(reader, F_GETFL) & O_NONBLOCK), SHOW(read(reader, text, 9)), SHOW(read(reader, text, 9));
        SHOW(status_of(child)), close(reader);
    }
    sigaction(SIGALRM, &(struct sigaction){.sa_handler = count}, 0), ualarm(50000, 50000);
    int interrupted = open("pipe", O_RDONLY) == -1 && errno == EINTR;
    ualarm(0, 0), SHOW(interrupted), SHOW(open("pipe", O_WRONLY | O_NONBLOCK));
}

static void attributes(void) {
    struct stat status;
    struct statx extended;
    long fd = creat("file", 0600);
    SHOW(symlink("file", "link"));
    CALL(SYS_truncate, "link", 7L), CALL(SYS_stat, "link", &status), SHOW(status.st_size);
    CALL(SYS_lstat, "link", &status), SHOW(S_ISLNK(status.st_mode));
    CALL(SYS_chmod, "link", 0640), CALL(SYS_fchmodat, AT_FDCWD, "link", 0644), CALL(SYS_fchmod, fd, 0660);
    CALL(SYS_newfstatat, AT_FDCWD, "link", &status), SHOW(status.st_mode);
    CALL(SYS_utime, "link", (long[]){1, 2}), CALL(SYS_utimes, "link", (long[]){3, 0, 4, 0});
    CALL(SYS_utimensat, AT_FDCWD, "link", (long[]){5, 0, 6, 0});
    CALL(SYS_statx, AT_FDCWD, "link", 0, STATX_BASIC_STATS, &extended), SHOW(extended.stx_mtime.tv_sec);
    CALL(SYS_chown, "link", -1, -1), CALL(SYS_lchown, "link", -1, -1), CALL(SYS_fchown, fd, -1, -1);
    CALL(SYS_fchownat, AT_FDCWD, "missing", -1, -1), CALL(SYS_statfs, "link", text);
    CALL(SYS_access, "link", X_OK), CALL(SYS_faccessat, AT_FDCWD, "link", W_OK), CALL(SYS_faccessat2, AT_FDCWD, "missing", R_OK);
    CALL(SYS_setxattr, "link", "user.a", "1", 1L), CALL(SYS_lsetxattr, "file", "user.b", "22", 2L), CALL(SYS_fsetxattr, fd, "user.c", "333", 3L);
    CALL(SYS_getxattr, "link", "user.c"), CALL(SYS_lgetxattr, "file", "user.a"), CALL(SYS_fgetxattr, fd, "user.b");
    CALL(SYS_listxattr, "link"), CALL(SYS_llistxattr, "link"), CALL(SYS_flistxattr, fd);
}

static void clocks(void) {
    struct timespec before, after;
    struct timeval wall;
    CALL(SYS_clock_gettime, CLOCK_MONOTONIC, &before);
    CALL(SYS_nanosleep, MILLISECONDS(3)), CALL(SYS_clock_nanosleep, CLOCK_MONOTONIC, 0, MILLISECONDS(3)), CALL(SYS_sched_yield);
    CALL(SYS_clock_gettime, CLOCK_MONOTONIC, &after);
    SHOW((after.tv_sec - before.tv_sec) * 1000000000 + after.tv_nsec - before.tv_nsec >= 6000000);
    CALL(SYS_clock_getres, CLOCK_MONOTONIC, &after), SHOW(after.tv_sec);
    CALL(SYS_gettimeofday, &wall), SHOW(labs(syscall(SYS_time, 0L) - wall.tv_sec) < 30), MAKE(SYS_times, text);
}

static void timers(void) {
    struct itimerspec time = {.it_value = {100}};
    struct itimerval coarse;
    int id;
    CALL(SYS_alarm, 100), CALL(SYS_getitimer, ITIMER_REAL, &coarse), SHOW(coarse.it_value.tv_sec > 50);
    CALL(SYS_setitimer, ITIMER_REAL, &(struct itimerval){}), CALL(SYS_alarm);
    CALL(SYS_timer_create, CLOCK_MONOTONIC, 0L, &id), CALL(SYS_timer_settime, id, 0, &time);
    CALL(SYS_timer_gettime, id, &time), SHOW(time.it_value.tv_sec > 50);
    CALL(SYS_timer_getoverrun, id), CALL(SYS_timer_delete, id), CALL(SYS_timer_delete, id);
    long fd = MAKE(SYS_timerfd_create, CLOCK_MONOTONIC);
    CALL(SYS_timerfd_settime, fd, 0, &(struct itimerspec){.it_value = {0, 1000}}), SHOW(read(fd, text, 8));
    CALL(SYS_timerfd_gettime, fd, &time), SHOW(time.it_value.tv_sec);
}

static void processes(void) {
    char *command[] = {"sh", "-c", "exit 5", 0};
    siginfo_t info;
    int status;
    long child = syscall(SYS_fork);
    if (!child) syscall(SYS_exit, 3);
    SHOW(syscall(SYS_wait4, child, &status, 0, 0L) == child), SHOW(status);
    if (!(child = syscall(SYS_clone, SIGCHLD, 0L, 0L, 0L, 0L))) syscall(SYS_exit_group, 4);
    CALL(SYS_waitid, P_PID, child, &info, WEXITED), SHOW(info.si_status);
    /* The C library's function is SYS_vfork, which cannot return through `syscall`. */
    if (!(child = vfork())) _exit(syscall(SYS_execve, "/bin/sh", command, environ));
    SHOW(status_of(child));
    if (!(child = fork())) _exit(syscall(SYS_execveat, AT_FDCWD, "/bin/sh", command, environ, 0));
    SHOW(status_of(child));
    if (!(child = fork())) _exit(syscall(SYS_setsid) == getpid() && syscall(SYS_getsid, 0) == getpid());
    SHOW(status_of(child));
    CALL(SYS_setpgid, 0, 0), SHOW(syscall(SYS_getpgrp) == getpid()), SHOW(syscall(SYS_getpgid, 0) == getpid());
}

static void signals(void) {
    uint64_t set = 1 << (SIGUSR1 - 1), pending, none = 0, action[4];
    /* Each handler ends with SYS_rt_sigreturn. */
    signal(SIGUSR1, count), signal(SIGALRM, count);
    CALL(SYS_rt_sigaction, SIGUSR1, 0L, action, 8L), SHOW(action[0] == (uint64_t)count);
    CALL(SYS_sigaltstack, 0L, action);
    CALL(SYS_kill, getpid(), SIGUSR1), CALL(SYS_tkill, gettid(), SIGUSR1), CALL(SYS_tgkill, getpid(), gettid(), SIGUSR1), SHOW(*text);
    CALL(SYS_rt_sigprocmask, SIG_BLOCK, &set, 0L, 8L);
    raise(SIGUSR1), CALL(SYS_rt_sigpending, &pending, 8L), SHOW(pending), CALL(SYS_rt_sigsuspend, &none, 8L);
    raise(SIGUSR1), CALL(SYS_rt_sigtimedwait, &set, 0L, 0L, 8L), CALL(SYS_rt_sigtimedwait, &set, 0L, MILLISECONDS(1), 8L);
    raise(SIGUSR1), CALL(SYS_read, MAKE(SYS_signalfd, -1, &set, 8L), text + 8, 999L);
    CALL(SYS_read, MAKE(SYS_signalfd4, -1, &set, 8L, O_NONBLOCK), text + 8, 999L);
    setitimer(ITIMER_REAL, &(struct itimerval){{0, 50000}, {0, 50000}}, 0), CALL(SYS_pause);
}

static void identity(void) {
    static int exit_futex;
    struct rlimit limit;
    struct sched_param parameters = {9};
    long self = MAKE(SYS_getpid), base;
    SHOW(syscall(SYS_gettid) == self), SHOW(syscall(SYS_set_tid_address, &exit_futex) == self), SHOW(syscall(SYS_getppid) != self);
    CALL(SYS_arch_prctl, 0x1003, &base), CALL(SYS_prctl, PR_SET_NAME, "named"), CALL(SYS_prctl, PR_GET_NAME, text), puts(text);
    CALL(SYS_setrlimit, RLIMIT_NOFILE, &(struct rlimit){90, 99}), CALL(SYS_getrlimit, RLIMIT_NOFILE, &limit), SHOW(limit.rlim_cur);
    CALL(SYS_prlimit64, 0, RLIMIT_NOFILE, 0L, &limit), SHOW(limit.rlim_max);
    CALL(SYS_getrandom, text, 9L), CALL(SYS_getrusage, RUSAGE_SELF, text), CALL(SYS_getcpu, text), CALL(SYS_sysinfo, text);
    CALL(SYS_uname, text), puts(((struct utsname *)text)->sysname), puts(((struct utsname *)text)->machine);
    MAKE(SYS_getpriority, PRIO_PROCESS), CALL(SYS_setpriority, PRIO_PROCESS, 0, 19);
    CALL(SYS_sched_getparam, 0, &parameters), SHOW(parameters.sched_priority), CALL(SYS_sched_setparam, 0, &parameters);
    CALL(SYS_sched_setscheduler, 0, SCHED_OTHER, &parameters), CALL(SYS_sched_getscheduler);
    CALL(SYS_sched_get_priority_min, SCHED_FIFO), CALL(SYS_sched_get_priority_max, SCHED_FIFO);
    CALL(SYS_sched_setaffinity, 0, MAKE(SYS_sched_getaffinity, 0, 1024L, text), text);
}

static void users(void) {
    unsigned ids[3];
    long user = MAKE(SYS_getuid), group = MAKE(SYS_getgid);
    SHOW(syscall(SYS_geteuid) == user), CALL(SYS_getresuid, ids, ids + 1, ids + 2), SHOW(ids[2] == user);
    SHOW(syscall(SYS_getegid) == group), CALL(SYS_getresgid, ids, ids + 1, ids + 2), SHOW(ids[2] == group);
    CALL(SYS_setuid, user), CALL(SYS_setreuid, -1, user), CALL(SYS_setresuid, user, -1, -1), SHOW(syscall(SYS_setfsuid, user) == user);
    CALL(SYS_setgid, group), CALL(SYS_setregid, -1, group), CALL(SYS_setresgid, group, -1, -1), SHOW(syscall(SYS_setfsgid, group) == group);
    MAKE(SYS_getgroups), SHOW(syscall(SYS_setgroups, 0, 0L) == -1 || !user);
    CALL(SYS_capget, &(struct __user_cap_header_struct){_LINUX_CAPABILITY_VERSION_3}, text);
    CALL(SYS_capset, &(struct __user_cap_header_struct){_LINUX_CAPABILITY_VERSION_3}, text);
}

/* Linux has these calls, so only the traced program runs this function. Prints the time that they take, in microseconds. */
static void absent(void) {
    int calls[] = {SYS_rseq, SYS_clone3, SYS_openat2, SYS_io_uring_setup, SYS_io_setup, SYS_pidfd_open, SYS_pidfd_send_signal, SYS_splice,
                   SYS_get_mempolicy, SYS_mseal, SYS_fchmodat2, SYS_sched_getattr, SYS_map_shadow_stack, SYS_sendmmsg, SYS_pkey_alloc,
                   SYS_pkey_free, SYS_pkey_mprotect};
    struct timespec before, after;
    clock_gettime(CLOCK_MONOTONIC, &before);
    for (int index = 0; index < sizeof calls / sizeof *calls; index++) {
        if (syscall(calls[index], -1L, 0L, 0L, 0L) != -1 || errno != ENOSYS) exit(9);
    }
    clock_gettime(CLOCK_MONOTONIC, &after);
    if (syscall(SYS_mknodat, AT_FDCWD, "clr-debug-pipe-1", S_IFIFO, 0) != -1 || errno != ENOSYS) exit(9);
    printf("%ld\n", (after.tv_nsec - before.tv_nsec) / 1000);
}

int main(int count, char **arguments) {
    setbuf(stdout, 0);
#define CASE(name) if (count == 2 && !strcmp(arguments[1], #name)) return name(), 0;
    CASE(memory) CASE(futexes) CASE(descriptors) CASE(polls) CASE(sockets) CASE(files) CASE(names) CASE(attributes) CASE(clocks)
    CASE(timers) CASE(processes) CASE(signals) CASE(identity) CASE(users) CASE(named_pipes) CASE(absent)
    return 9;
}
