/* Loops whose state never repeats. Each prints its number of passes, which shows exactly where its turns ended. */
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <unistd.h>

static atomic_int flag, lock;

static void acquire(void) {
    for (int expected = 0; !atomic_compare_exchange_weak(&lock, &expected, 1);) expected = 0;
}

static void *release_later(void *microseconds) {
    usleep((long)microseconds);
    acquire();
    flag = 1;
    lock = 0;
    mkdir("ready", 0777);
    return 0;
}

static void release_after(long microseconds) {
    pthread_create(&(pthread_t){0}, 0, release_later, (void *)microseconds);
}

__attribute__((noinline)) static long count_while_waiting(void) {
    long passes = 0;
    while (!flag) passes++;
    return passes;
}

static long counter(void) {
    release_after(3000);
    return count_while_waiting();
}

static long long_wait(void) {
    release_after(300000);
    return count_while_waiting();
}

/* The other thread needs the lock, which this one holds for most of each pass. */
static long spin_lock(void) {
    long passes = 0;
    release_after(3000);
    for (int is_set = 0; !is_set; passes++) {
        acquire();
        for (volatile int i = 0; i < 3; i++) is_set = flag;
        lock = 0;
    }
    return passes;
}

static long polled_file(void) {
    long passes = 0;
    release_after(3000);
    while (access("ready", F_OK) && stat("ready", &(struct stat){0})) passes++;
    return passes;
}

static void set_flag(int signal) {
    flag = signal;
}

static long timer(void) {
    signal(SIGALRM, set_flag);
    setitimer(ITIMER_REAL, &(struct itimerval){.it_value.tv_usec = 3000}, 0);
    return count_while_waiting();
}

static long endless(void) {
    release_after(1000000000);
    return count_while_waiting();
}

/* The loop lasts longer than two intervals of the watchdog, and returns the simulated microseconds that it took. */
static long computation(void) {
    struct timeval start, end;
    release_after(1000000000);
    gettimeofday(&start, 0);
    for (unsigned long i = 0, product = 1; i < 1000000000; i++) __asm__ volatile("" : "=r"(product) : "0"(product * (i | 1)));
    gettimeofday(&end, 0);
    return (end.tv_sec - start.tv_sec) * 1000000 + end.tv_usec - start.tv_usec;
}

int main(int count, char **arguments) {
#define CASE(name) if (count == 2 && !strcmp(arguments[1], #name)) return printf("%ld", name()), 0;
    CASE(counter) CASE(long_wait) CASE(spin_lock) CASE(polled_file) CASE(timer) CASE(endless) CASE(computation)
    return 2;
}
