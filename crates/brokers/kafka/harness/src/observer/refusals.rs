//! Recognises the requests of a program for whose API or version the built-in brokers close the connection.

use harness::context::Refusal;
use plan::Plan;
use wire::kafka::{Api, api_name, is_raw_token, legacy};

/// The reason for refusing a request frame, and the request's name.
pub(super) fn find(plan: &Plan, frame: &[u8]) -> Option<(Refusal, String)> {
    let field = |offset| frame.get(wire::PREFIX + offset..)?.first_chunk().copied().map(i16::from_be_bytes);
    let (key, version) = (field(0)?, field(2)?);
    let refusal = match Api::from_key(key) {
        // Every version of ApiVersions gets a response (KIP-511).
        Some(api) if api.range().serves(version) || api == Api::ApiVersions => return None,
        _ if is_raw_token(frame) || plan.original.is_selected() => return None,
        Some(api) if !legacy::is_supported(api, version) => Refusal::Unserved,
        Some(_) if plan.machines().is_at_least(4, 0) => Refusal::Removed,
        Some(api) if legacy::needs_zookeeper(api, version) && plan.quorum().controllers > 0 => Refusal::Unserved,
        Some(_) => return None,
        None => Refusal::Unserved,
    };
    Some((refusal, format!("{} version {version}", api_name(key))))
}
