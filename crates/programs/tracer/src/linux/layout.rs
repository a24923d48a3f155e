//! Defines the fixed addresses and descriptor numbers of every traced process.
//!
//! All addresses are below those that the kernel picks at random, so a run does not depend on address randomisation.

pub const PAGE_SIZE: u64 = 4096;

/// The start of the memory that is shared with the tracer. Its first page is the vDSO.
pub const SHARED: u64 = 0x1000_0000_0000;
/// The code into which an injected call returns.
pub const RETURN_STUB: u64 = SHARED + PAGE_SIZE;
/// The [`Page`](super::sys::shared::Page) with the clock.
pub const CLOCK_PAGE: u64 = SHARED + 2 * PAGE_SIZE;
/// A page for the arguments of injected calls.
pub const SCRATCH: u64 = SHARED + 3 * PAGE_SIZE;
pub const SHARED_SIZE: u64 = 4 * PAGE_SIZE;

/// The address of a position-independent executable.
pub const EXECUTABLE: u64 = 0x1100_0000_0000;
/// The start of the heap that `brk` grows.
pub const HEAP: u64 = 0x1200_0000_0000;
/// The address of the dynamic loader.
pub const INTERPRETER: u64 = 0x1300_0000_0000;
/// The address of the loader's list of libraries, whose size must not move the other mappings.
pub const LOADER_CACHE_ADDRESS: u64 = 0x1380_0000_0000;
/// The end of the first thread's stack.
pub const STACK_TOP: u64 = 0x1400_0000_0000;
pub const STACK_SIZE: u64 = 8 << 20;
/// The addresses that `mmap` hands out. They are not reused.
pub const MAPPINGS: std::ops::Range<u64> = 0x1500_0000_0000..0x5000_0000_0000;

/// The program's limit of open files. The tracer's descriptors are above it, so the program cannot replace them.
pub const MAX_FDS: i32 = 1024;
/// The socket over which a process sends copies of its descriptors to the tracer.
pub const CONTROL_FD: i32 = MAX_FDS;
/// The file behind the shared memory.
pub const MEMORY_FD: i32 = MAX_FDS + 1;
