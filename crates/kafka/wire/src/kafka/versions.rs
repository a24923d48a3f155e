//! Which versions of which API are advertised and served.

use kafka_protocol::messages::api_versions_response::ApiVersion;

use super::apis::Api;

/// Who may ask.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Audience {
    /// Anyone.
    Client,
    /// Brokers and the controller; clients need not see it.
    Broker,
}

/// The versions of one API.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Range {
    /// Which API.
    pub api: Api,
    /// Who may ask.
    pub audience: Audience,
    /// Lowest version advertised.
    pub minimum: i16,
    /// Highest version advertised and served.
    pub maximum: i16,
    /// Lowest version really served: Produce advertises 0-2 for librdkafka's sake (KAFKA-18659) and never serves them.
    pub served_minimum: i16,
}

impl Range {
    /// Whether a request at this version can be decoded and answered.
    pub const fn serves(&self, version: i16) -> bool {
        self.served_minimum <= version && version <= self.maximum
    }

    /// The highest version that brokers and clients here use among themselves, unless they agree on more. They name topics in a Fetch, and
    /// the later versions of ListOffsets are about tiered storage, those of AddPartitionsToTxn for leaders.
    pub const fn spoken(&self) -> i16 {
        match (self.api, transactions_v2(self.api)) {
            (Api::Fetch, _) => 12,
            (Api::ListOffsets, _) => 7,
            (Api::AddPartitionsToTxn, _) => ADD_PARTITIONS_OF_LEADERS - 1,
            (_, Some(version)) => version - 1,
            _ => self.maximum,
        }
    }

    /// Every version served, lowest first.
    pub fn versions(&self) -> impl Iterator<Item = i16> + use<> {
        self.served_minimum..=self.maximum
    }
}

/// From this version on AddPartitionsToTxn is what leaders ask coordinators.
pub const ADD_PARTITIONS_OF_LEADERS: i16 = 4;

/// The version at which a request belongs to transactions version 2 (KIP-890), of an API that makes a difference.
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

/// The table for an ApiVersions response; the control APIs only if `to_brokers`.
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

/// The highest version that a client here speaks and a peer with this table serves, if any.
pub fn highest_common(api: Api, peer: &[ApiVersion]) -> Option<i16> {
    let ours = api.range();
    let theirs = peer.iter().find(|version| version.api_key == api.key())?;
    let highest = ours.spoken().min(theirs.max_version);
    (highest >= ours.served_minimum.max(theirs.min_version)).then_some(highest)
}
