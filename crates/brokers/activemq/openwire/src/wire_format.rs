//! The first command of both sides. Each side then uses the lower of two numbers, and an option only if both offer it.

use std::ops::RangeInclusive;

use bytes::Bytes;

use crate::field::{Field, Reader};
use crate::primitive::{Primitive, PrimitiveMap, decode_map, encode_map};
use crate::{DecodeError, MAX_FRAME_LENGTH};

/// The versions whose commands have the fields of this codec. Clients of ActiveMQ 5.9 and later have one of them.
pub const VERSIONS: RangeInclusive<i32> = 10..=12;
/// The largest message that a client may send, in bytes.
pub const MAX_FRAME_SIZE: usize = 100 << 20;
/// The options of an original broker's connector with which it negotiates the encoding of this codec.
pub const CONNECTOR_OPTIONS: &str =
    "wireFormat.tightEncodingEnabled=false&wireFormat.cacheEnabled=false&wireFormat.stackTraceEnabled=false";

const MAGIC: &[u8] = b"ActiveMQ";
const MAX_INACTIVITY_DURATION: &str = "MaxInactivityDuration";
/// The spelling is ActiveMQ's.
const INITIAL_DELAY: &str = "MaxInactivityDurationInitalDelay";

/// The version and the options that one side prefers.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct WireFormatInfo {
    /// The highest version.
    pub version: i32,
    /// The options, such as `TightEncodingEnabled`.
    pub properties: PrimitiveMap,
}

impl WireFormatInfo {
    /// The offer that makes any peer use the encoding of this codec. The times are in milliseconds.
    pub fn loose(max_inactivity_duration: i64, initial_delay: i64) -> WireFormatInfo {
        let properties = [
            ("TightEncodingEnabled", Primitive::Bool(false)),
            ("CacheEnabled", Primitive::Bool(false)),
            ("StackTraceEnabled", Primitive::Bool(false)),
            ("SizePrefixDisabled", Primitive::Bool(false)),
            ("TcpNoDelayEnabled", Primitive::Bool(true)),
            // The Java client applies this limit to the frames that it receives.
            ("MaxFrameSize", Primitive::Long(MAX_FRAME_LENGTH as i64)),
            (MAX_INACTIVITY_DURATION, Primitive::Long(max_inactivity_duration)),
            (INITIAL_DELAY, Primitive::Long(initial_delay)),
            ("ProviderName", Primitive::String("ActiveMQ".into())),
        ];
        WireFormatInfo { version: *VERSIONS.end(), properties: properties.map(|(name, it)| (name.into(), it)).into() }
    }

    /// The period of the checks for a silent peer, in milliseconds; 0 or less for none.
    pub fn max_inactivity_duration(&self) -> i64 {
        self.long(MAX_INACTIVITY_DURATION)
    }

    /// The time before the first check for a silent peer, in milliseconds.
    pub fn initial_delay(&self) -> i64 {
        self.long(INITIAL_DELAY)
    }

    fn long(&self, name: &str) -> i64 {
        match self.properties.iter().find(|(key, _)| key == name) {
            Some((_, Primitive::Long(number))) => *number,
            _ => 0,
        }
    }

    pub(crate) fn read_fields(input: &mut Reader) -> Result<WireFormatInfo, DecodeError> {
        if input.take(MAGIC.len())? != MAGIC {
            return Err(DecodeError::Invalid("WireFormatInfo does not begin with `ActiveMQ`"));
        }
        let (version, options) = (input.read()?, input.read::<Option<Bytes>>()?);
        // Each byte of the options can be a value.
        input.count(options.as_ref().map_or(0, Bytes::len))?;
        Ok(WireFormatInfo { version, properties: decode_map(options)? })
    }

    pub(crate) fn write_fields(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(MAGIC);
        self.version.write(out);
        encode_map(&self.properties).write(out);
    }
}
