//! Removes the content codings of a request's body (RFC 9110, section 8.4).

use std::io::Read;

use bytes::Bytes;
use flate2::read::{MultiGzDecoder, ZlibDecoder};
use http1::MAX_REQUEST_BYTES;

/// The body without the codings of `Content-Encoding`.
///
/// # Errors
/// The coding that is unknown, is damaged, or expands beyond the limit of a request.
pub fn decode_body(headers: &[(String, Bytes)], body: &[u8]) -> Result<Vec<u8>, String> {
    http1::tokens(headers, "content-encoding").into_iter().try_rfold(body.to_vec(), |body, coding| {
        let decoded = match coding.as_str() {
            _ if body.is_empty() => Some(body),
            "identity" => Some(body),
            "gzip" | "x-gzip" => read_limited(&mut MultiGzDecoder::new(&*body)),
            "deflate" => read_limited(&mut ZlibDecoder::new(&*body)),
            _ => None,
        };
        decoded.ok_or(coding)
    })
}

fn read_limited(decoder: &mut dyn Read) -> Option<Vec<u8>> {
    let mut body = Vec::new();
    decoder.take(MAX_REQUEST_BYTES as u64 + 1).read_to_end(&mut body).ok()?;
    (body.len() <= MAX_REQUEST_BYTES).then_some(body)
}

#[cfg(test)]
mod tests {
    use flate2::Compression;
    use flate2::read::{GzEncoder, ZlibEncoder};

    use super::*;

    #[test]
    fn codings_are_removed_from_the_last_to_the_first_and_an_unreadable_one_is_named() {
        let level = Compression::fast();
        let body = read_limited(&mut GzEncoder::new(ZlibEncoder::new(&b"p-1"[..], level), level)).unwrap();
        let decode = |codings: &'static str| decode_body(&[("Content-Encoding".into(), codings.into())], &body);
        assert_eq!(decode("deflate, GZIP"), Ok(b"p-1".to_vec()));
        assert_eq!([decode("br, gzip"), decode("deflate")], [Err("br".into()), Err("deflate".into())]);
    }

    #[test]
    fn a_body_that_expands_without_end_is_refused() {
        assert_eq!(read_limited(&mut std::io::repeat(0)), None);
    }
}
