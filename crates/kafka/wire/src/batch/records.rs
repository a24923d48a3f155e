//! The records inside a batch.

use bytes::Bytes;
use kafka_protocol::protocol::StrBytes;

use super::header::whole;
use super::{BatchError, BatchHeader, HEADER_LENGTH};
use crate::cursor::Cursor;

/// A record's key and value share the memory of its (inflated) batch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Record {
    /// Its offset in the partition.
    pub offset: i64,
    /// Its timestamp in ms since 1970: of its creation, or of the append if the topic says so.
    pub timestamp: i64,
    /// Its key.
    pub key: Option<Bytes>,
    /// Its value; null is a tombstone in a compacted topic.
    pub value: Option<Bytes>,
    /// Its headers, in order; a key may occur more than once.
    pub headers: Vec<Header>,
}

/// One header of a record: its key (invalid UTF-8 replaced, as Kafka's clients do) and its value.
pub type Header = (StrBytes, Option<Bytes>);

/// Smallest record: length, attributes, two deltas, two null lengths, header count.
const SMALLEST_RECORD: usize = 7;

/// All records of the batch that `batch` begins with, compressed or not. The CRC is not checked.
///
/// # Errors
/// If the batch is incomplete, cannot be inflated, or its records do not match its header or their own lengths.
pub fn records(batch: &Bytes) -> Result<Vec<Record>, BatchError> {
    let iterator = record_iterator(batch)?;
    // The declared count is only a wish until the bytes prove it.
    let mut records = Vec::with_capacity((iterator.left as usize).min(iterator.body.len() / SMALLEST_RECORD));
    for record in iterator {
        records.push(record?);
    }
    Ok(records)
}

/// Like [`records`], one at a time and without allocating (but for inflating).
///
/// # Errors
/// If the batch is incomplete or cannot be inflated. Malformed records are errors of the iterator, and its end.
pub fn record_iterator(batch: &Bytes) -> Result<Records, BatchError> {
    let header = BatchHeader::parse(batch)?;
    let length = whole(&header, batch)?.len();
    let left = u32::try_from(header.record_count).map_err(|_| BatchError::Records("negative record count"))?;
    let body = header.compression()?.inflate(batch.slice(HEADER_LENGTH..length))?;
    Ok(Records { header, body, position: 0, left, done: false })
}

/// See [`record_iterator`].
#[derive(Debug, Clone)]
pub struct Records {
    header: BatchHeader,
    body: Bytes,
    position: usize,
    left: u32,
    done: bool,
}

impl Iterator for Records {
    type Item = Result<Record, BatchError>;

    fn next(&mut self) -> Option<Self::Item> {
        Some(self.next_view()?.map(|view| view.to_record()))
    }
}

impl Records {
    /// The next record, checked like any other and left where it is.
    #[inline(always)]
    pub fn next_view(&mut self) -> Option<Result<RecordView<'_>, BatchError>> {
        if self.done {
            return None;
        }
        let mut rest = Cursor(&self.body[self.position..]);
        if self.left == 0 {
            self.done = true;
            return (!rest.0.is_empty()).then_some(Err(BatchError::Records("bytes after the last record")));
        }
        self.left -= 1;
        let view = RecordView::read(&self.header, &self.body, &mut rest);
        (self.position, self.done) = (self.body.len() - rest.0.len(), view.is_err());
        Some(view)
    }
}

/// A [`Record`] that borrows from its batch.
#[derive(Debug, Clone, Copy)]
pub struct RecordView<'a> {
    /// See [`Record::offset`].
    pub offset: i64,
    /// See [`Record::timestamp`].
    pub timestamp: i64,
    key: Option<&'a [u8]>,
    value: Option<&'a [u8]>,
    headers: Cursor<'a>,
    last: Option<BorrowedHeader<'a>>,
    body: &'a Bytes,
}

impl<'a> RecordView<'a> {
    #[inline(always)]
    fn read(batch: &BatchHeader, body: &'a Bytes, rest: &mut Cursor<'a>) -> Result<RecordView<'a>, BatchError> {
        let length = natural(rest, "negative length")?;
        let end = rest.0.len().checked_sub(length).ok_or(BatchError::Records("record beyond its batch"))?;
        let _attributes = rest.take(1)?;
        let (timestamp_delta, offset_delta) = (rest.varlong()?, rest.varint()?);
        let (key, value) = (rest.varint_bytes()?, rest.varint_bytes()?);
        let (headers, last) = headers(rest)?;
        if rest.0.len() != end {
            return Err(BatchError::Records("record of another length than declared"));
        }
        let timestamp = if batch.is_log_append_time() {
            batch.max_timestamp
        } else {
            batch.base_timestamp.saturating_add(timestamp_delta)
        };
        let offset = batch.base_offset.saturating_add(i64::from(offset_delta));
        Ok(RecordView { offset, timestamp, key, value, headers, last, body })
    }

    /// Its key, sharing the batch's memory.
    #[inline]
    pub fn key(&self) -> Option<Bytes> {
        self.key.map(|key| self.body.slice_ref(key))
    }

    /// Its key, borrowed.
    #[inline]
    pub fn borrowed_key(&self) -> Option<&'a [u8]> {
        self.key
    }

    /// Its value, sharing the batch's memory.
    pub fn value(&self) -> Option<Bytes> {
        self.value.map(|value| self.body.slice_ref(value))
    }

    /// Its headers, in order.
    pub fn headers(&self) -> Vec<Header> {
        let shared = |bytes: &[u8]| self.body.slice_ref(bytes);
        self.borrowed_headers().map(|(key, value)| (text(shared(key)), value.map(shared))).collect()
    }

    /// The value of its last header with this key.
    #[inline(always)]
    pub fn last_header(&self, wanted: &str) -> Option<&'a [u8]> {
        let is_wanted = |(key, _): &BorrowedHeader| *key == wanted.as_bytes();
        match self.last? {
            last if is_wanted(&last) => last.1,
            _ => self.borrowed_headers().filter(is_wanted).last()?.1,
        }
    }

    /// All of it, sharing the batch's memory.
    pub fn to_record(&self) -> Record {
        Record {
            offset: self.offset,
            timestamp: self.timestamp,
            key: self.key(),
            value: self.value(),
            headers: self.headers(),
        }
    }

    #[inline]
    fn borrowed_headers(&self) -> impl Iterator<Item = BorrowedHeader<'a>> + use<'a> {
        let mut rest = self.headers;
        std::iter::from_fn(move || if rest.0.is_empty() { None } else { header(&mut rest).ok() })
    }
}

type BorrowedHeader<'a> = (&'a [u8], Option<&'a [u8]>);

/// Reads a length or a count.
#[inline(always)]
fn natural(rest: &mut Cursor<'_>, if_negative: &'static str) -> Result<usize, BatchError> {
    match rest.short_length() {
        Some(length) => Ok(length),
        None => usize::try_from(rest.varint()?).map_err(|_| BatchError::Records(if_negative)),
    }
}

/// Checks a record's headers; returns their bytes, and the last of them.
#[inline(always)]
fn headers<'a>(rest: &mut Cursor<'a>) -> Result<(Cursor<'a>, Option<BorrowedHeader<'a>>), BatchError> {
    let count = natural(rest, "negative header count")?;
    let all = rest.0;
    // A header takes at least two bytes.
    if count > all.len() / 2 {
        return Err(BatchError::Records("more headers than bytes"));
    }
    let mut last = None;
    for _ in 0..count {
        last = Some(header(rest)?);
    }
    Ok((Cursor(&all[..all.len() - rest.0.len()]), last))
}

#[inline(always)]
fn header<'a>(rest: &mut Cursor<'a>) -> Result<BorrowedHeader<'a>, BatchError> {
    Ok((rest.varint_bytes()?.ok_or(BatchError::Records("null header key"))?, rest.varint_bytes()?))
}

fn text(bytes: Bytes) -> StrBytes {
    match StrBytes::from_utf8(bytes.clone()) {
        Ok(text) => text,
        Err(_) => StrBytes::from_string(String::from_utf8_lossy(&bytes).into_owned()),
    }
}
