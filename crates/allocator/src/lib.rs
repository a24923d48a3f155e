//! Sets the program's allocator. Every allocation passes through code of the crate that sets it, and `cli` is not optimised.

/// Runs allocate heavily, and mimalloc is faster than the system allocator.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
