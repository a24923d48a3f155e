//! Encodes requests and responses as whole frames, and decodes them.

use bytes::{Buf, Bytes};
use kafka_protocol::messages::ApiVersionsResponse;
use kafka_protocol::protocol::StrBytes;
use slices::Slices;
use thiserror::Error;

use super::apis::{Api, Request, Response};
use super::error::ErrorCode;
use super::legacy::{self, Schema};
use super::shared_records::{self, Insertions, Records};
use super::versions;
use crate::buffer;
use crate::codec::{Malformed, Reader, Writer};
use crate::frame::{PREFIX, read_i16, read_i32};

/// The header of a Kafka request.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct RequestHeader {
    /// The key of the request's API.
    pub api_key: i16,
    /// The version of the request and of its response.
    pub api_version: i16,
    /// Chosen by the client, repeated by the response.
    pub correlation_id: i32,
    /// The client's `client.id`.
    pub client_id: Option<StrBytes>,
}

impl RequestHeader {
    /// Creates the header for an outgoing request.
    pub fn new(api: Api, api_version: i16, correlation_id: i32, client_id: Option<StrBytes>) -> Self {
        Self { api_key: api.key(), api_version, correlation_id, client_id }
    }
}

/// A failure to decode a request frame.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum RequestError {
    /// The request is malformed. Close the connection.
    #[error("unparseable request ({label}): {reason}")]
    Unparseable {
        /// The part that failed to parse: `"frame"`, `"header"`, or the API's name for the body.
        label: &'static str,
        /// The decoding error.
        reason: Malformed,
    },
    /// The API is supported, but not this version. As in Kafka, respond to ApiVersions with
    /// [`unsupported_api_versions`], and close the connection for any other API.
    #[error("{} version {} is not supported", super::api_name(.0.api_key), .0.api_version)]
    UnsupportedVersion(RequestHeader),
    /// The API is not supported. Close the connection.
    #[error("API key {} is not supported", .0.api_key)]
    UnknownApi(RequestHeader),
}

/// A failure to decode a response frame. Close the connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Error)]
#[error("unparseable response of {} version {api_version}: {reason}", super::api_name(*.api_key))]
pub struct ResponseError {
    /// The API key of the request.
    pub api_key: i16,
    /// The version of the request.
    pub api_version: i16,
    /// The decoding error.
    pub reason: Malformed,
}

/// A failure to encode a message.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum EncodeError {
    /// kafka-protocol rejected the message, usually because it sets a field that this version lacks.
    #[error("cannot encode: {0}")]
    Field(String),
    /// The given API key does not match the message.
    #[error("API key {asked} does not match the message's API key {actual}")]
    WrongApi {
        /// The API key that the caller passed.
        asked: i16,
        /// The API key of the message.
        actual: i16,
    },
    /// The version is not supported.
    #[error("{} version {version} is not supported", super::api_name(*.api_key))]
    Version {
        /// The API key of the message.
        api_key: i16,
        /// The requested version.
        version: i16,
    },
}

/// Bytes reserved for a message in addition to its records. Computing the exact size takes nearly as long as encoding.
const RESERVED_BYTES: usize = 256;

fn request_records(request: &Request) -> Records<'_> {
    let Request::Produce(produce) = request else { return Records::default() };
    let partitions = produce.topic_data.iter().flat_map(|topic| &topic.partition_data);
    partitions.filter_map(|it| it.records.as_ref()).collect()
}

fn response_records(response: &Response) -> Records<'_> {
    let Response::Fetch(fetch) = response else { return Records::default() };
    let partitions = fetch.responses.iter().flat_map(|topic| &topic.partitions);
    partitions.filter_map(|it| it.records.as_ref()).collect()
}

/// Encodes a request as a frame, prefix included.
///
/// # Errors
/// If the header does not match the request, or the request sets a field that the version lacks.
pub fn encode_request(header: &RequestHeader, request: &Request) -> Result<Slices, EncodeError> {
    let (api, version) = (request.api(), header.api_version);
    check_api_version(api, header.api_key, version)?;
    let client_id = header.client_id.as_deref();
    let records = request_records(request);
    let mut writer = Writer {
        bytes: buffer::take(PREFIX + 11 + client_id.map_or(0, str::len) + RESERVED_BYTES + records.copied_bytes),
    };
    writer.i32(0);
    writer.i16(header.api_key);
    writer.i16(version);
    writer.i32(header.correlation_id);
    writer.nullable_string(client_id);
    if api.request_is_flexible(version) {
        writer.tagged_fields();
    }
    if let Request::Produce(produce) = request
        && records.has_shared()
    {
        let insertions = records.write(produce, &mut writer, version)?;
        return Ok(finish(writer, insertions));
    }
    let fields = Schema::of(api, version).map(|schema| schema.request);
    legacy::write(fields, (api, version), &mut writer, |writer, version| request.write(writer, version))?;
    Ok(finish(writer, Insertions::default()))
}

/// Encodes a response as a frame, prefix included.
///
/// # Errors
/// If the API key does not match the response, or the response sets a field that the version lacks.
pub fn encode_response(
    api_key: i16,
    api_version: i16,
    correlation_id: i32,
    response: &Response,
) -> Result<Slices, EncodeError> {
    let api = response.api();
    check_api_version(api, api_key, api_version)?;
    let records = response_records(response);
    let mut writer = Writer { bytes: buffer::take(PREFIX + 5 + RESERVED_BYTES + records.copied_bytes) };
    writer.i32(0);
    writer.i32(correlation_id);
    if api.response_has_tags(api_version) {
        writer.tagged_fields();
    }
    if let Response::Fetch(fetch) = response
        && records.has_shared()
    {
        let insertions = records.write(fetch, &mut writer, api_version)?;
        return Ok(finish(writer, insertions));
    }
    let fields = Schema::of(api, api_version).map(|schema| schema.response);
    legacy::write(fields, (api, api_version), &mut writer, |writer, version| response.write(writer, version))?;
    Ok(finish(writer, Insertions::default()))
}

/// Encodes the response to an ApiVersions request of an unsupported version: a **version 0** body with error 35 and only the
/// range of ApiVersions itself, so that the client can decode it and retry (KIP-511).
pub fn unsupported_api_versions(correlation_id: i32) -> Bytes {
    let response = ApiVersionsResponse::default().with_error_code(ErrorCode::UnsupportedVersion.code()).with_api_keys(
        versions::advertised(false).into_iter().filter(|it| it.api_key == Api::ApiVersions.key()).collect(),
    );
    encode_response(Api::ApiVersions.key(), 0, correlation_id, &response.into())
        .expect("version 0 has these fields")
        .join()
}

/// Decodes a request frame, prefix included. Bytes after the body are ignored: librdkafka sends some with Metadata 9+.
/// Only a frame from [`encode_request`] may have several slices.
///
/// # Errors
/// See [`RequestError`] for how to handle each error.
pub fn decode_request(frame: impl Into<Slices>) -> Result<(RequestHeader, Request), RequestError> {
    read_request(frame.into())
}

fn read_request(mut frame: Slices) -> Result<(RequestHeader, Request), RequestError> {
    let unparseable = |label| move |reason| RequestError::Unparseable { label, reason };
    let message = pop_message(&mut frame).map_err(unparseable("frame"))?;
    let mut reader = Reader::new(message);
    let mut header = read_fixed_header(&mut reader).map_err(unparseable("header"))?;
    let Some(api) = Api::from_key(header.api_key) else {
        return Err(RequestError::UnknownApi(header));
    };
    if !is_supported(api, header.api_version) {
        header.client_id = reader.nullable_string().unwrap_or(None);
        return Err(RequestError::UnsupportedVersion(header));
    }
    header.client_id = reader.nullable_string().map_err(unparseable("header"))?;
    if api.request_is_flexible(header.api_version) {
        reader.tagged_fields().map_err(unparseable("header"))?;
    }
    let body = reader.into_rest();
    let request = if api == Api::Produce && frame.has_remaining() {
        shared_records::read(body, frame, header.api_version).map(Request::Produce)
    } else {
        let fields = Schema::of(api, header.api_version).map(|schema| schema.request);
        legacy::read(fields, (api, header.api_version), body, Request::read)
    };
    let request = request.map_err(unparseable(super::api_name(header.api_key)))?;
    Ok((header, request))
}

/// Decodes the response frame (prefix included) to a request of this API and version. Bytes after the body are ignored.
/// Only a frame from [`encode_response`] may have several slices.
///
/// # Errors
/// If the response is malformed, or the API version is not supported.
pub fn decode_response(
    api_key: i16,
    api_version: i16,
    frame: impl Into<Slices>,
) -> Result<(i32, Response), ResponseError> {
    read_response(api_key, api_version, frame.into())
}

fn read_response(api_key: i16, api_version: i16, mut frame: Slices) -> Result<(i32, Response), ResponseError> {
    let unparseable = |reason| ResponseError { api_key, api_version, reason };
    let api = Api::from_key(api_key)
        .filter(|api| is_supported(*api, api_version))
        .ok_or(unparseable(Malformed("unsupported API version")))?;
    let mut reader = Reader::new(pop_message(&mut frame).map_err(unparseable)?);
    let correlation_id = reader.i32().map_err(unparseable)?;
    if api.response_has_tags(api_version) {
        reader.tagged_fields().map_err(unparseable)?;
    }
    let body = reader.into_rest();
    if api == Api::Fetch && frame.has_remaining() {
        let fetch = shared_records::read(body, frame, api_version).map_err(unparseable)?;
        return Ok((correlation_id, Response::Fetch(fetch)));
    }
    let version = body_version(api, api_version, &body);
    let fields = Schema::of(api, version).map(|schema| schema.response);
    Ok((correlation_id, legacy::read(fields, (api, version), body, Response::read).map_err(unparseable)?))
}

/// A broker that does not support the requested ApiVersions version responds with a version 0 body. The error code,
/// which is the first field in every version, reveals this.
fn body_version(api: Api, api_version: i16, body: &[u8]) -> i16 {
    let unsupported = read_i16(body, 0) == Some(ErrorCode::UnsupportedVersion.code());
    if api == Api::ApiVersions && unsupported { 0 } else { api_version }
}

fn read_fixed_header(reader: &mut Reader) -> Result<RequestHeader, Malformed> {
    Ok(RequestHeader {
        api_key: reader.i16()?,
        api_version: reader.i16()?,
        correlation_id: reader.i32()?,
        client_id: None,
    })
}

/// Removes the frame's first slice, and returns it without the length prefix and any bytes beyond the declared length.
fn pop_message(frame: &mut Slices) -> Result<Bytes, Malformed> {
    let length = read_i32(frame.chunk(), 0).ok_or(Malformed("no length prefix"))?;
    let length = usize::try_from(length).map_err(|_| Malformed("negative frame length"))?;
    if length > frame.remaining() - PREFIX {
        return Err(Malformed("frame shorter than its declared length"));
    }
    let mut message = frame.pop_front();
    message.truncate(PREFIX + length);
    message.advance(PREFIX);
    Ok(message)
}

fn is_supported(api: Api, version: i16) -> bool {
    api.range().serves(version) || legacy::is_supported(api, version)
}

fn check_api_version(api: Api, api_key: i16, version: i16) -> Result<(), EncodeError> {
    if api_key != api.key() {
        return Err(EncodeError::WrongApi { asked: api_key, actual: api.key() });
    }
    if !is_supported(api, version) {
        return Err(EncodeError::Version { api_key, version });
    }
    Ok(())
}

/// Fills in the prefix.
fn finish(mut writer: Writer, insertions: Insertions) -> Slices {
    let length = i32::try_from(writer.bytes.len() + insertions.size() - PREFIX).expect("a message is under 2 GiB");
    writer.bytes[..PREFIX].copy_from_slice(&length.to_be_bytes());
    insertions.insert_into(buffer::freeze(writer.bytes))
}
