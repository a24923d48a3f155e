//! Sets the program's allocator.

/// Runs allocate heavily, and mimalloc is faster than the system allocator.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
