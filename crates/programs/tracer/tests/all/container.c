/* Asserts what a program sees in a container. The argument names the function. Each prints a line after each assertion, at which a
 * test may restore it from a checkpoint. */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#define CHECK(condition) (errno = 0, (condition) ? puts(#condition) : (printf("FAILED: %s: %m\n", #condition), exit(1), 0))
#define FAILS(call, error) CHECK((call) == -1 && errno == error)

static char text[1 << 16];

static int has(const char *path, int mode, int user, int group) {
    struct stat status;
    return !lstat(path, &status) && (status.st_mode & 07777) == mode && status.st_uid == user && status.st_gid == group;
}

static int touch(const char *path, int mode) {
    int fd = open(path, O_WRONLY | O_CREAT | O_APPEND, mode);
    return fd < 0 || write(fd, "x", 1) != 1 ? -1 : close(fd);
}

static char *content(const char *path) {
    int fd = open(path, O_RDONLY);
    text[fd < 0 ? 0 : read(fd, text, sizeof text - 1)] = 0;
    return close(fd), text;
}

static int status_of(int child) {
    int status;
    return waitpid(child, &status, 0) > 0 ? status : -1;
}

/* Root also runs this function natively. */
static void permissions(void) {
    umask(022), chmod(".", 0755);
    CHECK(!touch("fixed", 0444) && !touch("fixed", 0) && has("fixed", 0444, 0, 0)), FAILS(access("fixed", X_OK), EACCES);
    CHECK(!mkdir("closed", 0) && !touch("closed/a", 0666) && has("closed/a", 0644, 0, 0));
    CHECK(!mkdir("shared", 0) && !chown("shared", 0, 9) && !chmod("shared", 03777) && !touch("shared/theirs", 0640));
    CHECK(!setgroups(1, (gid_t[]){9}) && !setgid(8) && !seteuid(7) && !seteuid(0) && !setuid(7)), FAILS(setuid(0), EPERM);
    FAILS(touch("new", 0600), EACCES), FAILS(touch("fixed", 0), EACCES), FAILS(access("fixed", W_OK), EACCES);
    FAILS(open("closed/a", O_RDONLY), EACCES), FAILS(chdir("closed"), EACCES), FAILS(rename("fixed", "shared/b"), EACCES);
    FAILS(chmod("fixed", 0666), EPERM), FAILS(unlink("shared/theirs"), EPERM), FAILS(unlink("absent"), ENOENT);
    FAILS(utimensat(AT_FDCWD, "fixed", 0, 0), EACCES), CHECK(!strcmp(content("shared/theirs"), "x"));
    CHECK(!mkdir("shared/own", 0700) && has("shared/own", 02700, 7, 9) && !symlink("a", "shared/link") && has("shared/link", 0777, 7, 9));
    int fd = creat("shared/own/a", 0400);
    CHECK(!fchown(fd, -1, 8) && !fchmod(fd, 0200) && has("shared/own/a", 0200, 7, 8));
    FAILS(fchown(fd, 0, -1), EPERM), FAILS(fchown(fd, -1, 5), EPERM), FAILS(open("shared/own/a", O_RDONLY), EACCES);
}

static void files(void) {
    struct dirent **entries;
    CHECK(has("/etc/secret", 0640, 7, 8) && has("/etc", 0755, 0, 0) && has("/dev/null", 0666, 0, 0) && has("/bound/file", 0644, 7, 8));
    CHECK(!touch("/etc/secret", 0) && has("/etc/secret", 0640, 7, 8) && !rename("/etc", "/moved") && !strcmp(content("/moved/secret"), "sx"));
    CHECK(!touch("/bound/file", 0) && !strcmp(content("/bound/file"), "bx") && !strcmp(content("/a/b/single"), "s"));
    FAILS(unlink("/a/b/single"), EBUSY), FAILS(rename("/bound", "/b"), EBUSY), CHECK(scandir("/a/b", &entries, 0, 0) == 3);
    FAILS(access("/../../bin/sh", F_OK), ENOENT), FAILS(access("/proc/self/root/bin/sh", F_OK), ENOENT), FAILS(access("/dev/kmsg", F_OK), ENOENT);
    CHECK(scandir("/dev", &entries, 0, 0) == 13 && !touch("/dev/shm/a", 0600) && !strcmp(content("/etc/hostname"), "test\n"));
    CHECK(strstr(content("/proc/self/maps"), " /program\n") && !strstr(text, "/image/") && strstr(content("/proc/self/status"), "Uid:\t0"));
    CHECK(!setrlimit(RLIMIT_NOFILE, &(struct rlimit){65536, 65536}));
}

static void is_root(void) { exit(geteuid() || strcmp(realpath("/proc/self/exe", 0), "/program")); }

static void execution(void) {
    char *words[] = {"name", "is_root", 0};
    FAILS(execv("/etc/secret", words), EACCES), chmod("/etc/secret", 0700), FAILS(execv("/etc/secret", words), ENOEXEC);
    FAILS(execv("/truncated", words), ENOEXEC), CHECK(!chmod("/program", 04755) && !setuid(7));
    for (int way = 0; way < 2; way++) {
        int child = fork();
        if (!child) _exit(way ? fexecve(open("/program", O_RDONLY | O_CLOEXEC), words, environ) : execv("/proc/self/exe", words));
        CHECK(status_of(child) == 0);
    }
}

static void stop(int signal) { _exit(signal); }

static void first_process(void) {
    CHECK(getpid() == 1 && getppid() == 0 && !raise(SIGTERM) && !kill(1, SIGKILL));
    if (!fork()) {
        if (!fork()) close(1), sleep(1), _exit(getppid() + touch("/proc/1/fd/1", 0));
        _exit(0);
    }
    CHECK(status_of(-1) == 0), CHECK(status_of(-1) == 1 << 8);
    CHECK(sleep(5) == 0), signal(SIGQUIT, stop), pause();
}

static int connected(int family, const char *host, int port) {
    struct sockaddr_in6 six = {AF_INET6, htons(port)};
    struct sockaddr_in four = {AF_INET, htons(port), {inet_addr(host)}};
    inet_pton(AF_INET6, host, &six.sin6_addr);
    return connect(socket(family, SOCK_STREAM, 0), family == AF_INET ? (void *)&four : &six, sizeof six);
}

static const char *client_of(int listener) {
    struct sockaddr_in6 peer;
    return accept(listener, (void *)&peer, &(socklen_t){sizeof peer}) < 0 ? "" : inet_ntop(AF_INET6, &peer.sin6_addr, text, 99);
}

static void ipv6(void) {
    int both = socket(AF_INET6, SOCK_STREAM, 0), only = socket(AF_INET6, SOCK_STREAM, 0), four = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(only, IPPROTO_IPV6, IPV6_V6ONLY, &(int){1}, 4);
    CHECK(!bind(both, (void *)&(struct sockaddr_in6){AF_INET6, htons(80)}, 28) && !listen(both, 9));
    CHECK(!bind(only, (void *)&(struct sockaddr_in6){AF_INET6, htons(81)}, 28) && !listen(only, 9));
    FAILS(bind(four, (void *)&(struct sockaddr_in){AF_INET, htons(80)}, 16), EADDRINUSE);
    CHECK(!bind(four, (void *)&(struct sockaddr_in){AF_INET, htons(81)}, 16));
    CHECK(!connected(AF_INET, "127.0.0.1", 80) && !strcmp(client_of(both), "::ffff:127.0.0.1"));
    CHECK(!connected(AF_INET6, "::1", 80) && !strcmp(client_of(both), "::1")), FAILS(connected(AF_INET6, "2001:db8::1", 80), ENETUNREACH);
    CHECK(!strcmp(client_of(both), "::ffff:10.77.0.1"));
}

static void peer_credentials(void) {
    struct sockaddr_un address = {AF_UNIX, "socket"};
    struct ucred peer;
    int listener = socket(AF_UNIX, SOCK_STREAM, 0);
    umask(0), CHECK(!bind(listener, (void *)&address, sizeof address) && !listen(listener, 9));
    int child = fork();
    if (!child) _exit(setuid(7) || connect(socket(AF_UNIX, SOCK_STREAM, 0), (void *)&address, sizeof address));
    CHECK(!getsockopt(accept(listener, 0, 0), SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof peer}) && peer.uid == 7 && peer.pid == child);
}

/* Appends to a file of the container, of a volume and of a bind, and prints them. */
static void append(void) {
    char *paths[] = {"/etc/secret", "/var/volume/file", "/bound/file"};
    for (int index = 0; index < 3; index++) touch(paths[index], 0600), printf("%s ", content(paths[index]));
    exit(!has("/etc/secret", 0640, 7, 8));
}

int main(int count, char **arguments) {
    setlinebuf(stdout);
#define CASE(name) if (count == 2 && !strcmp(arguments[1], #name)) return name(), 0;
    CASE(permissions) CASE(files) CASE(is_root) CASE(execution) CASE(first_process) CASE(ipv6) CASE(peer_credentials) CASE(append)
    return 9;
}
