//! Defines the versions of each API that are advertised, served and sent.

use kafka_protocol::messages::api_versions_response::ApiVersion;

use super::apis::Api;

/// The peers to which an API is advertised.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Audience {
    /// All peers, including clients.
    Client,
    /// Only brokers and controllers.
    Broker,
}

/// The supported versions of one API.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Range {
    /// The API that the range applies to.
    pub api: Api,
    /// The peers to which the API is advertised.
    pub audience: Audience,
    /// Lowest version advertised.
    pub minimum: i16,
    /// Highest version advertised and served.
    pub maximum: i16,
    /// Lowest version actually served. Produce advertises 0-2 for librdkafka (KAFKA-18659) but never serves them.
    pub served_minimum: i16,
}

impl Range {
    /// Whether a request at this version can be decoded and handled.
    pub const fn serves(&self, version: i16) -> bool {
        self.served_minimum <= version && version <= self.maximum
    }

    /// The highest version that Odradek's brokers and clients send, unless they negotiate transactions version 2. Later
    /// versions of Fetch use topic ids, those of ListOffsets concern tiered storage, those of AddPartitionsToTxn are
    /// for partition leaders, and those of FindCoordinator for the share coordinator.
    pub const fn default_version(&self) -> i16 {
        match (self.api, transactions_v2(self.api)) {
            (Api::Fetch, _) => 12,
            (Api::ListOffsets, _) => 7,
            (Api::FindCoordinator, _) => 4,
            (Api::AddPartitionsToTxn, _) => ADD_PARTITIONS_MIN_BROKER_VERSION - 1,
            (_, Some(version)) => version - 1,
            _ => self.maximum,
        }
    }

    /// Every version served, lowest first.
    pub fn versions(&self) -> impl Iterator<Item = i16> + use<> {
        self.served_minimum..=self.maximum
    }
}

/// The first version of AddPartitionsToTxn that partition leaders, not clients, send to the coordinator.
pub const ADD_PARTITIONS_MIN_BROKER_VERSION: i16 = 4;

/// The first version of FindCoordinator that has the key type SHARE (KIP-932).
pub const FIND_COORDINATOR_MIN_SHARE_VERSION: i16 = 6;

/// The API version that signals transactions version 2 (KIP-890), for the APIs that have one.
pub const fn transactions_v2(api: Api) -> Option<i16> {
    match api {
        Api::Produce => Some(12),
        Api::EndTxn | Api::TxnOffsetCommit => Some(5),
        _ => None,
    }
}

/// All ranges, by API key.
pub fn table() -> impl Iterator<Item = Range> {
    Api::ALL.iter().map(|api| api.range())
}

/// The version ranges for an ApiVersions response. Inter-broker APIs are included only if `to_brokers`.
pub fn advertised(to_brokers: bool) -> Vec<ApiVersion> {
    table()
        .filter(|range| to_brokers || range.audience == Audience::Client)
        .map(|range| {
            ApiVersion::default()
                .with_api_key(range.api.key())
                .with_min_version(range.minimum)
                .with_max_version(range.maximum)
        })
        .collect()
}

/// The highest version up to [`Range::default_version`] that the peer also supports, if any.
pub fn highest_common(api: Api, peer: &[ApiVersion]) -> Option<i16> {
    let ours = api.range();
    let theirs = peer.iter().find(|version| version.api_key == api.key())?;
    let highest = ours.default_version().min(theirs.max_version);
    (highest >= ours.served_minimum.max(theirs.min_version)).then_some(highest)
}
