//! Holds the machine code of the vDSO, which reads the simulated clock without a stop.

#![allow(unsafe_code)]

use std::mem::offset_of;

use crate::linux::clock::{READING_NS, SLOW_READING_NS, WALL_CLOCKS};
use crate::linux::layout::CLOCK_PAGE;
use crate::linux::sys::shared::Page;

/// The distance between the entry points, in bytes.
pub const FUNCTION_SIZE: usize = 64;
/// The symbols, in the order of their code.
pub const FUNCTIONS: [&str; 2] = ["__kernel_clock_gettime", "__kernel_gettimeofday"];
/// The version of the symbols, with its ELF hash.
pub const VERSION: (&str, u64) = ("LINUX_2.6.39", 0x075f_cb89);
const CODE_SIZE: usize = 5 * FUNCTION_SIZE;

// The code is data here: it is copied into the program, and never runs in this process.
std::arch::global_asm!(
    ".pushsection .rodata.odradek_vdso, \"a\"",
    ".globl odradek_vdso_code",
    ".hidden odradek_vdso_code",
    ".balign 8",
    "odradek_vdso_code:",
    // clock_gettime(w0: clock, x1: timespec)
    "mov w2, w0",
    "mov x3, 1",
    "b 8f",
    // gettimeofday(x0: timeval or null, x1: timezone or null)
    ".org odradek_vdso_code + {size}",
    "cbz x1, 2f",
    "str xzr, [x1]",
    "2: mov x1, x0",
    "mov w2, 0",
    "mov x3, 1000",
    // Stores the clock w2 at x1, with the fraction in units of x3 nanoseconds. Each reading takes time, so that a loop that waits
    // for the clock ends, and after many readings the thread yields.
    "8: ldr x4, ={page}",
    "ldr x5, [x4, {readings_left}]",
    "subs x5, x5, 1",
    "str x5, [x4, {readings_left}]",
    "b.pl 2f",
    "mov x8, {sched_yield}",
    "svc 0",
    "2: ldr x6, [x4, {now}]",
    "add x6, x6, {reading_ns}",
    "ldr x5, [x4, {cheap_readings_left}]",
    "subs x5, x5, 1",
    "str x5, [x4, {cheap_readings_left}]",
    "b.pl 2f",
    "add x6, x6, {slow_reading_ns} - {reading_ns}",
    "2: str x6, [x4, {now}]",
    "cmp w2, 32",
    "b.hs 2f",
    "mov w5, {wall_clocks}",
    "lsr w5, w5, w2",
    "tbz w5, 0, 2f",
    "ldr x5, [x4, {wall_offset}]",
    "add x6, x6, x5",
    "2: ldr x5, =1000000000",
    "udiv x7, x6, x5",
    "msub x6, x7, x5, x6",
    "udiv x6, x6, x3",
    "cbz x1, 2f",
    "stp x7, x6, [x1]",
    "2: mov x0, 0",
    "ret",
    ".ltorg",
    ".org odradek_vdso_code + {code_size}",
    ".popsection",
    size = const FUNCTION_SIZE,
    code_size = const CODE_SIZE,
    page = const CLOCK_PAGE,
    now = const offset_of!(Page, now),
    wall_offset = const offset_of!(Page, wall_offset),
    readings_left = const offset_of!(Page, readings_left),
    cheap_readings_left = const offset_of!(Page, cheap_readings_left),
    slow_reading_ns = const SLOW_READING_NS,
    reading_ns = const READING_NS,
    wall_clocks = const WALL_CLOCKS,
    sched_yield = const libc::SYS_sched_yield,
);

// SAFETY: the assembly above defines the symbol with this size, in read-only memory.
unsafe extern "C" {
    #[link_name = "odradek_vdso_code"]
    pub safe static CODE: [u8; CODE_SIZE];
}
