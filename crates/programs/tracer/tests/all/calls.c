/* Uses system calls, and prints only results that are the same in every run on Linux. The argument names the function. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <net/if.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <pwd.h>
#include <semaphore.h>
#include <signal.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/epoll.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/sendfile.h>
#include <sys/shm.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "processor.h"

/* Prints an expression with its value, or with the error if that is -1. */
#define SHOW(expression) (errno = 0, show(#expression, (long)(expression)))

static void show(const char *text, long value) {
    if (value == -1) printf("%s: %s\n", text, strerror(errno));
    else printf("%s = %ld\n", text, value);
}

static int status_of(int child) {
    int status;
    return waitpid(child, &status, 0) > 0 ? status : -1;
}

static int is_readable(int fd) { return poll(&(struct pollfd){fd, POLLIN}, 1, 0); }

static sigset_t block(int signal) {
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, signal);
    sigprocmask(SIG_BLOCK, &set, 0);
    return set;
}

static void child(void) {
    static char bytes[1 << 20];
    int ends[2], parent = getpid();
    long total = 0;
    SHOW(pipe(ends));
    int id = fork();
    if (id == 0) _exit(getpid() != parent && write(ends[1], bytes, sizeof bytes) == sizeof bytes ? 3 : 9);
    close(ends[1]);
    for (long count; (count = read(ends[0], bytes, 1000)) > 0;) total += count;
    SHOW(total);
    SHOW(status_of(id));
    SHOW(wait(0));
    SHOW(system("sleep 0.01; exit 4"));
}

static void *join_first_thread(void *first) {
    SHOW(pthread_join((pthread_t)first, 0));
    return 0;
}

static void first_thread_exits(void) {
    pthread_create(&(pthread_t){0}, 0, join_first_thread, (void *)pthread_self());
    pthread_exit(0);
}

static void crash(void) {
    SHOW(pthread_create(&(pthread_t){0}, 0, join_first_thread, (void *)pthread_self()));
    raise(SIGTERM);
}

static int wake_up[2];

static void write_byte(int signal) {
    if (write(wake_up[1], &signal, 1) != 1) abort();
}

static void ignore(int signal) { (void)signal; }

static void interruptions(void) {
    struct itimerval once = {{0}, {0, 1000}}, periodic = {{0, 1000}, {0, 1000}};
    char byte;
    SHOW(pipe(wake_up));
    sigaction(SIGALRM, &(struct sigaction){.sa_handler = write_byte, .sa_flags = SA_RESTART}, 0);
    setitimer(ITIMER_REAL, &once, 0);
    SHOW(read(wake_up[0], &byte, 1));
    sigaction(SIGALRM, &(struct sigaction){.sa_handler = ignore}, 0);
    setitimer(ITIMER_REAL, &periodic, 0);
    SHOW(read(wake_up[0], &byte, 1));
    SHOW(usleep(900000));
    SHOW(pause());
    block(SIGALRM);
    SHOW(usleep(3000));
    SHOW(sigsuspend(&(sigset_t){0}));
}

static void timer_descriptor(void) {
    int timer = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK), epoll = epoll_create1(0);
    struct epoll_event event = {EPOLLIN, {.u64 = 42}};
    uint64_t count;
    epoll_ctl(epoll, EPOLL_CTL_ADD, timer, &event);
    SHOW(read(timer, &count, 8));
    SHOW(timerfd_settime(timer, 0, &(struct itimerspec){{0}, {0, 1000000}}, 0));
    SHOW(epoll_wait(epoll, &event, 1, -1) == 1 ? event.data.u64 : 0);
    SHOW(read(timer, &count, 8) == 8 ? count : 0);
    SHOW(is_readable(timer));
}

static void post(union sigval value) { sem_post(value.sival_ptr); }

static void signal_timers(void) {
    struct itimerspec soon = {{0}, {0, 1000000}}, left;
    sigset_t set = block(SIGRTMIN);
    timer_t timers[3];
    siginfo_t info;
    sem_t done;
    for (int i = 0; i < 2; i++) {
        SHOW(timer_create(CLOCK_MONOTONIC, &(struct sigevent){{7 + i}, SIGRTMIN, SIGEV_SIGNAL}, &timers[i]));
        timer_settime(timers[i], 0, &soon, 0);
    }
    usleep(5000);
    for (int i = 0; i < 2; i++) SHOW(sigwaitinfo(&set, &info) == SIGRTMIN && info.si_code == SI_TIMER ? info.si_int : 0);
    SHOW(timer_gettime(timers[0], &left) ?: left.it_value.tv_nsec);
    SHOW(timer_delete(timers[0]));
    SHOW(timer_delete(timers[0]));
    sem_init(&done, 0, 0);
    struct sigevent in_thread = {.sigev_value.sival_ptr = &done, .sigev_notify = SIGEV_THREAD, .sigev_notify_function = post};
    SHOW(timer_create(CLOCK_REALTIME, &in_thread, &timers[2]) ?: timer_settime(timers[2], 0, &soon, 0) ?: sem_wait(&done));
}

static void signal_descriptor(void) {
    sigset_t set = block(SIGUSR1), children = block(SIGCHLD);
    int fd = signalfd(-1, &set, 0), epoll = epoll_create1(0), parent = getpid();
    struct signalfd_siginfo info[2];
    SHOW(is_readable(fd));
    raise(SIGUSR1);
    int id = fork();
    if (id == 0) {
        /* The parent's pending signal is not the child's. */
        SHOW(is_readable(fd));
        kill(getpid(), SIGUSR1);
        SHOW(read(fd, info, sizeof info));
        _exit(5);
    }
    int ended = signalfd(-1, &children, 0);
    SHOW(read(ended, info, sizeof info) && info->ssi_pid == id && info->ssi_code == CLD_EXITED ? info->ssi_status : 0);
    SHOW(is_readable(fd));
    SHOW(read(fd, info, 8));
    SHOW(read(fd, info, sizeof info) == sizeof *info ? info->ssi_signo : 0);
    SHOW(is_readable(fd));
    epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &(struct epoll_event){EPOLLIN});
    if ((id = fork()) == 0) _exit(usleep(1000) ?: kill(parent, SIGUSR1));
    SHOW(epoll_wait(epoll, &(struct epoll_event){0}, 1, -1));
    SHOW(read(fd, info, sizeof info) && info->ssi_pid == id && info->ssi_code == SI_USER && info->ssi_uid == getuid());
    fcntl(fd, F_SETFL, O_NONBLOCK);
    SHOW(read(fd, info, sizeof info));
}

static void shared_memory(void) {
    struct shmid_ds status;
    int key = ftok(".", 'o'), id = shmget(key, 5000, IPC_CREAT | IPC_EXCL | 0600);
    char *first = shmat(id, 0, 0), *second = shmat(id, 0, SHM_RDONLY);
    SHOW(shmget(key, 0, 0) == id);
    SHOW(shmget(key, 5000, IPC_CREAT | IPC_EXCL));
    SHOW(shmget(key, 9000, 0));
    SHOW(shmctl(id, IPC_RMID, 0));
    SHOW(shmget(key, 0, 0));
    int child = fork();
    if (child == 0) _exit(first[4999] = shmctl(id, IPC_STAT, &status) ?: status.shm_nattch);
    SHOW(status_of(child));
    SHOW(second[4999]);
    SHOW(shmdt(first));
    SHOW(shmdt(first));
    shmctl(id, IPC_STAT, &status);
    printf("%zu %lu %o %d\n", status.shm_segsz, status.shm_nattch, status.shm_perm.mode, status.shm_cpid == getpid());
    SHOW(shmdt(second));
    SHOW(shmctl(id, IPC_STAT, &status));
}

static void shared_semaphore(void) {
    int id = shmget(IPC_PRIVATE, sizeof(sem_t), 0600);
    sem_t *semaphore = shmat(id, 0, 0);
    SHOW(shmctl(id, IPC_RMID, 0) ?: sem_init(semaphore, 1, 0));
    if (fork() == 0) _exit(usleep(1000) ?: sem_post(shmat(id, 0, 0)));
    SHOW(sem_wait(semaphore));
}

static int start_sleeper(void) {
    int id = fork();
    if (id == 0) _exit(pause());
    return id;
}

static void groups(void) {
    int leader = start_sleeper(), member = start_sleeper(), other = start_sleeper();
    SHOW(setpgid(member, leader));
    SHOW(setpgid(leader, 0) ?: setpgid(member, leader));
    SHOW(getpgid(member) == leader && getpgid(other) == getpgrp() && getsid(member) == getsid(0));
    SHOW(killpg(leader, SIGTERM));
    SHOW(status_of(-leader) + status_of(-leader));
    SHOW(status_of(-leader));
    SHOW(killpg(leader, 0));
    SHOW(waitpid(other, 0, WNOHANG));
    SHOW(kill(other, SIGKILL) ?: status_of(other));
    if ((leader = fork()) == 0) {
        SHOW(setsid() == getpid() && getsid(0) == getpid() && getpgrp() == getpid());
        SHOW(setsid());
        SHOW(setpgid(0, 0));
        kill(0, SIGTERM);
    }
    SHOW(status_of(leader));
}

static void locks(void) {
    for (int uses_fcntl = 0; uses_fcntl < 2; uses_fcntl++) {
        struct flock whole = {F_WRLCK};
        int fd = open("lock", O_CREAT | O_RDWR, 0600), tried[2];
        SHOW(pipe(tried) ?: (uses_fcntl ? fcntl(fd, F_SETLKW, &whole) : flock(fd, LOCK_EX)));
        int id = fork();
        if (id == 0) {
            close(fd);
            fd = open("lock", O_RDWR);
            SHOW(uses_fcntl ? fcntl(fd, F_SETLK, &whole) : flock(fd, LOCK_SH | LOCK_NB));
            close(tried[1]);
            SHOW(uses_fcntl ? fcntl(fd, F_SETLKW, &whole) : flock(fd, LOCK_SH));
            _exit(0);
        }
        close(tried[1]);
        SHOW(read(tried[0], tried, 1) ?: usleep(5000));
        uses_fcntl ? close(fd) : flock(fd, LOCK_UN);
        SHOW(status_of(id));
    }
}

static void unix_sockets(void) {
    struct sockaddr_un path = {AF_UNIX, "db.sock"}, other = {AF_UNIX, "./db.sock"}, name;
    int listener = socket(AF_UNIX, SOCK_STREAM, 0), client = socket(AF_UNIX, SOCK_STREAM, 0);
    struct ucred peer;
    struct stat status;
    char bytes[5] = "";
    SHOW(bind(listener, (void *)&path, sizeof path));
    SHOW(bind(client, (void *)&path, sizeof path));
    SHOW(chmod("db.sock", 0700) ?: stat("db.sock", &status) ?: status.st_mode);
    SHOW(connect(client, (void *)&other, sizeof other));
    SHOW(listen(listener, 0));
    int id = fork();
    if (id == 0) {
        /* The queue is full after the first connection, so the second waits. */
        int result = usleep(1000) ?: connect(client, (void *)&other, sizeof other) ?: write(client, "ping", 4);
        _exit(result + connect(socket(AF_UNIX, SOCK_STREAM, 0), (void *)&path, sizeof path));
    }
    socklen_t length = sizeof name;
    int server = accept(listener, (void *)&name, &length);
    SHOW(length);
    SHOW(read(server, bytes, 4) == 4 && !strcmp(bytes, "ping") ? status_of(id) : 0);
    SHOW(getpeername(client, (void *)&name, (length = sizeof name, &length)) ?: strcmp(name.sun_path, "db.sock") ?: length);
    SHOW(getsockopt(server, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof peer}) ?: peer.uid == getuid());
    close(listener);
    SHOW(connect(socket(AF_UNIX, SOCK_STREAM, 0), (void *)&path, sizeof path));
    SHOW(unlink("db.sock"));

    int receiver = socket(AF_UNIX, SOCK_DGRAM, 0), sender = socket(AF_UNIX, SOCK_DGRAM, 0);
    SHOW(bind(receiver, (void *)&path, sizeof(sa_family_t)) ?: getsockname(receiver, (void *)&name, (length = sizeof name, &length)));
    SHOW(bind(sender, (void *)&name, length));
    SHOW(sendto(sender, "log", 3, 0, (void *)&name, length) == 3 ? recv(receiver, bytes, 4, 0) : 0);
}

static void loopback(void) {
    struct sockaddr_in address = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
    int listener = socket(AF_INET, SOCK_STREAM, 0), client = socket(AF_INET, SOCK_STREAM, 0);
    char bytes[5] = "";
    SHOW(bind(listener, (void *)&address, sizeof address) ?: listen(listener, 1));
    getsockname(listener, (void *)&address, &(socklen_t){sizeof address});
    SHOW(is_readable(listener));
    SHOW(connect(client, (void *)&address, sizeof address) ?: write(client, "ping", 4));
    SHOW(poll(&(struct pollfd){listener, POLLIN}, 1, -1));
    int server = accept(listener, 0, 0);
    SHOW(is_readable(listener));
    SHOW(read(server, bytes, 4) == 4 && !strcmp(bytes, "ping"));
    SHOW(write(server, "pong", 4) == 4 && read(client, bytes, 4) == 4 && !strcmp(bytes, "pong"));
    int file = open("file", O_RDWR | O_CREAT, 0600);
    off_t offset = 2;
    SHOW(write(file, "..data", 6) == 6 ? sendfile(server, file, &offset, 3) : 0);
    SHOW(sendfile(server, file, &offset, 100));
    SHOW(sendfile(server, file, &offset, 100) ?: offset);
    SHOW(recv(client, bytes, 4, MSG_WAITALL) == 4 && !strcmp(bytes, "data"));
    close(server);
    SHOW(read(client, bytes, 4));
}

/* Sends two bytes at a time with pauses, then more than a socket holds, and ends in the middle of the last read. */
static void receive_in_pieces(int reader, int writer) {
    static char large[1 << 20];
    if (!fork()) {
        for (char *piece = "abcdefghij"; *piece; piece += 2) send(writer, piece, 2, 0), usleep(20000);
        _exit(send(writer, large, sizeof large, 0) < 0);
    }
    close(writer);
    char first[4] = "", second[3] = "", third[5] = "";
    struct iovec buffers[] = {{second, 2}, {third, 4}};
    struct msghdr header = {.msg_iov = buffers, .msg_iovlen = 2, .msg_flags = -1};
    SHOW(recv(reader, first, 3, MSG_WAITALL));
    SHOW(recvmsg(reader, &header, MSG_WAITALL));
    printf("%s %s %s %d\n", first, second, third, header.msg_flags);
    SHOW(recv(reader, large, sizeof large, MSG_WAITALL));
    SHOW(recv(reader, first, 3, MSG_WAITALL));
    SHOW(recv(reader, first, 3, MSG_WAITALL));
    wait(0);
}

static void wait_all(void) {
    int pair[2], listener = socket(AF_INET, SOCK_STREAM, 0), client = socket(AF_INET, SOCK_STREAM, 0);
    socketpair(AF_UNIX, SOCK_STREAM, 0, pair);
    receive_in_pieces(pair[0], pair[1]);

    struct sockaddr_in address = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
    SHOW(bind(listener, (void *)&address, sizeof address) ?: listen(listener, 1));
    getsockname(listener, (void *)&address, &(socklen_t){sizeof address});
    SHOW(connect(client, (void *)&address, sizeof address) ?: write(client, "ab", 2));
    int server = accept(listener, 0, 0);
    setsockopt(server, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){0, 50000}, sizeof(struct timeval));
    SHOW(recv(server, (char[4]){0}, 4, MSG_WAITALL));
    receive_in_pieces(client, server);
}

static void interfaces(void) {
    struct ifaddrs *list;
    SHOW(getifaddrs(&list));
    for (; list; list = list->ifa_next) {
        struct sockaddr_in *address = (void *)list->ifa_addr, *mask = (void *)list->ifa_netmask;
        if (address && address->sin_family == AF_INET && address->sin_addr.s_addr == htonl(INADDR_LOOPBACK))
            printf("%s %x %x\n", list->ifa_name, mask->sin_addr.s_addr, list->ifa_flags & (IFF_UP | IFF_LOOPBACK));
    }
}

static void proc_files(void) {
    char path[64], text[4096];
    struct stat status;
    for (int i = 0; i < 3; i++) {
        sprintf(path, "/proc/%d/%s", getpid(), (char *[]){"stat", "statm", "absent"}[i]);
        SHOW(stat(path, &status) ?: status.st_mode);
        SHOW(access(path, R_OK));
        SHOW(read(open(path, O_RDONLY), text, sizeof text) > 0);
    }
    SHOW(stat("/proc/self/", &status) ?: status.st_mode);
    SHOW(atoi(realpath("/proc/self", text) + strlen("/proc/")) == getpid());
    SHOW(!strcmp(realpath("/proc/self/exe", text), program_invocation_name));
}

static void limits(void) {
    struct rlimit limit;
    SHOW(setrlimit(RLIMIT_NOFILE, &(struct rlimit){9, 8}));
    SHOW(setrlimit(RLIMIT_NOFILE, &(struct rlimit){3, 8}));
    SHOW(dup(0));
    int id = fork();
    if (id == 0) _exit(prlimit(getpid(), RLIMIT_NOFILE, 0, &limit) ?: limit.rlim_cur * limit.rlim_max);
    SHOW(status_of(id));
}

/* Whether the file's ctime has changed since the last call. The sleep outlasts a tick of the kernel's coarse clock. */
static int has_new_ctime(int fd) {
    static struct timespec last;
    struct stat status;
    fstat(fd, &status);
    int is_new = memcmp(&last, &status.st_ctim, sizeof last) != 0;
    last = status.st_ctim;
    usleep(20000);
    return is_new;
}

/* The workers of gunicorn show that they are alive by fchmod on a removed file. */
static void change_times(void) {
    int fd = open("a", O_CREAT | O_RDWR, 0600);
    has_new_ctime(fd);
    SHOW(has_new_ctime(fd));
    SHOW(chmod("a", 0644) ?: has_new_ctime(fd));
    SHOW(rename("a", "b") ?: has_new_ctime(fd));
    SHOW(unlink("b") ?: has_new_ctime(fd));
    SHOW(fchmod(fd, 1) ?: has_new_ctime(fd));
    SHOW(fchown(fd, getuid(), getgid()) ?: has_new_ctime(fd));
    SHOW(futimens(fd, 0) ?: has_new_ctime(fd));
}

/* The journal commits the removal during the sleep. */
static void removed_file(void) {
    struct stat before, after;
    int fd = open("a", O_CREAT | O_RDWR, 0600);
    SHOW(unlink("a") ?: fstat(fd, &before) ?: sleep(6) ?: fstat(fd, &after));
    SHOW(after.st_ino == before.st_ino && after.st_ctime == before.st_ctime && after.st_nlink == 0);
}

static void *compare_thread_ids(void *unused) {
    for (int i = 0; i < 2; i++) SHOW((syscall(SYS_gettid) == gettid()) + (syscall(SYS_gettid) == getpid()));
    return unused;
}

static void thread_ids(void) {
    pthread_t id;
    compare_thread_ids(0);
    pthread_create(&id, 0, compare_thread_ids, 0);
    pthread_join(id, 0);
    if (fork() == 0) _exit(!!compare_thread_ids(0));
    SHOW(status_of(-1));
    /* This call has six arguments. */
    SHOW(syscall(SYS_mmap, 0, 4096, 1, 2, open("/proc/self/exe", O_RDONLY), 1));
}

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static volatile int is_done;

static void *finish_later(void *unused) {
    usleep(3000);
    pthread_mutex_lock(&mutex);
    is_done = 1;
    pthread_mutex_unlock(&mutex);
    return unused;
}

static void spin_on_flag(void) {
    pthread_create(&(pthread_t){0}, 0, finish_later, 0);
    while (!is_done) {
        pthread_mutex_lock(&mutex);
        pthread_mutex_unlock(&mutex);
    }
    SHOW(is_done);
}

static long nanoseconds(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000000000 + time.tv_nsec;
}

/* The .NET runtime measures the speed of a function in this way. */
static void calibration(void) {
    long rounds = 8, took = 0;
    while (took <= 1000 && (rounds *= 2) < 1 << 20) {
        took = nanoseconds();
        for (volatile long i = 0; i < rounds; i++) {}
        took = nanoseconds() - took;
    }
    SHOW(took > 1000);
}

/* The output of the remaining functions depends on the machine or on the run. */

static void timed_spin(void) {
    spin_on_flag();
    SHOW(nanoseconds());
}

/* A JVM's stubs restore the flags in this way. The loop lasts until the watchdog has interrupted it. */
static void restored_flags(void) {
    pthread_create(&(pthread_t){0}, 0, finish_later, 0);
#ifdef __x86_64__
    for (long i = 0; i < 100000000; i++) __asm__ volatile("sub $128, %%rsp; push $0x202; popf; add $128, %%rsp" ::: "cc");
#endif
    SHOW(1);
}

static void real_sockets(void) {
    struct sockaddr_un stream = {AF_UNIX, "stream"}, datagram = {AF_UNIX, "datagram"};
    SHOW(connect(socket(AF_UNIX, SOCK_STREAM, 0), (void *)&stream, sizeof stream));
    SHOW(sendto(socket(AF_UNIX, SOCK_DGRAM, 0), "x", 1, 0, (void *)&datagram, sizeof datagram));
}

static void user(void) {
    struct stat status;
    struct rlimit limit;
    int fd = creat("file", 0600);
    SHOW(getuid() + geteuid() + getgid() + getauxval(AT_UID));
    SHOW(fstat(fd, &status) ?: status.st_uid);
    SHOW(stat(".", &status) ?: status.st_gid);
    SHOW(chown("file", getuid(), getgid()) + fchown(fd, getuid(), -1) + setuid(getuid()));
    SHOW(chown("file", 0, 0));
    SHOW(setuid(0));
    SHOW(setrlimit(RLIMIT_NOFILE, &(struct rlimit){2000, 2000}));
    SHOW(getrlimit(RLIMIT_NOFILE, &limit) ?: limit.rlim_max);
    SHOW(access("/sys/kernel", F_OK));
    puts(getpwuid(getuid())->pw_name);
}

#ifdef __x86_64__
__attribute__((target("rdrnd")))
#endif
static void processor_random(void) {
    unsigned short small;
    unsigned medium;
    unsigned long long large;
    int count = _rdrand16_step(&small) + _rdrand32_step(&medium) + _rdrand64_step(&large);
    printf("%d %x %x %llx\n", count, small, medium, large);
}

/* The defaults of the three options of keepalive are settings of the machine, so only values that were set are read. */
static void tcp_timeouts(void) {
    int fd = socket(AF_INET, SOCK_STREAM, 0), value;
    int names[] = {TCP_KEEPIDLE, TCP_KEEPINTVL, TCP_KEEPCNT, TCP_USER_TIMEOUT}, values[] = {1, -1, 0, 127, 128, 32767, 32768};
    for (int i = 0; i < 4; i++) {
        for (int j = 0; j < 7; j++) {
            SHOW(setsockopt(fd, IPPROTO_TCP, names[i], &values[j], 4));
            SHOW(getsockopt(fd, IPPROTO_TCP, names[i], &value, &(socklen_t){4}) ?: value);
        }
        SHOW(setsockopt(fd, IPPROTO_TCP, names[i], values, 2));
    }
}

/* Runs a command as on a processor whose `cpuid` cannot fault. */
static int without_cpuid_faults(char **command) {
    struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_arch_prctl, 0, 3),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 0x1012, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | ENODEV),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    struct sock_fprog filter = {sizeof code / sizeof *code, code};
    return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) || prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) || execv(*command, command);
}

int main(int count, char **arguments) {
    setbuf(stdout, 0);
    if (count > 2 && !strcmp(arguments[1], "without_cpuid_faults")) return without_cpuid_faults(arguments + 2);
#define CASE(name) if (count == 2 && !strcmp(arguments[1], #name)) return name(), 0;
    CASE(child) CASE(first_thread_exits) CASE(crash) CASE(interruptions) CASE(timer_descriptor) CASE(signal_timers)
    CASE(signal_descriptor) CASE(shared_memory) CASE(groups) CASE(locks) CASE(unix_sockets) CASE(loopback) CASE(interfaces)
    CASE(proc_files) CASE(limits) CASE(thread_ids) CASE(spin_on_flag) CASE(calibration) CASE(shared_semaphore)
    CASE(change_times) CASE(removed_file) CASE(timed_spin) CASE(restored_flags) CASE(real_sockets) CASE(user) CASE(processor_random) CASE(tcp_timeouts)
    CASE(wait_all)
    return 9;
}
