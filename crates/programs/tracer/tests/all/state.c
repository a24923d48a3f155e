/* Builds state in the kernel, prints a line at which a test may restore the program, and then shows that state.
 * The argument names the function. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "processor.h"

#define SHOW(expression) (errno = 0, show(#expression, (long)(expression)))

static void show(const char *text, long value) { printf("%s = %ld %s\n", text, value, value < 0 ? strerror(errno) : ""); }

static char text[1 << 16];

static int watch(int set, int count, unsigned events, int data) {
    int fd = eventfd(count, EFD_NONBLOCK);
    epoll_ctl(set, EPOLL_CTL_ADD, fd, &(struct epoll_event){events, {.u64 = data}});
    return fd;
}

/* The data of the ready events, as the bits of a number. */
static int ready(int set, int room) {
    struct epoll_event events[8];
    int bits = 0;
    for (int count = epoll_wait(set, events, room, 0); count > 0; count--) bits |= 1 << events[count - 1].data.u64;
    return bits;
}

static void edges(void) {
    int set = epoll_create1(0), seen = watch(set, 1, EPOLLIN | EPOLLET, 0);
    SHOW(ready(set, 8));
    watch(set, 1, EPOLLIN | EPOLLET, 1), watch(set, 1, EPOLLIN, 2), watch(set, 1, EPOLLIN | EPOLLET, 3), puts("added");
    SHOW(ready(set, 8)), SHOW(ready(set, 8)), SHOW(eventfd_write(seen, 1)), SHOW(ready(set, 8));
    watch(set, 1, EPOLLIN | EPOLLET, 4), watch(set, 1, EPOLLIN, 5), eventfd_write(seen, 1);
    int all = 0;
    for (int turn = 0; turn < 4; turn++) all |= ready(set, 1), puts("one event");
    SHOW(all), SHOW(ready(set, 8));
}

/* Linux prints "0 1" twice, because the drained descriptor keeps its place. */
static void event_order(void) {
    struct epoll_event events[2];
    for (int room = 2; room > 0; room--) {
        int set = epoll_create1(0), first = watch(set, 1, EPOLLIN, 0), second = watch(set, 0, EPOLLIN, 1);
        epoll_wait(set, events, 2, 0), read(first, text, 8), puts("drained");
        eventfd_write(second, 1), eventfd_write(first, 1), epoll_wait(set, events, room, 0);
        printf("%d\n", events[0].data.u32);
    }
}

static void pipes_and_pairs(void) {
    int ends[2], ended[2], pair[2], reset[2], size = 5000;
    pipe2(ends, O_NONBLOCK), fcntl(ends[0], F_SETPIPE_SZ, 8192), write(ends[1], "abc", 3);
    pipe(ended), write(ended[1], "z", 1), close(ended[1]);
    socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair), socketpair(AF_UNIX, SOCK_STREAM, 0, reset);
    setsockopt(pair[0], SOL_SOCKET, SO_SNDBUF, &size, sizeof size);
    for (int count = 0; count < 3; count++) write(pair[0], "de", 2);
    write(pair[1], "f", 1), shutdown(pair[1], SHUT_WR), write(reset[0], "g", 1), close(reset[1]);
    puts("filled");
    SHOW(read(ends[0], text, 9)), SHOW(write(ends[1], text, 9000)), SHOW(read(ends[0], text, 9000)), SHOW(read(ends[0], text, 9));
    struct pollfd entry = {ended[0], POLLIN};
    SHOW(poll(&entry, 1, 0)), SHOW(entry.revents), SHOW(read(ended[0], text, 9)), SHOW(read(ended[0], text, 9));
    SHOW(read(pair[0], text, 9)), SHOW(read(pair[0], text, 9)), SHOW(read(reset[0], text, 9));
    int count = 0;
    while (write(pair[0], "h", 1) == 1) count++;
    SHOW(count), SHOW(read(pair[1], text, 99));
}

static void open_files(void) {
    int file = open("a", O_CREAT | O_RDWR, 0400), copy = dup(file), other = open("b", O_CREAT | O_RDWR | O_APPEND | O_CLOEXEC, 0600);
    int memory = memfd_create("name", 0);
    write(file, "0123456789", 10), lseek(file, 2, SEEK_SET), write(memory, "mn", 2), link("b", "c");
    flock(other, LOCK_EX), fcntl(file, F_SETLK, &(struct flock){F_WRLCK, SEEK_SET, 3, 4});
    mkdir("d", 0700), chdir("d"), symlink("../a", "e"), chmod(".", 0500), umask(077), puts("opened");
    SHOW(read(file, text, 3)), SHOW(lseek(copy, 0, SEEK_CUR)), SHOW(write(file, "x", 1)), SHOW(pread(memory, text, 9, 0));
    SHOW(fcntl(file, F_GETFD)), SHOW(fcntl(other, F_GETFD)), SHOW(fcntl(other, F_GETFL) & O_APPEND), SHOW(umask(0));
    struct stat status;
    SHOW(stat("e", &status)), SHOW(status.st_mode), SHOW(stat(".", &status)), SHOW(status.st_mode), chmod(".", 0700);
    SHOW(write(other, "y", 1)), SHOW(stat("../c", &status)), SHOW(status.st_nlink), SHOW(status.st_size);
    if (!fork()) {
        struct flock lock = {F_RDLCK};
        SHOW(fcntl(file, F_GETLK, &lock)), SHOW(lock.l_start), SHOW(lock.l_len), SHOW(flock(open("../b", O_RDONLY), LOCK_SH | LOCK_NB));
        exit(0);
    }
    wait(0);
}

static void address_space(void) {
    int protection = PROT_READ | PROT_WRITE, file = open("a", O_CREAT | O_RDWR, 0600), removed = open("b", O_CREAT | O_RDWR, 0600);
    write(file, "file", 4), write(removed, "removed", 7);
    char *shared = mmap(0, 64 << 20, protection, MAP_SHARED | MAP_ANONYMOUS, -1, 0), *of_file = mmap(0, 4096, protection, MAP_SHARED, file, 0);
    char *zeroed = mmap(0, 4096, protection, MAP_PRIVATE, file, 0), *of_removed = mmap(0, 8192, PROT_READ, MAP_PRIVATE, removed, 0);
    char *hidden = mmap(0, 16 << 20, protection, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    close(removed), unlink("b"), memset(zeroed, 0, 4), memset(hidden, 7, 8 << 20), mprotect(hidden, 4096, PROT_NONE);
    madvise(hidden + 4096, 4096, MADV_WIPEONFORK), syscall(SYS_membarrier, 16, 0, 0);
    if (!fork()) shared[40 << 20] = 5, exit(0);
    wait(0), puts("mapped");
    SHOW(shared[40 << 20]), SHOW(*zeroed), SHOW(*of_removed), SHOW(write(file, hidden, 1)), SHOW(syscall(SYS_membarrier, 8, 0, 0));
    *of_file = 'F', SHOW(pread(file, text, 1, 0)), SHOW(*text), mprotect(hidden, 4096, PROT_READ), SHOW(*hidden);
    if (!fork()) SHOW(hidden[4096]), SHOW(hidden[8192]), shared[1] = 6, exit(0);
    wait(0), SHOW(shared[1]), madvise(hidden, 4096, MADV_DONTNEED), SHOW(*hidden);
}

/* Python's multiprocessing removes the names of its semaphores if it forks, and keeps its shared values in a removed file. */
static void process_pool(void) {
    char name[32];
    sprintf(name, "/odradek-test-%d", getpid());
    sem_t *removed = sem_open(name, O_CREAT, 0600, 0);
    sem_unlink(name);
    sem_t *named = sem_open(name, O_CREAT, 0600, 2);
    int arena = open("arena", O_CREAT | O_RDWR | O_NOFOLLOW, 0600);
    unlink("arena"), ftruncate(arena, 4096);
    char *value = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, arena, 0);
    if (!fork()) sem_wait(removed), sem_post(sem_open(name, 0)), *value += 1, exit(0);
    *value = 4, puts("forked"), sem_post(removed), wait(0);
    int count, file = open(strcat(strcpy(text, "/dev/shm/sem."), name + 1), O_RDONLY);
    SHOW(*value), SHOW(pread(arena, text, 1, 0)), SHOW(*text), sem_getvalue(named, &count), SHOW(count);
    SHOW(read(file, &count, sizeof count)), SHOW(count), sem_unlink(name);
}

static void on_signal(int signal) {
    stack_t stack;
    sigaltstack(0, &stack), SHOW(signal), SHOW(stack.ss_flags), sigaltstack(0, &stack), SHOW(stack.ss_flags);
}

static void *named_thread(void *argument) {
    prctl(PR_SET_NAME, "worker"), _mm_setcsr(_mm_getcsr() | _MM_ROUND_UP), puts("named");
    prctl(PR_GET_NAME, text), puts(text), SHOW(_mm_getcsr() & _MM_ROUND_MASK);
    return argument;
}

static void threads_and_signals(void) {
    static char stack[1 << 16];
    sigset_t set;
    pthread_t thread;
    sigaltstack(&(stack_t){stack, 0, sizeof stack}, 0), sigemptyset(&set), sigaddset(&set, SIGUSR1), sigaddset(&set, SIGUSR2);
    struct sigaction action = {.sa_handler = on_signal, .sa_flags = SA_ONSTACK, .sa_mask = set};
    sigaction(SIGUSR1, &action, 0), sigaction(SIGUSR2, &action, 0), signal(SIGPIPE, SIG_IGN), sigprocmask(SIG_BLOCK, &set, 0);
    raise(SIGUSR1), kill(getpid(), SIGUSR2), setrlimit(RLIMIT_NOFILE, &(struct rlimit){20, 20}), puts("pending");
    pthread_create(&thread, 0, named_thread, 0), pthread_join(thread, 0), SHOW(_mm_getcsr() & _MM_ROUND_MASK);
    sigprocmask(SIG_UNBLOCK, &set, 0), SHOW(signal(SIGPIPE, SIG_DFL) == SIG_IGN), SHOW(dup2(1, 30));
}

static void family(void) {
    int input[2], orphan[2], status;
    pipe2(input, O_CLOEXEC), pipe2(orphan, O_CLOEXEC);
    int zombie = fork();
    if (!zombie) {
        if (!fork()) close(input[1]), read(orphan[0], text, 1), write(orphan[1], "o", 1), exit(0);
        exit(3);
    }
    int shell = fork();
    if (!shell) dup2(input[0], 0), execl("/bin/sh", "sh", "-c", "read line; echo $line; exit 4", NULL);
    usleep(100000), puts("forked");
    write(input[1], "line\n", 5), waitpid(shell, &status, 0), SHOW(status), waitpid(zombie, &status, 0), SHOW(status);
    SHOW(write(orphan[1], "p", 1)), usleep(100000), SHOW(read(orphan[0], text, 1)), SHOW(*text);
}

static void parent_death_signal(void) {
    if (fork() == 0) {
        int signal = 0;
        prctl(PR_SET_PDEATHSIG, SIGUSR1), puts("set");
        prctl(PR_GET_PDEATHSIG, &signal), SHOW(signal), _exit(0);
    }
    wait(NULL);
}

static void unsaved_option(void) { puts("before"), prctl(PR_SET_CHILD_SUBREAPER, 1), puts("after"); }

/* Computes for a while, and then appends each message of a connection to a file, and returns the length of that file. */
static void server(void) {
    /* A chain of multiplications takes about 600 million cycles on most processors, whereas the speed of an empty loop varies widely. */
    unsigned long value = 3;
    for (long count = 0; count < 150000000; count++) value = value * value + 1;
    volatile unsigned long result = value;
    int peer = socket(AF_INET, SOCK_STREAM, 0), log = open("log", O_CREAT | O_WRONLY | O_APPEND, 0600), length;
    connect(peer, (struct sockaddr *)&(struct sockaddr_in){AF_INET, htons(7), {htonl(0x0a000001)}}, sizeof(struct sockaddr_in));
    while ((length = read(peer, text, sizeof text)) > 0) {
        write(log, text, length), fsync(log), printf("%ld\n", (long)lseek(log, 0, SEEK_END));
        if (*text == '?') printf("%ld\n", (long)read(open("original", O_RDONLY), text, 99));
    }
}

int main(int count, char **arguments) {
    setbuf(stdout, 0);
#define CASE(name) if (count == 2 && !strcmp(arguments[1], #name)) return name(), 0;
    CASE(edges) CASE(event_order) CASE(pipes_and_pairs) CASE(open_files) CASE(address_space) CASE(threads_and_signals) CASE(family)
    CASE(parent_death_signal) CASE(unsaved_option) CASE(server) CASE(process_pool)
    return 9;
}
