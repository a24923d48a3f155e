// file_calls SEED DIR: makes random calls on the files in its working directory, whose absolute path is DIR, and prints
// each result. No path that it draws leads out of that directory.
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static const char *dir;

static char *draw_path(char *path) {
    static const char *names[] = {"a", "b", "a", "b", "f", "g", "to-f", "to-a", "absolute", "new"};
    strcpy(path, (const char *[]){".", ".", dir, "/dev/fd/99"}[rand() % 4]);
    for (int depth = rand() % 3; depth; depth--)
        strcat(strcat(path, "/"), names[rand() % 4 ? rand() % 2 : rand() % 10]);
    strcat(strcat(path, "/"), names[rand() % 10]);
    return rand() % 20 ? path : strcat(path, "/");
}

static int print_content(int fd) {
    char text[64] = "";
    return pread(fd, text, sizeof text - 1, 0) < 0 ? -1 : printf("[%s] ", text);
}

static void print_tree(int parent, const char *name) {
    struct stat status;
    struct dirent **entries;
    if (fstatat(parent, name, &status, AT_SYMLINK_NOFOLLOW)) exit(9);
    printf("%s %o\n", name, status.st_mode);
    int fd = openat(parent, name, O_NOFOLLOW), count = scandirat(fd, ".", &entries, 0, alphasort);
    if (S_ISREG(status.st_mode)) print_content(fd), printf("%d links\n", (int)status.st_nlink);
    for (int index = 2; index < count; index++) print_tree(fd, entries[index]->d_name);
    close(fd);
}

int main(int count, char **words) {
    static const int modes[] = {O_APPEND, O_TRUNC, O_CREAT, O_CREAT | O_EXCL, O_NOFOLLOW};
    srand(atoi(words[1])), dir = words[2], umask(022), dup2(open(".", O_RDONLY), 99);
    // These stay open while their files are changed, renamed and removed.
    int folder = open("a/b", O_RDONLY), reader = open("a/f", O_RDONLY);
    for (int step = 0; step < 150; step++) {
        char one[999], two[999];
        struct stat status;
        draw_path(one), draw_path(two);
        int at = rand() % 4 ? AT_FDCWD : folder, call = rand() % 15, choice = rand(), fd = -1, result;
        switch (call) {
        case 0:
        case 1: result = fd = openat(at, one, O_WRONLY | modes[choice % 5], 0644), dprintf(fd, "%d", step); break;
        case 2: result = fd = openat(at, one, O_RDONLY), print_content(fd); break;
        case 3: result = truncate(one, 1); break;
        case 4: result = unlinkat(at, one, 0); break;
        case 5: result = unlinkat(at, one, AT_REMOVEDIR); break;
        case 6: result = mkdirat(at, one, 0755); break;
        case 7: case 8: result = syscall(SYS_renameat2, at, one, AT_FDCWD, two, choice % 3); break;
        case 9: result = linkat(at, one, AT_FDCWD, two, choice % 2 * AT_SYMLINK_FOLLOW); break;
        case 10: result = symlinkat(two, at, one); break;
        case 11: result = fchmodat(at, one, 0700 + step % 64, 0); break;
        case 12: result = fchmod(fd = openat(at, one, O_RDONLY), 0700 + step % 64); break;
        case 13: result = futimens(choice % 2 ? reader : folder, 0), print_content(reader); break;
        default: result = fstatat(at, one, &status, choice % 2 * AT_SYMLINK_NOFOLLOW);
        }
        // A call with two paths or a final slash can have several errors, of which any may be returned.
        int is_exact = fd < 0 && call > 2 && (call < 7 || call > 9) && one[strlen(one) - 1] != '/';
        printf("call %d on %s, %s: %s\n", call, one, two, result >= 0 ? "done" : is_exact ? strerror(errno) : "failed");
        close(fd);
    }
    print_tree(AT_FDCWD, ".");
}
