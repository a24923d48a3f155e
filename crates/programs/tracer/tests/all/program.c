/* The program that the tests trace. Its argument names the function to run. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "processor.h"

static long milliseconds(clockid_t clock) {
    struct timespec time;
    clock_gettime(clock, &time);
    return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

static long start;

/* Whole seconds since the program started. */
static long elapsed(void) { return (milliseconds(CLOCK_MONOTONIC) - start) / 1000; }

static int connect_to(const char *host, int flags, int *error) {
    struct addrinfo *address, hints = {.ai_socktype = SOCK_STREAM};
    if (getaddrinfo(host, "7", &hints, &address)) exit(9);
    int fd = socket(AF_INET, SOCK_STREAM | flags, 0);
    *error = connect(fd, address->ai_addr, address->ai_addrlen) ? errno : 0;
    return fd;
}

static void clocks(void) {
    printf("%ld\n", (long)time(0));
    sleep(3600);
    printf("%ld %ld\n", elapsed(), milliseconds(CLOCK_REALTIME) / 1000);
    while (elapsed() < 3601) {}
    printf("%ld\n", elapsed());
}

static void wall_deadline(void) {
    struct timespec deadline = {time(0) + 100};
    clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &deadline, 0);
    printf("%ld\n", elapsed());
}

static void randomness(void) {
    uint64_t from_call, from_device;
    if (getrandom(&from_call, 8, 0) != 8 || read(open("/dev/urandom", O_RDONLY), &from_device, 8) != 8) exit(9);
    printf("%lx %lx\n", from_call, from_device);
}

static void identity(void) {
    int local;
    void *large = realloc(malloc(1 << 20), 1 << 24);
    printf("%p %p %p %p %p ", (void *)identity, (void *)printf, (void *)&local, malloc(1), large);
    printf("%d %ld %llu %ld\n", getpid(), syscall(SYS_gettid), __rdtsc(), sysconf(_SC_NPROCESSORS_ONLN));
}

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;

static void *print_letter(void *letter) {
    for (int i = 0; i < 3; i++) {
        pthread_mutex_lock(&mutex);
        printf("%s", (char *)letter);
        usleep(1000);
        pthread_mutex_unlock(&mutex);
        sched_yield();
    }
    return 0;
}

static void threads(void) {
    pthread_t ids[4];
    char *letters[] = {"a", "b", "c", "d"};
    for (int i = 0; i < 4; i++) pthread_create(&ids[i], 0, print_letter, letters[i]);
    for (int i = 0; i < 4; i++) pthread_join(ids[i], 0);
}

static void orphans(void) {
    if (fork() == 0) setsid();
    pause();
}

static void on_signal(int signal) { printf("signal %d at %ld\n", signal, elapsed()); }

static void signals(void) {
    int ends[2];
    sigset_t blocked, none;
    if (pipe(ends)) exit(9);
    sigaction(SIGALRM, &(struct sigaction){.sa_handler = on_signal, .sa_flags = SA_RESTART}, 0);
    alarm(2);
    printf("%d left\n", sleep(10) + 1);
    sigemptyset(&none);
    sigemptyset(&blocked);
    sigaddset(&blocked, SIGALRM);
    sigprocmask(SIG_BLOCK, &blocked, 0);
    alarm(1);
    sleep(2);
    sigsuspend(&none);
    sigprocmask(SIG_UNBLOCK, &blocked, 0);
    alarm(1);
    /* SA_RESTART continues this call, which only SIGTERM ends. */
    printf("%ld\n", (long)read(ends[0], ends, 1));
}

static void timers(void) {
    int timer = timerfd_create(CLOCK_MONOTONIC, 0), epoll = epoll_create1(0);
    struct epoll_event event = {EPOLLIN, {.u64 = 42}};
    uint64_t count;
    fd_set set;
    timerfd_settime(timer, 0, &(struct itimerspec){{2}, {5}}, 0);
    epoll_ctl(epoll, EPOLL_CTL_ADD, timer, &event);
    printf("%d ", epoll_wait(epoll, &event, 1, 1000));
    event.data.u64 = 0;
    epoll_wait(epoll, &event, 1, -1);
    printf("%ld at %ld, ", event.data.u64, elapsed());
    sleep(5);
    if (read(timer, &count, 8) != 8) exit(9);
    FD_ZERO(&set);
    FD_SET(timer, &set);
    select(timer + 1, &set, 0, 0, 0);
    printf("%ld times, %d at %ld\n", count, FD_ISSET(timer, &set), elapsed());
}

/* Sends a request, and prints the response and the way in which the connection ends. */
static void request(void) {
    char bytes[64];
    int error, fd = connect_to("DB.example.org", 0, &error);
    if (error) {
        printf("%s\n", strerror(error));
        return;
    }
    if (write(fd, "ping", 4) != 4) exit(9);
    shutdown(fd, SHUT_WR);
    long count;
    while ((count = read(fd, bytes, sizeof bytes)) > 0) printf("%.*s ", (int)count, bytes);
    printf("%s\n", count ? strerror(errno) : "end");
    close(fd);
    sleep(1);
}

static void nonblocking(void) {
    static char bytes[1 << 16];
    int error, fd = connect_to("listed", SOCK_NONBLOCK, &error), total = 0;
    struct pollfd entry = {fd, POLLOUT};
    printf("%d %d, ", error == EINPROGRESS, poll(&entry, 1, 0));
    poll(&entry, 1, -1);
    getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){4});
    printf("%d at %ld, ", error, elapsed());
    while (!error && write(fd, bytes, sizeof bytes) > 0) total += sizeof bytes;
    poll(&entry, 1, -1);
    printf("%d at %ld\n", total, elapsed());
}

static void unsupported(void) {
    struct sockaddr_un path = {AF_UNIX, "/nonexistent/db.sock"};
    struct sockaddr_in statsd = {AF_INET, htons(8125), {htonl(INADDR_LOOPBACK)}};
    for (int i = 0; i < 2; i++) {
        if (syscall(SYS_msgget, 0, 0) != -1 || errno != ENOSYS) exit(9);
        if (connect(socket(AF_UNIX, SOCK_STREAM, 0), (void *)&path, sizeof path) != -1) exit(9);
        if (sendto(socket(AF_INET, SOCK_DGRAM, 0), "x", 1, 0, (void *)&statsd, sizeof statsd) != 1) exit(9);
    }
    if (syscall(SYS_nanosleep, 8, 0) != -1 || errno != EFAULT || kill(1, 0) != -1 || errno != ESRCH) exit(9);
}

/* Sends two queries before it reads, as musl's resolver does, and checks the sender of each response. */
static void udp_queries(void) {
    struct sockaddr_in server = {AF_INET, htons(53), {htonl(0x7f000035)}}, sender[2] = {};
    unsigned char query[] = "\7\7\1\0\0\1\0\0\0\0\0\0\2db\0\0\1\0\1", response[99];
    int fd = socket(AF_INET, SOCK_DGRAM, 0);
    for (int i = 0; i < 2; i++, query[17] = 28) sendto(fd, query, sizeof query - 1, 0, (void *)&server, sizeof server);
    long length = recvfrom(fd, response, sizeof response, 0, (void *)sender, &(socklen_t){sizeof server});
    printf("%ld %d.%d ", length, response[length - 4], response[length - 3]);
    length = recvmsg(fd, &(struct msghdr){sender + 1, sizeof server, &(struct iovec){response, sizeof response}, 1}, 0);
    printf("%ld %d %d\n", length, memcmp(sender, &server, sizeof server), memcmp(sender + 1, &server, sizeof server));
}

static void files(void) {
    for (int fd = 3; fd < 2000; fd++) close(fd);
    close(open("state", O_CREAT | O_WRONLY, 0600));
    printf("%d %d\n", open("/proc/version", O_RDONLY), open("/etc/hosts", O_RDONLY));
}

static void paths(void) {
    char path[PATH_MAX] = "";
    struct stat status;
    if (getcwd(path, 4) || errno != ERANGE) exit(9);
    puts(getcwd(path, sizeof path));
    if (mkdir("/odradek-work/a", 0700) || close(creat("/odradek-work/a/old", 0600))) exit(9);
    if (rename("/odradek-work/a/old", "/odradek-work/a/new") || stat("a/new", &status) || !stat("/odradek-workx", &status)) exit(9);
    if (symlink("/odradek-work/a/new", "link") || stat("link", &status) || symlink("/bin/sh", "a/sh")) exit(9);
    puts(realpath("link", path));
    if (chdir("/odradek-work/a")) exit(9);
    execl("/odradek-work/a/sh", "sh", "-c", "pwd -P", (char *)0);
}

/* Sleeps for 1 ms 2,000 times in an event loop that has nothing to do. */
static void idle_loop(void) {
    int instance = epoll_create1(0);
    for (int i = 0; i < 2000; i++) epoll_wait(instance, &(struct epoll_event){0}, 1, 1);
    printf("%ld\n", elapsed());
}

static void spin(void) {
    for (volatile int forever = 1; forever;) {}
}

/* The file is outside the working directory, so its lock could be a real process's. */
static void lock_twice(void) {
    for (int i = 0; i < 2; i++) flock(open("/proc/self/fd", O_RDONLY), LOCK_EX);
}

int main(int count, char **arguments) {
    setbuf(stdout, 0);
    start = milliseconds(CLOCK_MONOTONIC);
#define CASE(name) if (count == 2 && !strcmp(arguments[1], #name)) return name(), 0;
    CASE(clocks) CASE(wall_deadline) CASE(randomness) CASE(identity) CASE(threads)
    CASE(orphans) CASE(signals) CASE(timers) CASE(request) CASE(nonblocking) CASE(unsupported) CASE(files)
    CASE(spin) CASE(lock_twice) CASE(paths) CASE(idle_loop) CASE(udp_queries)
    return 9;
}
