//! Names the registers by their roles.

use serde::{Deserialize, Serialize};

/// The code segment of a 64-bit program.
const USER_CS: u64 = 0x33;
/// The length of the instruction `syscall`, in bytes.
const SYSCALL_LENGTH: u64 = 2;

/// A thread's general registers, as ptrace reads and writes them.
#[derive(Clone, Copy, Serialize, Deserialize)]
#[repr(transparent)]
pub struct Registers(#[serde(with = "Fields")] pub(super) libc::user_regs_struct);

#[derive(Serialize, Deserialize)]
#[serde(remote = "libc::user_regs_struct")]
#[rustfmt::skip]
struct Fields {
    r15: u64, r14: u64, r13: u64, r12: u64, rbp: u64, rbx: u64, r11: u64, r10: u64, r9: u64, r8: u64, rax: u64, rcx: u64, rdx: u64,
    rsi: u64, rdi: u64, orig_rax: u64, rip: u64, cs: u64, eflags: u64, rsp: u64, ss: u64, fs_base: u64, gs_base: u64, ds: u64, es: u64,
    fs: u64, gs: u64,
}

impl Registers {
    pub fn is_64_bit(&self) -> bool {
        self.0.cs == USER_CS
    }

    pub fn instruction_pointer(&self) -> u64 {
        self.0.rip
    }

    pub fn set_instruction_pointer(&mut self, address: u64) {
        self.0.rip = address;
    }

    pub fn stack_pointer(&self) -> u64 {
        self.0.rsp
    }

    pub fn frame_pointer(&self) -> u64 {
        self.0.rbp
    }

    pub fn set_stack_pointer(&mut self, address: u64) {
        self.0.rsp = address;
    }

    /// The number of the call at which the thread has stopped.
    pub fn call_number(&self) -> u64 {
        self.0.orig_rax
    }

    pub fn arguments(&self) -> [u64; 6] {
        let it = &self.0;
        [it.rdi, it.rsi, it.rdx, it.r10, it.r8, it.r9]
    }

    /// Replaces the call at which the thread has stopped.
    pub fn set_call(&mut self, number: u64, arguments: [u64; 6]) {
        let it = &mut self.0;
        it.orig_rax = number;
        [it.rdi, it.rsi, it.rdx, it.r10, it.r8, it.r9] = arguments;
    }

    /// Replaces the call with one that returns into the stub at this address.
    pub fn inject_call(&mut self, number: u64, arguments: [u64; 6], stub: u64) {
        self.set_call(number, arguments);
        self.0.rip = stub;
    }

    /// Skips the call, and enters a function instead. `stack` is aligned to 16 bytes, and begins with the return address twice.
    pub fn enter_function(&mut self, function: u64, arguments: [u64; 2], stack: u64, _return_address: u64) {
        self.skip_call(0);
        // The return address is the second word of an aligned pair, as after the instruction `call`.
        (self.0.rip, self.0.rsp, [self.0.rdi, self.0.rsi]) = (function, stack + 8, arguments);
    }

    /// The result of an injected call, at the stop in the stub.
    pub fn injected_result(&self) -> i64 {
        self.0.rdi as i64
    }

    /// The result of a call that has returned.
    pub fn result(&self) -> i64 {
        self.0.rax as i64
    }

    /// Makes the kernel skip the call, which then has this result.
    pub fn skip_call(&mut self, result: i64) {
        (self.0.orig_rax, self.0.rax) = (u64::MAX, result as u64);
    }

    /// Returns from a skipped call to its instruction, so that the thread makes the call with this number.
    pub fn restart_call(&mut self, number: u64) {
        (self.0.rax, self.0.rip) = (number, self.0.rip - SYSCALL_LENGTH);
    }

    /// The values that decide a thread's course, beginning with the instruction pointer.
    #[rustfmt::skip]
    pub fn values(&self) -> Vec<u64> {
        let it = &self.0;
        vec![
            it.rip, it.eflags, it.fs_base, it.rax, it.rbx, it.rcx, it.rdx, it.rsi, it.rdi, it.rbp, it.rsp, it.r8, it.r9, it.r10,
            it.r11, it.r12, it.r13, it.r14, it.r15,
        ]
    }
}
