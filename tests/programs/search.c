// A stand-in for a search engine, and a service that writes to it.
//
//   search sink ACTION MODE   sends a bulk request in each of 8 seconds, and prints `done ID` after it. MODE is `retry`, `ignore` or `expect`
//   search ANYTHING           serves on port 9200. Each action adds its id to the index `orders`, which is the only one
#define _GNU_SOURCE
#include <netdb.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static char message[1 << 16], hits[1 << 16];

// Reads a request or a response, and returns its body.
static char *receive(int fd) {
    size_t size = 0;
    for (long count; (count = read(fd, message + size, sizeof message - size - 1)) > 0;) {
        message[size += count] = 0;
        char *body = strstr(message, "\r\n\r\n"), *length = strcasestr(message, "content-length: ");
        if (body && strlen(body + 4) >= (length ? strtoul(length + 16, NULL, 10) : 0)) return body + 4;
    }
    return NULL;
}

static void respond(int fd, const char *body) {
    static char text[1 << 17];
    char *id = strstr(body, "\"_id\":");
    if (id) sprintf(hits + strlen(hits), "%s{\"_id\":%.*s}", *hits ? "," : "", (int)strcspn(id + 6, "}"), id + 6);
    int exists = strstr(message, " /orders/") != NULL;
    sprintf(text, "{\"errors\":false,\"_shards\":{\"total\":%d,\"failed\":0},\"hits\":{\"hits\":[%s]}}", exists, exists && !id ? hits : "");
    dprintf(fd, "HTTP/1.1 200 OK\r\nContent-Length: %zu\r\n\r\n%s", strlen(text), text);
}

static int serve(void) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(9200)};
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    if (bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, 16)) return 1;
    puts("recovered [0] indices into cluster_state");
    for (;;) {
        int fd = accept(listener, NULL, NULL);
        char *body = receive(fd);
        if (body) respond(fd, body);
        close(fd);
    }
}

// Writes the head and the body separately, as most libraries do. Returns whether the action has succeeded.
static int store(const char *action, const char *headers, long id) {
    struct addrinfo hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM}, *found;
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    if (getaddrinfo("db", "9200", &hints, &found) || connect(fd, found->ai_addr, found->ai_addrlen)) exit(1);
    char body[100];
    sprintf(body, "{\"%s\":{\"_id\":\"o-%ld\"}}\n%s", action, id, strcmp(action, "delete") ? "{}\n" : "");
    dprintf(fd, "POST /orders/_bulk HTTP/1.1\r\n%sContent-Length: %zu\r\n\r\n", headers, strlen(body));
    dprintf(fd, "%s", body);
    char *response = receive(fd);
    close(fd);
    if (!response || strncmp(message, "HTTP/1.1 200", 12)) exit(1);
    return strstr(response, "\"errors\":false") != NULL;
}

int main(int count, char **words) {
    setvbuf(stdout, NULL, _IOLBF, 0);
    signal(SIGPIPE, SIG_IGN);
    if (count > 1 && !strcmp(words[1], "--version")) return puts("Version: 3.5.0") < 0;
    if (count != 4 || strcmp(words[1], "sink")) return serve();
    const char *headers = strcmp(words[3], "expect") ? "" : "Expect: 100-continue\r\n";
    for (int sent = 0; sent < 8; sent++, sleep(1)) {
        long id = time(NULL);
        while (!store(words[2], headers, id) && strcmp(words[3], "ignore")) sleep(1);
        printf("done o-%ld\n", id);
    }
    return pause();
}
