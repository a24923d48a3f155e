//! Identifies the running program: by its commit for people, and by the content of its executable for stored results.

use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::time::SystemTime;

use ring::digest::{Context, SHA256};

use crate::error::CliError;
use crate::files::input;

static COMMIT: OnceLock<&str> = OnceLock::new();

/// Sets the result of [`commit`]. The program's `main` passes it in, so that a commit recompiles no library.
pub fn set_commit(commit: &'static str) {
    assert_eq!(*COMMIT.get_or_init(|| commit), commit, "the commit is set before its first use");
}

/// Returns the commit that the program was built from, or `unknown`. Builds with different code can have the same commit.
pub fn commit() -> &'static str {
    COMMIT.get_or_init(|| "unknown")
}

/// Returns a path to the running executable that stays valid if a build replaces its file.
pub(crate) fn executable() -> Result<PathBuf, CliError> {
    let running = Path::new("/proc/self/exe");
    if running.exists() {
        return Ok(running.to_owned());
    }
    std::env::current_exe().map_err(|error| CliError::broken(format!("error: {error}")))
}

/// Returns a hash of the running executable. If that cannot be read, the text is unique to this process and matches no stored result.
pub fn executable_hash() -> &'static str {
    static HASH: OnceLock<String> = OnceLock::new();
    HASH.get_or_init(|| {
        executable().ok().and_then(|path| build_id(&path).or_else(|| hash_file(&path))).unwrap_or_else(|| {
            crate::progress::print_warning("the executable of odradek cannot be read, so no stored result is reused");
            format!("unreadable {} {:?}", std::process::id(), SystemTime::now())
        })
    })
}

/// The hash that the linker has stored in an ELF file, and the file's size. Hashing the file again would delay each sweep by half a second.
fn build_id(path: &Path) -> Option<String> {
    /// The header of the note `NT_GNU_BUILD_ID`, with a SHA-1 hash, on a little-endian machine.
    const NOTE: &[u8] = b"\x04\0\0\0\x14\0\0\0\x03\0\0\0GNU\0";
    let start = input::peek(path, 4096)?;
    let note = start.windows(NOTE.len()).position(|bytes| bytes == NOTE)?;
    let id = u128::from_be_bytes(*start[note + NOTE.len()..].first_chunk()?);
    Some(format!("{:032x}", id.wrapping_add(path.metadata().ok()?.len().into())))
}

/// The first 128 bits of the file's SHA-256. The assembly code of `ring` is fast in an unoptimised build too.
fn hash_file(path: &Path) -> Option<String> {
    let mut context = Context::new(&SHA256);
    input::scan(path, &mut |bytes| context.update(bytes))?;
    Some(format!("{:032x}", u128::from_be_bytes(*context.finish().as_ref().first_chunk()?)))
}
