//! Compresses and decompresses trace files with zstd. In a browser, traces can only be read.
//!
//! A file ends with zstd's checksum of its content, so only a reader that reaches the end knows that the events are right. The files of
//! older versions have none.

use std::io;

pub use codec::decompress;
pub(crate) use codec::{Encoder, encoder};

/// The first bytes of every zstd frame.
const MAGIC: [u8; 4] = [0x28, 0xb5, 0x2f, 0xfd];

/// Whether a file that begins with these bytes is compressed.
pub fn is_compressed(start: &[u8]) -> bool {
    start.starts_with(&MAGIC)
}

fn damaged() -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, "the file is damaged, so earlier lines may be wrong too")
}

#[cfg(not(target_arch = "wasm32"))]
mod codec {
    use std::io::{self, BufRead, Read, Write};

    pub type Encoder<W> = zstd::Encoder<'static, W>;

    pub fn encoder<W: Write>(out: W) -> io::Result<Encoder<W>> {
        let mut encoder = Encoder::new(out, 1)?;
        encoder.include_checksum(true)?;
        Ok(encoder)
    }

    /// Replaces the errors of zstd, which have the kind `Other`.
    struct Decoder<R>(R);

    impl<R: Read> Read for Decoder<R> {
        fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
            self.0
                .read(buffer)
                .map_err(|error| if error.kind() == io::ErrorKind::Other { super::damaged() } else { error })
        }
    }

    /// Returns a reader of the decompressed bytes of `input`.
    ///
    /// # Errors
    /// If the decoder cannot be created.
    pub fn decompress<'a>(input: impl BufRead + Send + 'a) -> io::Result<impl Read + Send + 'a> {
        zstd::Decoder::with_buffer(input).map(Decoder)
    }
}

#[cfg(target_arch = "wasm32")]
mod codec {
    use std::io::{self, BufRead, Read, Write};

    use ruzstd::decoding::{FrameDecoder, StreamingDecoder};

    use super::damaged;

    /// An encoder that cannot be created.
    pub struct Encoder<W>(W);

    pub fn encoder<W: Write>(_: W) -> io::Result<Encoder<W>> {
        Err(io::ErrorKind::Unsupported.into())
    }

    impl<W: Write> Encoder<W> {
        pub fn finish(self) -> io::Result<W> {
            Ok(self.0)
        }
    }

    impl<W: Write> Write for Encoder<W> {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.0.write(bytes)
        }

        fn flush(&mut self) -> io::Result<()> {
            self.0.flush()
        }
    }

    /// Compares the checksum, which ruzstd only computes, and replaces its errors, whose texts are dumps of its structs.
    struct Decoder<R: Read>(StreamingDecoder<R, FrameDecoder>);

    impl<R: BufRead> Read for Decoder<R> {
        fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
            let Ok(count) = self.0.read(buffer) else {
                let is_truncated = self.0.get_mut().fill_buf()?.is_empty();
                return Err(if is_truncated { io::ErrorKind::UnexpectedEof.into() } else { damaged() });
            };
            let stored = self.0.decoder.get_checksum_from_data();
            if count == 0
                && !buffer.is_empty()
                && stored.is_some()
                && stored != self.0.decoder.get_calculated_checksum()
            {
                return Err(damaged());
            }
            Ok(count)
        }
    }

    /// Returns a reader of the decompressed bytes of `input`.
    ///
    /// # Errors
    /// If `input` does not begin with the header of a frame.
    pub fn decompress<'a>(input: impl BufRead + Send + 'a) -> io::Result<impl Read + Send + 'a> {
        StreamingDecoder::new(input).map(Decoder).map_err(|_| damaged())
    }
}
