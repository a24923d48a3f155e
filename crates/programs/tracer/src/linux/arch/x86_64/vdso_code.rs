//! Holds the machine code of the vDSO, which reads the simulated clock without a stop.

#![allow(unsafe_code)]

use std::mem::offset_of;

use crate::linux::clock::{READING_NS, SLOW_READING_NS, WALL_CLOCKS};
use crate::linux::layout::CLOCK_PAGE;
use crate::linux::sys::shared::Page;

/// The distance between the entry points, in bytes.
pub const FUNCTION_SIZE: usize = 64;
/// The symbols, in the order of their code.
pub const FUNCTIONS: [&str; 4] = ["__vdso_clock_gettime", "__vdso_gettimeofday", "__vdso_time", "__vdso_getcpu"];
/// The version of the symbols, with its ELF hash.
pub const VERSION: (&str, u64) = ("LINUX_2.6", 0x03ae_75f6);
/// The position in [`CODE`] of the replacement for the start of the C library's `syscall`.
pub const SYSCALL_START: usize = 6 * FUNCTION_SIZE;
const CODE_SIZE: usize = 7 * FUNCTION_SIZE;

// The code is data here: it is copied into the program, and never runs in this process.
std::arch::global_asm!(
    ".pushsection .rodata.odradek_vdso, \"a\"",
    ".globl odradek_vdso_code",
    ".hidden odradek_vdso_code",
    "odradek_vdso_code:",
    // clock_gettime(edi: clock, rsi: timespec)
    "call 8f",
    "mov [rsi], rax",
    "mov [rsi + 8], rdx",
    "xor eax, eax",
    "ret",
    // gettimeofday(rdi: timeval or null, rsi: timezone or null)
    ".org odradek_vdso_code + {size}",
    "call 7f",
    "test r9, r9",
    "jz 2f",
    "mov [r9], rax",
    "mov eax, edx",
    "xor edx, edx",
    "mov ecx, 1000",
    "div ecx",
    "mov [r9 + 8], rax",
    "2: xor eax, eax",
    "test rsi, rsi",
    "jz 2f",
    "mov [rsi], rax",
    "2: ret",
    // time(rdi: seconds or null)
    ".org odradek_vdso_code + 2 * {size}",
    "call 7f",
    "test r9, r9",
    "jz 2f",
    "mov [r9], rax",
    "2: ret",
    // getcpu(rdi: processor or null, rsi: node or null)
    ".org odradek_vdso_code + 3 * {size}",
    "xor eax, eax",
    "test rdi, rdi",
    "jz 2f",
    "mov [rdi], eax",
    "2: test rsi, rsi",
    "jz 2f",
    "mov [rsi], eax",
    "2: ret",
    // Saves rdi in r9, and reads the wall clock.
    ".org odradek_vdso_code + 4 * {size}",
    "7: mov r9, rdi",
    "xor edi, edi",
    // Reads the clock edi into rax (seconds) and rdx (nanoseconds). Each reading takes time, so that a loop that waits for the
    // clock ends, and after many readings the thread yields.
    "8: movabs r8, {page}",
    "dec qword ptr [r8 + {readings_left}]",
    "jns 2f",
    "mov eax, {sched_yield}",
    "syscall",
    "2: add qword ptr [r8 + {now}], {reading_ns}",
    "dec qword ptr [r8 + {cheap_readings_left}]",
    "jns 2f",
    "add qword ptr [r8 + {now}], {slow_reading_ns} - {reading_ns}",
    "2: mov rax, [r8 + {now}]",
    "cmp edi, 32",
    "jae 2f",
    "mov ecx, {wall_clocks}",
    "bt ecx, edi",
    "jnc 2f",
    "add rax, [r8 + {wall_offset}]",
    "2: xor edx, edx",
    "mov ecx, 1000000000",
    "div rcx",
    "ret",
    // Called from the start of the C library's `syscall`. Returns from that function for `gettid`, and otherwise moves the
    // arguments as the replaced code did.
    ".org odradek_vdso_code + {syscall_start}",
    "cmp rdi, {gettid}",
    "jne 2f",
    "pop rax",
    "movabs rax, {page}",
    "mov eax, [rax + {running_thread}]",
    "ret",
    "2: mov rax, rdi",
    "mov rdi, rsi",
    "mov rsi, rdx",
    "mov rdx, rcx",
    "mov r10, r8",
    "mov r8, r9",
    "ret",
    ".org odradek_vdso_code + {code_size}",
    ".popsection",
    size = const FUNCTION_SIZE,
    code_size = const CODE_SIZE,
    page = const CLOCK_PAGE,
    now = const offset_of!(Page, now),
    wall_offset = const offset_of!(Page, wall_offset),
    readings_left = const offset_of!(Page, readings_left),
    cheap_readings_left = const offset_of!(Page, cheap_readings_left),
    running_thread = const offset_of!(Page, running_thread),
    syscall_start = const SYSCALL_START,
    gettid = const libc::SYS_gettid,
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
