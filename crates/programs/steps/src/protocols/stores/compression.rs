//! Decompresses the body of a request to a store.

use std::io::Read;

use flate2::read::{MultiGzDecoder, ZlibDecoder};

use crate::protocols::MAX_MESSAGE_BYTES;

/// The bytes of the checksum before a block of ClickHouse, and those of its method and its two sizes.
const CHECKSUM_BYTES: usize = 16;
const BLOCK_HEADER_BYTES: usize = 9;

fn read_all(decoder: impl Read) -> Option<Vec<u8>> {
    let mut plain = Vec::new();
    decoder.take(MAX_MESSAGE_BYTES as u64).read_to_end(&mut plain).ok()?;
    Some(plain)
}

/// Undoes a `Content-Encoding`. `None` for an unknown one, and for invalid data.
pub fn decode(coding: &str, body: &[u8]) -> Option<Vec<u8>> {
    match coding {
        "identity" => Some(body.to_vec()),
        "gzip" => read_all(MultiGzDecoder::new(body)),
        "deflate" => read_all(ZlibDecoder::new(body)),
        "zstd" => read_all(zstd::Decoder::with_buffer(body).ok()?),
        "lz4" => read_all(lz4::Decoder::new(body).ok()?),
        _ => None,
    }
}

/// Undoes ClickHouse's own compression, which a request announces with `decompress=1`.
pub fn decode_blocks(mut body: &[u8]) -> Option<Vec<u8>> {
    let mut plain = Vec::new();
    while !body.is_empty() && plain.len() < MAX_MESSAGE_BYTES {
        body.split_off(..CHECKSUM_BYTES)?;
        let header = body.split_off(..BLOCK_HEADER_BYTES)?;
        let size = |at: usize| header[at..].first_chunk().map(|bytes| u32::from_le_bytes(*bytes) as usize);
        let data = body.split_off(..size(1)?.checked_sub(BLOCK_HEADER_BYTES)?)?;
        plain.extend(match header[0] {
            0x02 => data.to_vec(),
            0x82 => lz4::block::decompress(data, Some(size(5)?.min(MAX_MESSAGE_BYTES) as i32)).ok()?,
            0x90 => decode("zstd", data)?,
            _ => return None,
        });
    }
    Some(plain)
}
