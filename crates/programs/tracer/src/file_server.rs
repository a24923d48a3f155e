//! Defines the caller's part in a folder that is [mounted](crate::Overlay::mount) from another machine.

use crate::Clock;

/// The server of a mounted folder, as one program reaches it. The tracer performs the calls on the server's files. The
/// caller decides when they may happen, and who has the folder's lock.
pub trait FileServer {
    /// The server's clocks, which give the times of files and of their writeback.
    fn clock(&self) -> Clock;

    /// Returns the response to a thread's request, or `None` while the thread must wait. The tracer repeats the request
    /// in each step until it has a response.
    fn poll(&self, thread: i32, request: FileRequest) -> Option<FileResponse>;
}

/// The kind of a call on a mounted folder.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FileRequest {
    /// Any call but those below.
    Access,
    /// `fsync` or `fdatasync`.
    Sync,
    /// Takes the folder's one lock, which stands for any lock of any file in it. The lock belongs to the whole program.
    Lock,
    /// Releases that lock.
    Unlock,
}

/// The decision about a [`FileRequest`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FileResponse {
    /// The call proceeds.
    Done,
    /// Another program has the lock.
    Denied,
    /// The call fails with `EIO`.
    Failed,
}
