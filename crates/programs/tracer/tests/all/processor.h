/* Lets the tests that are written for x86-64 run on arm64. Include it after the system's headers. */
#ifdef __x86_64__
#include <x86intrin.h>
#else
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <time.h>
#include <utime.h>

#define READ_REGISTER(name) ({ unsigned long long value; __asm__ volatile("mrs %0, " name : "=r"(value) : : "cc"); value; })
#define __rdtsc() READ_REGISTER("cntvct_el0")
#define _rdrand64_step(target) (*(target) = READ_REGISTER("s3_3_c2_c4_0"), 1)
#define _rdrand32_step(target) (*(target) = READ_REGISTER("s3_3_c2_c4_1"), 1)
#define _rdrand16_step _rdrand64_step
#define _mm_getcsr __builtin_aarch64_get_fpcr
#define _mm_setcsr __builtin_aarch64_set_fpcr
#define _MM_ROUND_UP (1 << 22)
#define _MM_ROUND_MASK (3 << 22)

/* A call that arm64 lacks is replaced by its successor, or by the address of the C library's function. */
enum { SYS_getdents = SYS_getdents64, SYS_eventfd = SYS_eventfd2, SYS_signalfd = SYS_signalfd4, SYS_arch_prctl = SYS_sched_yield };
#define OLD(name) static const long SYS_##name = (long)name;
OLD(access) OLD(alarm) OLD(chmod) OLD(chown) OLD(creat) OLD(dup2) OLD(epoll_create) OLD(epoll_wait) OLD(fork) OLD(futimesat)
OLD(getpgrp) OLD(inotify_init) OLD(lchown) OLD(link) OLD(lstat) OLD(mkdir) OLD(mknod) OLD(open) OLD(pause) OLD(pipe) OLD(poll)
OLD(readlink) OLD(rename) OLD(rmdir) OLD(select) OLD(stat) OLD(symlink) OLD(time) OLD(unlink) OLD(utime) OLD(utimes)

static long call_or_function(long call, ...) {
    long x[6];
    va_list arguments;
    va_start(arguments, call);
    for (int index = 0; index < 6; index++) x[index] = va_arg(arguments, long);
    if (call < 1000) return syscall(call, x[0], x[1], x[2], x[3], x[4], x[5]);
    return ((int (*)(long, ...))call)(x[0], x[1], x[2], x[3], x[4], x[5]);
}
#define syscall call_or_function
#endif
