//! Computes and compares the SHA-256 digests by which an image names its parts.

use std::io::{self, Read};

use plan::container::digest_hex;
use ring::digest::{Context, SHA256};

use crate::error::{ImageError, invalid};

/// A reader that hashes and counts the bytes that pass through it.
pub struct Hashed<R> {
    reader: R,
    context: Context,
    pub length: u64,
}

impl<R: Read> Hashed<R> {
    pub fn new(reader: R) -> Hashed<R> {
        Hashed { reader, context: Context::new(&SHA256), length: 0 }
    }

    /// Reads the rest, and returns the digest of all bytes.
    pub fn finish(&mut self) -> io::Result<String> {
        io::copy(self, &mut io::sink())?;
        Ok(self
            .context
            .clone()
            .finish()
            .as_ref()
            .iter()
            .fold("sha256:".to_owned(), |text, byte| text + &format!("{byte:02x}")))
    }
}

impl<R: Read> Read for Hashed<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.reader.read(buffer)?;
        self.context.update(&buffer[..count]);
        self.length += count as u64;
        Ok(count)
    }
}

pub fn digest_of(bytes: &[u8]) -> String {
    Hashed::new(bytes).finish().expect("reading memory cannot fail")
}

/// The hexadecimal part of a digest, which is safe as the name of a file.
pub fn hex(digest: &str) -> Result<&str, ImageError> {
    digest_hex(digest).map_or_else(|| invalid(format!("{digest:.80} is not a SHA-256 digest")), Ok)
}

/// Compares the digest of `subject` with the one that the image names, if it names any.
pub fn verify(subject: &str, found: &str, wanted: Option<&str>) -> Result<(), ImageError> {
    wanted
        .filter(|wanted| *wanted != found)
        .map_or(Ok(()), |wanted| invalid(format!("{subject} has the digest {found}, not {wanted}")))
}
