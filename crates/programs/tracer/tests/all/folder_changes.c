// folder_changes SEED COUNT: makes random changes to the names in its working directory. Before the first and after each,
// it prints one line with all names, their inode numbers and their numbers of links.
#define _GNU_SOURCE
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static char *draw_path(char *path) {
    sprintf(path, rand() % 2 ? "%c" : "%c/%c", 'a' + rand() % 4, 'a' + rand() % 4);
    return path;
}

static int print_entry(const char *path, const struct stat *status, int type) {
    printf(" %s:%d:%d", path, (int)status->st_ino, (int)status->st_nlink);
    return 0;
}

int main(int count, char **words) {
    srand(atoi(words[1]));
    for (int steps = atoi(words[2]); ftw(".", print_entry, 8), puts(""), steps; steps--) {
        char one[9], two[9];
        draw_path(one), draw_path(two);
        switch (rand() % 8) {
        case 0: case 1: close(open(one, O_CREAT | O_WRONLY, 0644)); break;
        case 2: mkdir(one, 0755); break;
        case 3: link(one, two); break;
        case 4: rand() % 8 ? unlink(one) : rmdir(one); break;
        default: rename(one, two);
        }
    }
}
