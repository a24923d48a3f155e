//! Opens input files. Every input is remembered, so that no output of the same command replaces it, and is read within a limit.

use std::fs::{self, File};
use std::io::{self, Read};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use crate::error::CliError;

/// The size limit of a scenario, a plan, a properties file or a verdict, and of one line of a sweep's results, in bytes.
pub const TEXT_LIMIT: u64 = plan::limits::FILE_BYTES;

/// The inputs of this command.
static INPUTS: Mutex<Vec<PathBuf>> = Mutex::new(Vec::new());

/// Registers `path` as an input of this command, whether or not it exists yet.
pub fn protect(path: &Path) {
    let mut inputs = INPUTS.lock().unwrap_or_else(PoisonError::into_inner);
    if !inputs.iter().any(|input| input == path) {
        inputs.push(path.to_owned());
    }
}

/// The inputs so far, in the order in which they were opened.
pub fn all() -> Vec<PathBuf> {
    INPUTS.lock().unwrap_or_else(PoisonError::into_inner).clone()
}

/// Returns the input that is the same regular file as `path`, under any spelling and through any link.
pub fn same_as(path: &Path) -> Option<PathBuf> {
    let identity = |path: &Path| fs::metadata(path).ok().filter(fs::Metadata::is_file).map(|it| (it.dev(), it.ino()));
    let wanted = identity(path)?;
    let inputs = INPUTS.lock().unwrap_or_else(PoisonError::into_inner);
    inputs.iter().find(|input| identity(input) == Some(wanted)).cloned()
}

/// Opens an input.
pub fn open(path: &Path) -> Result<File, CliError> {
    protect(path);
    File::open(path).map_err(|error| CliError::file(path, "read", &error))
}

/// Reads an input. Fails if it is larger than `limit` bytes.
pub fn bytes(path: &Path, limit: u64) -> Result<Vec<u8>, CliError> {
    read_limited(open(path)?, limit).map_err(|error| CliError::file(path, "read", &error))
}

/// Reads and decodes a text file.
pub fn text(path: &Path) -> Result<String, CliError> {
    let bytes = bytes(path, TEXT_LIMIT)?;
    encoding::decode(&bytes).map_err(|reason| CliError::invalid(path, reason))
}

/// Whether this path is `-`, which means standard input.
pub fn is_standard_input(path: &Path) -> bool {
    path == Path::new("-")
}

/// Returns the file that a path or a scenario name refers to.
pub fn on_disk(path: &Path) -> Option<PathBuf> {
    // Not `is_file`: a named pipe can be read too.
    if path.exists() && !path.is_dir() {
        return Some(path.to_owned());
    }
    let mut file = path.as_os_str().to_owned();
    file.push(".toml");
    [PathBuf::from(&file), Path::new("scenarios").join(&file)].into_iter().find(|file| file.is_file())
}

/// Reads standard input. Fails if it is larger than [`TEXT_LIMIT`] bytes.
pub fn standard_input() -> io::Result<Vec<u8>> {
    // The shell may have redirected a file to it.
    protect(Path::new("/dev/stdin"));
    read_limited(io::stdin(), TEXT_LIMIT)
}

/// Reads the first `limit` bytes of a regular file, such as an earlier output, without registering it as an input.
/// `None` on any error.
pub fn peek(path: &Path, limit: u64) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    // Opening a named pipe would block.
    path.is_file().then(|| File::open(path))?.ok()?.take(limit).read_to_end(&mut bytes).ok()?;
    Some(bytes)
}

/// Passes the content of a regular file to `on_bytes` in pieces, without registering it as an input. `None` on any error.
pub fn scan(path: &Path, on_bytes: &mut dyn FnMut(&[u8])) -> Option<()> {
    let mut file = path.is_file().then(|| File::open(path))?.ok()?;
    let mut buffer = vec![0; 1 << 16];
    loop {
        match file.read(&mut buffer).ok()? {
            0 => return Some(()),
            length => on_bytes(&buffer[..length]),
        }
    }
}

/// Whether `path` is a regular file that begins with `text`.
pub fn begins_with(path: &Path, text: &str) -> bool {
    peek(path, text.len() as u64).is_some_and(|bytes| bytes == text.as_bytes())
}

/// Enforces the limit while reading, because a pipe has no size.
fn read_limited(input: impl Read, limit: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    input.take(limit + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > limit {
        let message = format!("it is larger than the limit of {} MiB; check that it is the right file", limit >> 20);
        return Err(io::Error::new(io::ErrorKind::FileTooLarge, message));
    }
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn input_up_to_the_limit_is_read_and_endless_input_is_refused() {
        assert_eq!(read_limited(&b"abcd"[..], 4).unwrap(), b"abcd");
        assert_eq!(read_limited(&b"abcde"[..], 4).unwrap_err().kind(), io::ErrorKind::FileTooLarge);
        assert!(read_limited(io::repeat(b'a'), 1 << 20).unwrap_err().to_string().contains("limit of 1 MiB"));
    }
}
