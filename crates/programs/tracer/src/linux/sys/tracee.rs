//! Controls one stopped thread: its registers, signals and memory.

use std::io;
use std::mem::MaybeUninit;

use super::check;
#[cfg(target_arch = "x86_64")]
use crate::linux::arch::Registers;

/// The bytes of a `siginfo_t`.
pub type SignalInfo = [u8; 128];

/// A traced thread, identified by its real id. Only the thread that started the program may use it.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct Tracee(pub i32);

impl Tracee {
    /// Makes a request that takes numbers only.
    fn request(self, request: u32, address: u64, data: u64) -> io::Result<()> {
        // SAFETY: the callers' requests do not access the memory of this process.
        check(unsafe { libc::syscall(libc::SYS_ptrace, u64::from(request), i64::from(self.0), address, data) })
            .map(drop)
    }

    /// Makes a request that writes a `T`, which must consist of integers and have the size that the request expects.
    fn get<T>(self, request: u32, address: u64) -> io::Result<T> {
        let mut value = MaybeUninit::<T>::zeroed();
        // SAFETY: the kernel writes at most one `T`, and any bytes are a valid `T`.
        unsafe {
            check(libc::syscall(libc::SYS_ptrace, u64::from(request), i64::from(self.0), address, value.as_mut_ptr()))?;
            Ok(value.assume_init())
        }
    }

    /// Makes a request that reads a `T`, which must have the size that the request expects.
    fn set<T>(self, request: u32, address: u64, value: &T) -> io::Result<()> {
        // SAFETY: the kernel reads at most one `T`.
        let result = unsafe {
            libc::syscall(libc::SYS_ptrace, u64::from(request), i64::from(self.0), address, std::ptr::from_ref(value))
        };
        check(result).map(drop)
    }

    /// Traces the threads and processes that this one creates, and has the kernel kill them all when the tracer ends.
    pub fn set_options(self) -> io::Result<()> {
        let options = libc::PTRACE_O_EXITKILL
            | libc::PTRACE_O_TRACESECCOMP
            | libc::PTRACE_O_TRACECLONE
            | libc::PTRACE_O_TRACEFORK
            | libc::PTRACE_O_TRACEVFORK
            | libc::PTRACE_O_TRACEEXEC
            | libc::PTRACE_O_TRACESYSGOOD;
        self.request(libc::PTRACE_SETOPTIONS as _, 0, options as u64)
    }

    /// Resumes the thread, and delivers `signal` unless it is 0.
    pub fn resume(self, signal: i32) -> io::Result<()> {
        self.request(libc::PTRACE_CONT as _, 0, signal as u64)
    }

    /// Resumes a thread that is in a system call, and stops it when the call returns.
    pub fn resume_until_return(self) -> io::Result<()> {
        self.request(libc::PTRACE_SYSCALL as _, 0, 0)
    }

    /// Resumes the thread for one instruction.
    pub fn step(self) -> io::Result<()> {
        self.request(libc::PTRACE_SINGLESTEP as _, 0, 0)
    }

    /// The first 512 bytes of the floating-point registers: the format of `fxsave` on x86-64, and v0 to v31 on arm64.
    pub fn vector_registers(self) -> io::Result<Vec<u8>> {
        self.register_set(libc::NT_PRFPREG as u64, 512)
    }

    /// The registers of one of the kernel's sets, which has at most `capacity` bytes.
    pub fn register_set(self, set: u64, capacity: usize) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; capacity];
        let length = self.transfer_register_set(libc::PTRACE_GETREGSET as _, set, &mut bytes)?;
        Ok(bytes[..length].to_vec())
    }

    pub fn set_register_set(self, set: u64, bytes: &[u8]) -> io::Result<()> {
        self.transfer_register_set(libc::PTRACE_SETREGSET as _, set, &mut bytes.to_vec()).map(drop)
    }

    fn transfer_register_set(self, request: u32, set: u64, bytes: &mut [u8]) -> io::Result<usize> {
        let mut buffer = libc::iovec { iov_base: bytes.as_mut_ptr().cast(), iov_len: bytes.len() };
        // SAFETY: the kernel stays within `bytes`, and otherwise writes only the length in `buffer`.
        check(unsafe { libc::syscall(libc::SYS_ptrace, u64::from(request), i64::from(self.0), set, &raw mut buffer) })?;
        Ok(buffer.iov_len)
    }

    #[cfg(target_arch = "x86_64")]
    pub fn registers(self) -> io::Result<Registers> {
        self.get(libc::PTRACE_GETREGS as _, 0)
    }

    #[cfg(target_arch = "x86_64")]
    pub fn set_registers(self, registers: &Registers) -> io::Result<()> {
        self.set(libc::PTRACE_SETREGS as _, 0, registers)
    }

    #[cfg(target_arch = "x86_64")]
    pub fn set_debug_register(self, index: usize, value: u64) -> io::Result<()> {
        let offset = std::mem::offset_of!(libc::user, u_debugreg) + 8 * index;
        self.request(libc::PTRACE_POKEUSER as _, offset as u64, value)
    }

    /// The thread or process that this one has just created.
    pub fn created(self) -> io::Result<Tracee> {
        self.get::<u64>(libc::PTRACE_GETEVENTMSG as _, 0).map(|id| Tracee(id as i32))
    }

    /// The blocked signals. Bit 0 is signal 1.
    pub fn signal_mask(self) -> io::Result<u64> {
        self.get(PTRACE_GETSIGMASK, 8)
    }

    pub fn set_signal_mask(self, mask: u64) -> io::Result<()> {
        self.set(PTRACE_SETSIGMASK, 8, &mask)
    }

    /// The text of `/proc/TID/status`.
    pub fn status(self) -> io::Result<String> {
        // With this capacity, one call reads the file.
        let mut bytes = Vec::with_capacity(4096);
        io::Read::read_to_end(&mut std::fs::File::open(format!("/proc/{}/status", self.0))?, &mut bytes)?;
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }

    /// The text of `/proc/TID/maps`.
    pub fn mappings(self) -> io::Result<String> {
        Ok(String::from_utf8_lossy(&std::fs::read(format!("/proc/{}/maps", self.0))?).into_owned())
    }

    /// Describes the signal at which the thread has stopped.
    pub fn signal_info(self) -> io::Result<SignalInfo> {
        self.get(libc::PTRACE_GETSIGINFO as _, 0)
    }

    /// The `si_code` of that signal.
    pub fn signal_code(self) -> io::Result<i32> {
        Ok(i32::from_le_bytes(*self.signal_info()?[8..].first_chunk().expect("the field exists")))
    }

    pub fn set_signal_info(self, info: &SignalInfo) -> io::Result<()> {
        self.set(libc::PTRACE_SETSIGINFO as _, 0, info)
    }

    /// Sends a signal to this thread alone.
    pub fn signal_thread(self, signal: i32) -> io::Result<()> {
        // SAFETY: the call takes no pointers.
        check(unsafe { libc::syscall(libc::SYS_tkill, i64::from(self.0), i64::from(signal)) }).map(drop)
    }

    /// Sends a signal to the process whose first thread this is.
    pub fn signal_process(self, signal: i32) -> io::Result<()> {
        assert!(self.0 > 0, "other values address groups of processes");
        // SAFETY: the call takes no pointers.
        check(unsafe { libc::kill(self.0, signal) }.into()).map(drop)
    }

    /// Replaces 8 bytes of code, which may be read-only, and returns the old bytes.
    pub fn replace_code(self, address: u64, code: [u8; 8]) -> io::Result<[u8; 8]> {
        let old = self.get(libc::PTRACE_PEEKTEXT as _, address)?;
        self.request(libc::PTRACE_POKETEXT as _, address, u64::from_le_bytes(code))?;
        Ok(old)
    }

    /// Fills `buffer` from the thread's memory.
    pub fn read_into(self, address: u64, buffer: &mut [u8]) -> io::Result<()> {
        let local = libc::iovec { iov_base: buffer.as_mut_ptr().cast(), iov_len: buffer.len() };
        let remote = libc::iovec { iov_base: address as *mut _, iov_len: buffer.len() };
        // SAFETY: the kernel writes only to `buffer`, and checks the remote range.
        transferred(unsafe { libc::process_vm_readv(self.0, &local, 1, &remote, 1, 0) }, buffer.len())
    }

    /// Writes to the thread's memory.
    pub fn write(self, address: u64, bytes: &[u8]) -> io::Result<()> {
        let local = libc::iovec { iov_base: bytes.as_ptr().cast_mut().cast(), iov_len: bytes.len() };
        let remote = libc::iovec { iov_base: address as *mut _, iov_len: bytes.len() };
        // SAFETY: the kernel only reads `bytes`, and checks the remote range.
        transferred(unsafe { libc::process_vm_writev(self.0, &local, 1, &remote, 1, 0) }, bytes.len())
    }
}

/// The crate `libc` lacks these two requests for musl.
const PTRACE_GETSIGMASK: u32 = 0x420a;
const PTRACE_SETSIGMASK: u32 = 0x420b;

/// A partial transfer has reached an unmapped page.
fn transferred(result: isize, expected: usize) -> io::Result<()> {
    match check(result as i64)? as usize == expected {
        true => Ok(()),
        false => Err(io::Error::from_raw_os_error(libc::EFAULT)),
    }
}
