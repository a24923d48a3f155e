//! Maps the page that the tracer shares with every process of a program.

use std::io;
use std::ops::Deref;
use std::os::fd::{AsRawFd, BorrowedFd};
use std::ptr::NonNull;
use std::sync::atomic::{AtomicI32, AtomicI64};

use crate::linux::layout::PAGE_SIZE;

/// The contents of the shared page. The code in `vdso_code.rs` uses all fields but the last.
#[repr(C)]
pub struct Page {
    /// The program's monotonic clock, in nanoseconds.
    pub now: AtomicI64,
    /// The wall clock minus the monotonic clock, in nanoseconds.
    pub wall_offset: AtomicI64,
    /// The number of clock readings after which the running thread yields.
    pub readings_left: AtomicI64,
    /// The number of clock readings after which they take longer.
    pub cheap_readings_left: AtomicI64,
    /// The simulated id of the thread whose turn it is.
    pub running_thread: AtomicI32,
    /// The `errno` with which the first process failed to start.
    pub start_error: AtomicI32,
}

/// The tracer's mapping of the [`Page`].
pub struct SharedPage(NonNull<Page>);

impl SharedPage {
    /// Maps the page at `offset` of `file`, which must stay at least that long.
    pub fn map(file: BorrowedFd<'_>, offset: u64) -> io::Result<SharedPage> {
        let (protection, size) = (libc::PROT_READ | libc::PROT_WRITE, PAGE_SIZE as usize);
        // SAFETY: a new mapping at an address of the kernel's choice replaces nothing.
        let address = unsafe {
            libc::mmap(std::ptr::null_mut(), size, protection, libc::MAP_SHARED, file.as_raw_fd(), offset as i64)
        };
        let page = NonNull::new(address.cast()).filter(|_| address != libc::MAP_FAILED);
        page.map(SharedPage).ok_or_else(io::Error::last_os_error)
    }
}

impl Deref for SharedPage {
    type Target = Page;

    fn deref(&self) -> &Page {
        // SAFETY: the mapping lives as long as `self`, and any bytes are valid atomics.
        unsafe { self.0.as_ref() }
    }
}

impl Drop for SharedPage {
    fn drop(&mut self) {
        // SAFETY: `map` created this mapping, and no reference to it outlives `self`.
        unsafe { libc::munmap(self.0.as_ptr().cast(), PAGE_SIZE as usize) };
    }
}
