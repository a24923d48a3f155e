//! Describes Kafka's frames to the host: their length, size limit and trace labels.

use std::sync::OnceLock;

use host::{BadFrame, Framing, Label};
use trace::{Name, Protocol};
use wire::kafka::{MAXIMUM_FRAME, api_name, describe_request, describe_response, frame_length};

/// API keys below this have their interned name cached.
const CACHED_API_NAMES: i16 = 96;

/// Returns an API's interned name. Interning takes a lock, so the names are cached.
pub(crate) fn interned_api_name(key: i16) -> Name {
    static NAMES: OnceLock<Vec<Name>> = OnceLock::new();
    let names = NAMES.get_or_init(|| (0..CACHED_API_NAMES).map(|key| Name::new(api_name(key))).collect());
    usize::try_from(key).ok().and_then(|key| names.get(key).copied()).unwrap_or_else(|| Name::new(api_name(key)))
}

pub(crate) fn kafka_framing() -> Framing {
    Framing {
        protocol: Protocol::Kafka,
        maximum: MAXIMUM_FRAME + wire::PREFIX,
        length: |buffered| frame_length(buffered).map_err(|_| BadFrame),
        describe,
    }
}

fn describe(frame: &[u8], is_request: bool) -> Label {
    let label = if is_request { describe_request(frame) } else { describe_response(frame) };
    Label { api: label.api.map(interned_api_name), correlation: label.correlation }
}
