// Prints the paths that a program can learn, and an address that depends on their lengths. Each argument is a link to a file, and it prints both.
#define _GNU_SOURCE
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/stat.h>
#include <unistd.h>

static void print(const char *label, const char *text) {
    if (!text) exit(9);
    printf("%s %s\n", label, strdup(text));
}

// Prints the first line of a file that has `part`, from the character `start` on.
static void print_line(const char *label, const char *path, const char *part, char start) {
    FILE *file = fopen(path, "r");
    if (!file) exit(9);
    char line[4096];
    while (fgets(line, sizeof line, file)) {
        if (strstr(line, part)) {
            print(label, strtok(strchr(line, start), "\n"));
            break;
        }
    }
}

int main(int count, char **words) {
    print("name", words[0]);
    print("executed", (char *)getauxval(AT_EXECFN));
    print("exe", realpath("/proc/self/exe", NULL));
    print_line("mapped", "/proc/self/maps", "/bin/app", '/');
    print("PATH", getenv("PATH"));
    for (int i = 1; i < count; i++) {
        struct stat status;
        if (lstat(words[i], &status) || !S_ISLNK(status.st_mode)) continue;
        char *target = calloc(status.st_size + 2, 1);
        if (readlink(words[i], target, status.st_size + 1) != status.st_size) exit(9);
        print("link", target);
        print_line("content", target, "home", 'h');
    }
    print("cwd", getcwd(NULL, 0));
    if (getenv("ENTER") && !chdir(getenv("ENTER"))) print("entered", getcwd(NULL, 0));
    printf("address %p\n", malloc(1));
}
