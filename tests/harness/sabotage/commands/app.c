// An application with an API and a worker. After its first restart it has the harm that HARM names.
// With an argument, the program is its database, in which each connection adds a bad row or removes it.
#include <netdb.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static const char *harm = "";
static char text[65536];

static int has(const char *name) { return !strcmp(harm, name); }

static int listen_on(int port) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(port)};
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    if (bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, 128)) exit(1);
    return listener;
}

// Retries until the peer is there.
static FILE *connect_to(const char *host, const char *port, struct addrinfo **address) {
    struct addrinfo hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
    for (;; sleep(3)) {
        if (!*address && getaddrinfo(host, port, &hints, address)) continue;
        int peer = socket(AF_INET, SOCK_STREAM, 0);
        if (!connect(peer, (*address)->ai_addr, (*address)->ai_addrlen)) return fdopen(peer, "r");
        close(peer);
    }
}

// Reads into `text` up to the byte `end`. Returns whether that byte came.
static int read_until(FILE *peer, int end) {
    size_t length = 0;
    int byte;
    while ((byte = getc(peer)) != EOF && byte != end && length < sizeof text - 1) text[length++] = byte;
    text[length] = 0;
    return byte == end;
}

static int order_in_text(void) { return atoi(strstr(text, "\"o-") + 3); }

static void serve_api(void) {
    for (int listener = listen_on(8080);;) {
        FILE *caller = fdopen(accept(listener, NULL, NULL), "r");
        if (caller && read_until(caller, '}')) {
            int copies = has("dead-api") ? 0 : has("repeated-output") ? 2 : 1;
            for (int copy = 0; copy < copies; copy++) dprintf(1, "stored o-%d\n", order_in_text());
            dprintf(fileno(caller), "HTTP/1.1 %d X\r\nConnection: close\r\nContent-Length: 0\r\n\r\n", copies ? 201 : 500);
        }
        if (caller) fclose(caller);
    }
}

// With the harm refused-output, takes any response for success.
static int charge(int order) {
    static struct addrinfo *address;
    FILE *peer = connect_to("payments", "80", &address);
    const char *version = has("refused-output") ? "old" : "new";
    dprintf(fileno(peer), "POST /%s/o-%d HTTP/1.1\r\nContent-Length: 0\r\n\r\n", version, order);
    int is_done = read_until(peer, '\n') && (has("refused-output") || strstr(text, " 200 "));
    fclose(peer);
    return is_done;
}

static int send_mail(int order) {
    static struct addrinfo *address;
    const char *lines[] = {"HELO app\r\n", "MAIL FROM:<a@a.test>\r\n", "RCPT TO:<b@a.test>\r\n", "DATA\r\n", "Subject: o-%d\r\n\r\n.\r\n"};
    FILE *peer = connect_to("mail", "25", &address);
    int is_open = read_until(peer, '\n');
    for (int line = 0; is_open && line < 5; line++) is_open = dprintf(fileno(peer), lines[line], order) > 0 && read_until(peer, '\n');
    fclose(peer);
    return is_open && text[0] == '2';
}

// With the harm stale-row, the first order that comes seconds after the first of this process repairs the database.
static void repair_row(void) {
    static struct addrinfo *address;
    static time_t first;
    if (!first) first = time(NULL);
    if (time(NULL) - first >= 3 && !address) connect_to("db", "5000", &address);
}

// Consumes over STOMP until the connection ends.
static void consume(void) {
    static struct addrinfo *address;
    FILE *broker = connect_to("bus", "61613", &address);
    // Without heartbeats, only a timeout ends the connection to a broker that has lost power.
    struct timeval timeout = {.tv_sec = 60};
    setsockopt(fileno(broker), SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    dprintf(fileno(broker), "CONNECT\naccept-version:1.2\nhost:bus\n\n%c", 0);
    read_until(broker, 0);
    dprintf(fileno(broker), "SUBSCRIBE\nid:1\ndestination:/queue/orders\nack:client-individual\n\n%c", 0);
    while (has("stuck-consumer")) pause();
    while (read_until(broker, 0) && strstr(text, "\nack:")) {
        char ack[256];
        int order = order_in_text();
        sscanf(strstr(text, "\nack:"), "\nack:%255s", ack);
        while (!charge(order)) sleep(1);
        while (!has("lost-output") && !send_mail(order)) sleep(1);
        dprintf(fileno(broker), "ACK\nid:%s\n\n%c", ack, 0);
        if (has("stale-row")) repair_row();
        if (has("violated-never")) dprintf(fileno(broker), "SEND\ndestination:/queue/alarms\npersistent:true\n\n%c", 0);
    }
    fclose(broker);
}

// Stands for work that only the first start does, and that is given up after 10 s.
static int set_up(void) {
    struct addrinfo *address = NULL;
    time_t began = time(NULL);
    fclose(connect_to("payments", "80", &address));
    return time(NULL) - began < 10;
}

int main(int count, char **arguments) {
    struct addrinfo *address = NULL;
    signal(SIGPIPE, SIG_IGN);
    if (count > 1) {
        mkdir("rows", 0700);
        int listener = listen_on(atoi(arguments[1]));
        for (dprintf(1, "ready\n"); accept(listener, NULL, NULL) >= 0;) {
            if (mkdir("rows/bad", 0700)) rmdir("rows/bad");
        }
        return 1;
    }
    if (mkdir("started", 0700)) harm = getenv("HARM");
    else if (!strcmp(getenv("HARM"), "failed-setup") && !set_up()) harm = "dead-api";
    if (has("failed-query") || has("stale-row")) connect_to("db", "5000", &address);
    if (!fork()) serve_api();
    for (;; sleep(1)) consume();
}
