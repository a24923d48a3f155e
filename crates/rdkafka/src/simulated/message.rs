//! Kafka records (messages, in rdkafka's terms), their headers and their timestamps.

use std::fmt;
use std::marker::PhantomData;
use std::str::{self, Utf8Error};

use ::client::PolledRecord;
use bytes::Bytes;

/// A record's timestamp, in milliseconds since the Unix epoch.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Timestamp {
    /// The record has no timestamp.
    NotAvailable,
    /// The time at which the producer created the record.
    CreateTime(i64),
    /// The time at which the leader appended the record to its log.
    LogAppendTime(i64),
}

impl Timestamp {
    /// Returns the milliseconds since the Unix epoch, or `None` if the timestamp is not available.
    pub fn to_millis(self) -> Option<i64> {
        match self {
            Timestamp::NotAvailable | Timestamp::CreateTime(-1) | Timestamp::LogAppendTime(-1) => None,
            Timestamp::CreateTime(at) | Timestamp::LogAppendTime(at) => Some(at),
        }
    }

    /// Returns the current time on the simulated machine's wall clock, as a `CreateTime`.
    pub fn now() -> Timestamp {
        Timestamp::CreateTime(super::node::host().wall())
    }
}

impl From<i64> for Timestamp {
    fn from(at: i64) -> Timestamp {
        Timestamp::CreateTime(at)
    }
}

#[allow(clippy::disallowed_types, reason = "services use SystemTime, which madsim simulates")]
impl From<std::time::SystemTime> for Timestamp {
    fn from(at: std::time::SystemTime) -> Timestamp {
        Timestamp::CreateTime(super::util::millis_to_epoch(at))
    }
}

/// A record header: a key with an optional value.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Header<'a, V> {
    /// The header's name, which need not be unique within a record.
    pub key: &'a str,
    /// The header's value, or `None` for null.
    pub value: Option<V>,
}

/// Read access to a record's headers.
pub trait Headers {
    /// Returns the number of headers.
    fn count(&self) -> usize;

    /// Returns the header at `index`.
    ///
    /// # Panics
    /// If `index` is out of bounds.
    fn get(&self, index: usize) -> Header<'_, &[u8]> {
        self.try_get(index).unwrap_or_else(|| panic!("there is no header {index}"))
    }

    /// Returns the header at `index`, with its value converted to `V`.
    ///
    /// # Errors
    /// If the conversion fails.
    ///
    /// # Panics
    /// If `index` is out of bounds.
    fn get_as<V: FromBytes + ?Sized>(&self, index: usize) -> Result<Header<'_, &V>, V::Error> {
        self.try_get_as(index).unwrap_or_else(|| panic!("there is no header {index}"))
    }

    /// Like [`Headers::get`], but returns `None` if `index` is out of bounds.
    fn try_get(&self, index: usize) -> Option<Header<'_, &[u8]>>;

    /// Like [`Headers::get_as`], but returns `None` if `index` is out of bounds.
    fn try_get_as<V: FromBytes + ?Sized>(&self, index: usize) -> Option<Result<Header<'_, &V>, V::Error>> {
        let Header { key, value } = self.try_get(index)?;
        Some(value.map(V::from_bytes).transpose().map(|value| Header { key, value }))
    }

    /// Iterates over the headers in order.
    fn iter(&self) -> HeadersIter<'_, Self>
    where
        Self: Sized,
    {
        HeadersIter { headers: self, next: 0 }
    }
}

/// The iterator returned by [`Headers::iter`].
pub struct HeadersIter<'a, H> {
    headers: &'a H,
    next: usize,
}

impl<'a, H: Headers> Iterator for HeadersIter<'a, H> {
    type Item = Header<'a, &'a [u8]>;

    fn next(&mut self) -> Option<Self::Item> {
        let header = self.headers.try_get(self.next)?;
        self.next += 1;
        Some(header)
    }
}

/// A list of headers that owns its data.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct OwnedHeaders {
    all: Vec<(String, Option<Bytes>)>,
}

/// The headers of a consumed record. In a simulation, the same type as [`OwnedHeaders`].
pub type BorrowedHeaders = OwnedHeaders;

impl OwnedHeaders {
    /// Creates an empty list of headers.
    pub fn new() -> OwnedHeaders {
        OwnedHeaders::default()
    }

    /// Creates an empty list with room for `capacity` headers.
    pub fn new_with_capacity(capacity: usize) -> OwnedHeaders {
        OwnedHeaders { all: Vec::with_capacity(capacity) }
    }

    /// Appends a header. Existing headers with the same key are kept.
    #[must_use]
    pub fn insert<V: ToBytes + ?Sized>(mut self, header: Header<'_, &V>) -> OwnedHeaders {
        self.all.push((header.key.to_owned(), header.value.map(|value| Bytes::copy_from_slice(value.to_bytes()))));
        self
    }

    /// Returns the headers as [`BorrowedHeaders`].
    pub fn as_borrowed(&self) -> &BorrowedHeaders {
        self
    }

    /// Returns an owned copy of the headers.
    pub fn detach(&self) -> OwnedHeaders {
        self.clone()
    }

    pub(super) fn into_pairs(self) -> Vec<(String, Option<Bytes>)> {
        self.all
    }
}

impl Headers for OwnedHeaders {
    fn count(&self) -> usize {
        self.all.len()
    }

    fn try_get(&self, index: usize) -> Option<Header<'_, &[u8]>> {
        let (key, value) = self.all.get(index)?;
        Some(Header { key, value: value.as_deref() })
    }
}

/// Read access to a Kafka record.
pub trait Message {
    /// The type of the record's headers.
    type Headers: Headers;

    /// Returns the record's key, or `None` if it is null.
    fn key(&self) -> Option<&[u8]>;
    /// Returns the record's value, or `None` if it is null.
    fn payload(&self) -> Option<&[u8]>;
    /// Returns the name of the record's topic.
    fn topic(&self) -> &str;
    /// Returns the number of the record's partition.
    fn partition(&self) -> i32;
    /// Returns the record's offset in its partition.
    fn offset(&self) -> i64;
    /// Returns the record's timestamp.
    fn timestamp(&self) -> Timestamp;
    /// Returns the record's headers, if it has any.
    fn headers(&self) -> Option<&Self::Headers>;

    /// Returns the record's value for changing it in place. The default implementation returns `None`.
    ///
    /// # Safety
    /// Always safe in a simulation. In rdkafka, the value is memory that librdkafka owns.
    unsafe fn payload_mut(&mut self) -> Option<&mut [u8]> {
        None
    }

    /// Returns the value converted to `P`, such as `str`.
    fn payload_view<P: ?Sized + FromBytes>(&self) -> Option<Result<&P, P::Error>> {
        self.payload().map(P::from_bytes)
    }

    /// Returns the key converted to `K`, such as `str`.
    fn key_view<K: ?Sized + FromBytes>(&self) -> Option<Result<&K, K::Error>> {
        self.key().map(K::from_bytes)
    }
}

/// A record that owns its data, and so can outlive its client.
#[derive(Clone, Debug)]
pub struct OwnedMessage {
    payload: Option<Vec<u8>>,
    key: Option<Vec<u8>>,
    topic: String,
    timestamp: Timestamp,
    partition: i32,
    offset: i64,
    headers: Option<OwnedHeaders>,
}

impl OwnedMessage {
    /// Creates a record from its parts.
    pub fn new(
        payload: Option<Vec<u8>>,
        key: Option<Vec<u8>>,
        topic: String,
        timestamp: Timestamp,
        partition: i32,
        offset: i64,
        headers: Option<OwnedHeaders>,
    ) -> OwnedMessage {
        OwnedMessage { payload, key, topic, timestamp, partition, offset, headers }
    }

    /// Removes and returns the headers.
    pub fn detach_headers(&mut self) -> Option<OwnedHeaders> {
        self.headers.take()
    }

    /// Returns the record with its headers replaced.
    #[must_use]
    pub fn replace_headers(self, headers: Option<OwnedHeaders>) -> OwnedMessage {
        OwnedMessage { headers, ..self }
    }

    /// Returns the record with its value replaced.
    #[must_use]
    pub fn set_payload(self, payload: Option<Vec<u8>>) -> OwnedMessage {
        OwnedMessage { payload, ..self }
    }

    /// Returns the record with its key replaced.
    #[must_use]
    pub fn set_key(self, key: Option<Vec<u8>>) -> OwnedMessage {
        OwnedMessage { key, ..self }
    }

    /// Returns the record with its topic replaced.
    #[must_use]
    pub fn set_topic(self, topic: String) -> OwnedMessage {
        OwnedMessage { topic, ..self }
    }

    /// Returns the record with its timestamp replaced.
    #[must_use]
    pub fn set_timestamp(self, timestamp: Timestamp) -> OwnedMessage {
        OwnedMessage { timestamp, ..self }
    }

    /// Returns the record with its partition replaced.
    #[must_use]
    pub fn set_partition(self, partition: i32) -> OwnedMessage {
        OwnedMessage { partition, ..self }
    }

    /// Returns the record with its offset replaced.
    #[must_use]
    pub fn set_offset(self, offset: i64) -> OwnedMessage {
        OwnedMessage { offset, ..self }
    }
}

impl Message for OwnedMessage {
    type Headers = OwnedHeaders;

    fn key(&self) -> Option<&[u8]> {
        self.key.as_deref()
    }

    fn payload(&self) -> Option<&[u8]> {
        self.payload.as_deref()
    }

    unsafe fn payload_mut(&mut self) -> Option<&mut [u8]> {
        self.payload.as_deref_mut()
    }

    fn topic(&self) -> &str {
        &self.topic
    }

    fn partition(&self) -> i32 {
        self.partition
    }

    fn offset(&self) -> i64 {
        self.offset
    }

    fn timestamp(&self) -> Timestamp {
        self.timestamp
    }

    fn headers(&self) -> Option<&OwnedHeaders> {
        self.headers.as_ref()
    }
}

/// A record that is borrowed from its client. Use [`BorrowedMessage::detach`] to keep it longer.
pub struct BorrowedMessage<'a> {
    message: OwnedMessage,
    /// The record as the consumer polled it. `None` in a delivery report.
    pub(super) polled: Option<PolledRecord>,
    owner: PhantomData<&'a ()>,
}

impl<'a> BorrowedMessage<'a> {
    pub(super) fn polled(record: PolledRecord) -> BorrowedMessage<'a> {
        // Hide the header with which Odradek's client identifies the sender.
        let user_headers = record.headers.iter().filter(|(key, _)| key.as_str() != ::client::ORIGIN_HEADER);
        let headers: Vec<_> = user_headers.map(|(key, value)| (key.to_string(), value.clone())).collect();
        let message = OwnedMessage {
            payload: record.value.as_deref().map(<[u8]>::to_vec),
            key: record.key.as_deref().map(<[u8]>::to_vec),
            topic: record.partition.topic.to_string(),
            timestamp: Timestamp::CreateTime(record.timestamp),
            partition: record.partition.index,
            offset: record.offset,
            headers: (!headers.is_empty()).then_some(OwnedHeaders { all: headers }),
        };
        BorrowedMessage { message, polled: Some(record), owner: PhantomData }
    }

    pub(super) fn sent(message: OwnedMessage) -> BorrowedMessage<'a> {
        BorrowedMessage { message, polled: None, owner: PhantomData }
    }

    /// Returns the length of the key in bytes, or 0 if it is null.
    pub fn key_len(&self) -> usize {
        self.key().map_or(0, <[u8]>::len)
    }

    /// Returns the length of the value in bytes, or 0 if it is null.
    pub fn payload_len(&self) -> usize {
        self.payload().map_or(0, <[u8]>::len)
    }

    /// Returns a copy that can outlive the client.
    pub fn detach(&self) -> OwnedMessage {
        self.message.clone()
    }
}

impl fmt::Debug for BorrowedMessage<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Message {{ {}/{} at {} }}", self.topic(), self.partition(), self.offset())
    }
}

impl Message for BorrowedMessage<'_> {
    type Headers = BorrowedHeaders;

    fn key(&self) -> Option<&[u8]> {
        self.message.key()
    }

    fn payload(&self) -> Option<&[u8]> {
        self.message.payload()
    }

    unsafe fn payload_mut(&mut self) -> Option<&mut [u8]> {
        self.message.payload.as_deref_mut()
    }

    fn topic(&self) -> &str {
        self.message.topic()
    }

    fn partition(&self) -> i32 {
        self.message.partition()
    }

    fn offset(&self) -> i64 {
        self.message.offset()
    }

    fn timestamp(&self) -> Timestamp {
        self.message.timestamp()
    }

    fn headers(&self) -> Option<&BorrowedHeaders> {
        self.message.headers()
    }
}

/// A type as which a key, value or header can be viewed without copying.
pub trait FromBytes {
    /// The error of a failed conversion.
    type Error;
    /// Views `bytes` as this type.
    ///
    /// # Errors
    /// If the bytes are not a valid value of the type.
    fn from_bytes(bytes: &[u8]) -> Result<&Self, Self::Error>;
}

impl FromBytes for [u8] {
    type Error = ();

    fn from_bytes(bytes: &[u8]) -> Result<&[u8], ()> {
        Ok(bytes)
    }
}

impl FromBytes for str {
    type Error = Utf8Error;

    fn from_bytes(bytes: &[u8]) -> Result<&str, Utf8Error> {
        str::from_utf8(bytes)
    }
}

/// A type that can be sent as a key, value or header.
pub trait ToBytes {
    /// Views the value as bytes.
    fn to_bytes(&self) -> &[u8];
}

impl ToBytes for [u8] {
    fn to_bytes(&self) -> &[u8] {
        self
    }
}

impl ToBytes for str {
    fn to_bytes(&self) -> &[u8] {
        self.as_bytes()
    }
}

impl ToBytes for Vec<u8> {
    fn to_bytes(&self) -> &[u8] {
        self
    }
}

impl ToBytes for String {
    fn to_bytes(&self) -> &[u8] {
        self.as_bytes()
    }
}

impl<T: ToBytes> ToBytes for &T {
    fn to_bytes(&self) -> &[u8] {
        (*self).to_bytes()
    }
}

impl ToBytes for () {
    fn to_bytes(&self) -> &[u8] {
        &[]
    }
}

impl<const N: usize> ToBytes for [u8; N] {
    fn to_bytes(&self) -> &[u8] {
        self
    }
}
