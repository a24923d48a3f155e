// The program that the tests' shell scripts use to reach the simulated network.
//
//   client send HOST PORT   copies standard input to a connection, half-closes it, and prints all that arrives
//   client ping HOST PORT   sends one ApiVersions request, and waits for the response
//   client hold HOST PORT   connects, and waits until the connection ends
//   client probe HOST PORT  like hold, with a keepalive probe after 2 s and a timeout 2 s later
//   client map FILE         changes the first byte of a file through a shared mapping
//   client produce KEY...   writes a record with each key to orders/0 at localhost:9092
//   client serve HOST PORT  listens; greets each peer by name, and sends back all that arrives
//   client count HOST PORT SECONDS  listens; begins to accept after a delay, and sends each peer the number of its bytes
//   client ignore HOST PORT listens; closes each connection after a second without reading it
//   client http HOST PORT   listens; responds to each request with status 204
//   client spin             loops without a system call
//   client await            counts until another process sets a flag after 3 ms, and prints the count
//   client block            waits for a lock that it holds itself
//   client forbid COMMAND   runs a command on a machine that forbids ptrace
#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

static unsigned char buffer[1 << 16], *end = buffer;

static long check(long result) {
    if (result < 0) fprintf(stderr, "%s\n", strerror(errno)), exit(1);
    return result;
}

static int dial(const char *host, const char *port) {
    struct addrinfo hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM}, *found;
    if (getaddrinfo(host, port, &hints, &found)) exit(2);
    int fd = check(socket(AF_INET, SOCK_STREAM, 0));
    check(connect(fd, found->ai_addr, found->ai_addrlen));
    return fd;
}

static void copy(int from, int to) {
    for (long length; (length = check(read(from, buffer, sizeof buffer)));)
        for (long done = 0; done < length;) done += check(write(to, buffer + done, length - done));
}

static void serve(const char *mode, const char *host, const char *port, int delay) {
    struct addrinfo hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM}, *found;
    if (getaddrinfo(host, port, &hints, &found)) exit(2);
    int listener = check(socket(AF_INET, SOCK_STREAM, 0));
    check(bind(listener, found->ai_addr, found->ai_addrlen)), check(listen(listener, 1)), sleep(delay);
    for (;;) {
        struct sockaddr peer;
        char own_name[64], peer_name[64];
        int fd = check(accept(listener, &peer, &(socklen_t){sizeof peer}));
        long total = 0;
        if (!strcmp(mode, "serve")) {
            gethostname(own_name, sizeof own_name), getnameinfo(&peer, sizeof peer, peer_name, sizeof peer_name, 0, 0, 0);
            dprintf(fd, "%s greets %s: ", own_name, peer_name), copy(fd, fd);
        } else if (!strcmp(mode, "count")) {
            for (long length; (length = check(read(fd, buffer, sizeof buffer)));) total += length;
            dprintf(fd, "%ld\n", total);
        } else if (!strcmp(mode, "http")) {
            check(read(fd, buffer, sizeof buffer)), dprintf(fd, "HTTP/1.1 204 No Content\r\n\r\n");
        } else {
            sleep(1);
        }
        close(fd);
    }
}

static unsigned char *put_at(unsigned char *at, uint64_t value, int size) {
    while (size--) *at++ = value >> 8 * size;
    return at;
}

// Appends a big-endian number, and returns its position.
static unsigned char *put(uint64_t value, int size) { return (end = put_at(end, value, size)) - size; }
static void put_text(const char *text) { end = (unsigned char *)stpcpy((char *)end, text); }
static void fill_length(unsigned char *at) { put_at(at, end - at - 4, 4); }
static void begin_request(int api, int version) { end = buffer, put(0, 4), put(api, 2), put(version, 2), put(1, 4), put(-1, 2); }

static void exchange(int fd) {
    fill_length(buffer);
    check(write(fd, buffer, end - buffer));
    if (!check(read(fd, buffer, sizeof buffer))) fputs("closed\n", stderr), exit(1);
}

static uint32_t crc32c(const unsigned char *from) {
    uint32_t crc = -1;
    while (from < end) {
        crc ^= *from++;
        for (int bit = 0; bit < 8; bit++) crc = crc >> 1 ^ (crc & 1 ? 0x82f63b78 : 0);
    }
    return ~crc;
}

// Sends Produce v3 with one record. The key must be shorter than 58 bytes.
static void produce(int fd, const char *key) {
    begin_request(0, 3);
    put(-1, 2), put(-1, 2), put(5000, 4), put(1, 4), put(6, 2), put_text("orders"), put(1, 4), put(0, 4);
    unsigned char *records = put(0, 4), *batch = (put(0, 8), put(0, 4)), *crc = (put(-1, 4), put(2, 1), put(0, 4));
    put(0, 2), put(0, 4), put(1700000000000, 8), put(1700000000000, 8), put(-1, 8), put(-1, 2), put(-1, 4), put(1, 4);
    put(2 * (6 + strlen(key)), 1), put(0, 3), put(2 * strlen(key), 1), put_text(key), put(0, 2);
    fill_length(records), fill_length(batch), put_at(crc, crc32c(crc + 4), 4);
    exchange(fd);
    if (buffer[28] || buffer[29]) fprintf(stderr, "error %d\n", buffer[29]), exit(1);
}

static void forbid_ptrace(void) {
    struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_ptrace, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    check(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0));
    check(prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &(struct sock_fprog){4, code}));
}

static void keep_alive(int fd) {
    check(setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &(int){1}, 4));
    check(setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &(int){2}, 4));
    check(setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &(int){1}, 4));
    check(setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &(int){2}, 4));
}

static int await_flag(void) {
    volatile int *flag = mmap(0, sizeof *flag, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (!fork()) return usleep(3000), *flag = 1, 0;
    long passes = 0;
    while (!*flag) passes++;
    return printf("%ld passes\n", passes), 0;
}

int main(int count, char **words) {
    if (!strcmp(words[1], "await")) return await_flag();
    if (!strcmp(words[1], "spin"))
        for (volatile int turns = 0;; turns ^= 1) {}
    if (!strcmp(words[1], "block")) check(dup2(syscall(SYS_memfd_create, "lock", 0), 9));
    while (!strcmp(words[1], "block")) check(flock(open("/proc/self/fd/9", O_RDONLY), LOCK_EX));
    if (!strcmp(words[1], "forbid")) forbid_ptrace(), check(execv(words[2], words + 2));
    if (!strcmp(words[1], "map"))
        return *(char *)mmap(0, 1, PROT_WRITE, MAP_SHARED, check(open(words[2], O_RDWR)), 0) = 'N', 0;
    if (!strcmp(words[1], "produce")) {
        int fd = dial("localhost", "9092");
        for (int index = 2; index < count; index++) produce(fd, words[index]);
        return 0;
    }
    if (strstr("serve count ignore http", words[1])) serve(words[1], words[2], words[3], count > 4 ? atoi(words[4]) : 0);
    int fd = dial(words[2], words[3]);
    if (!strcmp(words[1], "ping")) return begin_request(18, 0), exchange(fd), 0;
    if (!strcmp(words[1], "probe")) keep_alive(fd);
    if (!strcmp(words[1], "send")) copy(0, fd), check(shutdown(fd, SHUT_WR));
    copy(fd, 1);
}
