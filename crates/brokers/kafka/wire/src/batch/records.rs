//! Decodes the records in a batch.

use bytes::Bytes;
use kafka_protocol::protocol::StrBytes;

use super::header::batch_bytes;
use super::{BatchError, BatchHeader, HEADER_LENGTH};
use crate::cursor::Cursor;

/// A decoded record. The key and value share the memory of the (decompressed) batch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Record {
    /// The offset in the partition.
    pub offset: i64,
    /// The timestamp in ms since 1970: the creation time, or the append time with `LogAppendTime`.
    pub timestamp: i64,
    /// The key; `None` if null.
    pub key: Option<Bytes>,
    /// The value. `None` is a tombstone in a compacted topic.
    pub value: Option<Bytes>,
    /// The headers, in order. A key may occur more than once.
    pub headers: Vec<Header>,
}

/// One header of a record: its key (invalid UTF-8 replaced, as Kafka's clients do) and its value.
pub type Header = (StrBytes, Option<Bytes>);

/// Size in bytes of the smallest record: length, attributes, two deltas, two null lengths, header count.
const MIN_RECORD_SIZE: usize = 7;

/// Decodes all records of the first batch in `batch`, decompressing it if needed. The CRC is not checked.
///
/// # Errors
/// If the batch is incomplete, cannot be decompressed, or its records do not match the header or their own lengths.
pub fn records(batch: &Bytes) -> Result<Vec<Record>, BatchError> {
    let iterator = record_iterator(batch)?;
    // The declared count is untrusted, so limit the allocation by the body's size.
    let mut records = Vec::with_capacity((iterator.remaining as usize).min(iterator.body.len() / MIN_RECORD_SIZE));
    for record in iterator {
        records.push(record?);
    }
    Ok(records)
}

/// Like [`records()`], but decodes one record at a time. Allocates only to decompress.
///
/// # Errors
/// If the batch is incomplete or cannot be decompressed. For a malformed record, the iterator yields an error and ends.
pub fn record_iterator(batch: &Bytes) -> Result<Records, BatchError> {
    let header = BatchHeader::parse(batch)?;
    let length = batch_bytes(&header, batch)?.len();
    let remaining = u32::try_from(header.record_count).map_err(|_| BatchError::Records("negative record count"))?;
    let body = header.compression()?.decompress(batch.slice(HEADER_LENGTH..length))?;
    Ok(Records { header, body, position: 0, remaining, done: false })
}

/// An iterator over the records of one batch, created by [`record_iterator`].
#[derive(Debug, Clone)]
pub struct Records {
    header: BatchHeader,
    body: Bytes,
    position: usize,
    remaining: u32,
    done: bool,
}

impl Iterator for Records {
    type Item = Result<Record, BatchError>;

    fn next(&mut self) -> Option<Self::Item> {
        Some(self.next_view()?.map(|view| view.to_record()))
    }
}

impl Records {
    /// Validates the next record and returns a view of it, without copying.
    #[inline(always)]
    pub fn next_view(&mut self) -> Option<Result<RecordView<'_>, BatchError>> {
        if self.done {
            return None;
        }
        let mut rest = Cursor(&self.body[self.position..]);
        if self.remaining == 0 {
            self.done = true;
            return (!rest.0.is_empty()).then_some(Err(BatchError::Records("bytes after the last record")));
        }
        self.remaining -= 1;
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
        let length = read_length(rest, "negative length")?;
        let end =
            rest.0.len().checked_sub(length).ok_or(BatchError::Records("record extends past the end of the batch"))?;
        let _attributes = rest.take(1)?;
        let (timestamp_delta, offset_delta) = (rest.varlong()?, rest.varint()?);
        let (key, value) = (rest.varint_bytes()?, rest.varint_bytes()?);
        let (headers, last) = headers(rest)?;
        if rest.0.len() != end {
            return Err(BatchError::Records("record length differs from its declared length"));
        }
        let timestamp = if batch.is_log_append_time() {
            batch.max_timestamp
        } else {
            batch.base_timestamp.saturating_add(timestamp_delta)
        };
        let offset = batch.base_offset.saturating_add(i64::from(offset_delta));
        Ok(RecordView { offset, timestamp, key, value, headers, last, body })
    }

    /// The key, sharing the batch's memory.
    #[inline]
    pub fn key(&self) -> Option<Bytes> {
        self.key.map(|key| self.body.slice_ref(key))
    }

    /// The key as a borrowed slice.
    #[inline]
    pub fn borrowed_key(&self) -> Option<&'a [u8]> {
        self.key
    }

    /// The value, sharing the batch's memory.
    pub fn value(&self) -> Option<Bytes> {
        self.value.map(|value| self.body.slice_ref(value))
    }

    /// The headers, in order.
    pub fn headers(&self) -> Vec<Header> {
        let shared = |bytes: &[u8]| self.body.slice_ref(bytes);
        self.borrowed_headers().map(|(key, value)| (to_str_lossy(shared(key)), value.map(shared))).collect()
    }

    /// The value of the last header with this key.
    #[inline(always)]
    pub fn last_header(&self, wanted_key: &str) -> Option<&'a [u8]> {
        let is_wanted = |(key, _): &BorrowedHeader| *key == wanted_key.as_bytes();
        match self.last? {
            last if is_wanted(&last) => last.1,
            _ => self.borrowed_headers().filter(is_wanted).last()?.1,
        }
    }

    /// Converts the view to a [`Record`] that shares the batch's memory.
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
fn read_length(rest: &mut Cursor<'_>, if_negative: &'static str) -> Result<usize, BatchError> {
    match rest.short_length() {
        Some(length) => Ok(length),
        None => usize::try_from(rest.varint()?).map_err(|_| BatchError::Records(if_negative)),
    }
}

/// Validates a record's headers. Returns their bytes and the last header.
#[inline(always)]
fn headers<'a>(rest: &mut Cursor<'a>) -> Result<(Cursor<'a>, Option<BorrowedHeader<'a>>), BatchError> {
    let count = read_length(rest, "negative header count")?;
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

fn to_str_lossy(bytes: Bytes) -> StrBytes {
    match StrBytes::from_utf8(bytes.clone()) {
        Ok(to_str_lossy) => to_str_lossy,
        Err(_) => StrBytes::from_string(String::from_utf8_lossy(&bytes).into_owned()),
    }
}
