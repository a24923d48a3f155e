//! ApiVersions: lists the supported APIs and versions, without the control APIs.

use wire::kafka::messages::ApiVersionsResponse;
use wire::kafka::messages::api_versions_response::{ApiVersion, FinalizedFeatureKey, SupportedFeatureKey};
use wire::kafka::versions::advertised;
use wire::kafka::{Api, StrBytes, legacy};

use crate::config::Settings;
use crate::request::Context;

/// The APIs that only KRaft clusters support.
const KRAFT_ONLY_APIS: [Api; 2] = [Api::DescribeQuorum, Api::DescribeTopicPartitions];

/// The APIs of the consumer protocol (KIP-848).
const CONSUMER_GROUP_APIS: [Api; 2] = [Api::ConsumerGroupHeartbeat, Api::ConsumerGroupDescribe];

/// The APIs of share groups (KIP-932).
const SHARE_GROUP_APIS: [Api; 12] = [
    Api::ShareGroupHeartbeat,
    Api::ShareGroupDescribe,
    Api::ShareFetch,
    Api::ShareAcknowledge,
    Api::InitializeShareGroupState,
    Api::ReadShareGroupState,
    Api::WriteShareGroupState,
    Api::DeleteShareGroupState,
    Api::ReadShareGroupStateSummary,
    Api::DescribeShareGroupOffsets,
    Api::AlterShareGroupOffsets,
    Api::DeleteShareGroupOffsets,
];

/// The first DescribeGroups version in which an unknown group is an error (KIP-1043).
pub const GROUP_NOT_FOUND_VERSION: i16 = 6;

/// The highest versions in ZooKeeper clusters, where KRaft clusters support more. ListGroups 5 adds the group type
/// (KIP-848).
const ZOOKEEPER_MAX_VERSIONS: [(Api, i16); 3] =
    [(Api::DescribeGroups, GROUP_NOT_FOUND_VERSION - 1), (Api::ListGroups, 4), (Api::FindCoordinator, 4)];

/// The feature that allows clients to use transactions version 2 (KIP-890).
const TRANSACTION_VERSION_FEATURE: &str = "transaction.version";
/// The highest level of `transaction.version` in Kafka.
const TRANSACTIONS_V2: i16 = 2;

/// The feature that versions the metadata log's records, and its range of levels in Kafka 4.3.2.
const METADATA_VERSION_FEATURE: &str = "metadata.version";
const METADATA_LEVELS: (i16, i16) = (7, 30);

/// The first ApiVersions version in which a feature's minimum level may be 0.
const MIN_LEVEL_ZERO_VERSION: i16 = 4;

/// Whether an API belongs to a kind of group that this cluster does not have. Kafka closes the connection of a client
/// that sends a request for an API that is not advertised.
pub fn is_disabled(api: Api, has_quorum: bool, settings: &Settings) -> bool {
    if CONSUMER_GROUP_APIS.contains(&api) {
        return !(has_quorum && settings.has_group_version());
    }
    SHARE_GROUP_APIS.contains(&api) && !(has_quorum && settings.has_share_groups())
}

/// Responds with the APIs and features of a ZooKeeper or KRaft cluster.
pub fn handle(context: Context, has_quorum: bool, settings: &Settings) -> ApiVersionsResponse {
    let mut all = advertised(false);
    if has_quorum {
        let added = KRAFT_ONLY_APIS.into_iter().chain(CONSUMER_GROUP_APIS).chain(SHARE_GROUP_APIS);
        all.extend(added.filter(|api| !is_disabled(*api, has_quorum, settings)).map(entry));
        sorted::sort_by_key(&mut all, |version| version.api_key);
    } else {
        for (api, last) in ZOOKEEPER_MAX_VERSIONS {
            let known = all.iter_mut().find(|version| version.api_key == api.key());
            known.into_iter().for_each(|version| version.max_version = last);
        }
    }
    if settings.has_legacy_versions() {
        let has_version_0 = |key| Api::from_key(key).is_some_and(|api| legacy::is_supported(api, 0));
        all.iter_mut().filter(|it| has_version_0(it.api_key)).for_each(|it| it.min_version = 0);
    }
    let response = ApiVersionsResponse::default().with_api_keys(all);
    if !has_quorum {
        return response;
    }
    let features = [
        Some((METADATA_VERSION_FEATURE, METADATA_LEVELS)),
        settings.has_transactions_v2().then_some((TRANSACTION_VERSION_FEATURE, (0, TRANSACTIONS_V2))),
        settings.has_group_version().then_some(("group.version", (0, 1))),
        settings.has_share_groups().then_some(("share.version", (0, 1))),
    ];
    let features: Vec<_> = features.into_iter().flatten().collect();
    // Clients that use an older version crash on a feature with minimum level 0 (KAFKA-17011).
    let supported = features.iter().filter(|(_, (min, _))| *min > 0 || context.version >= MIN_LEVEL_ZERO_VERSION);
    let supported = supported.map(|(name, (min, max))| {
        let feature = SupportedFeatureKey::default().with_name(StrBytes::from_static_str(name));
        feature.with_min_version(*min).with_max_version(*max)
    });
    let finalized = features.iter().map(|(name, (_, level))| {
        let feature = FinalizedFeatureKey::default().with_name(StrBytes::from_static_str(name));
        feature.with_min_version_level(*level).with_max_version_level(*level)
    });
    response
        .with_supported_features(supported.collect())
        .with_finalized_features(finalized.collect())
        .with_finalized_features_epoch(0)
}

/// Adds the APIs of a login.
pub fn with_sasl(mut response: ApiVersionsResponse) -> ApiVersionsResponse {
    response.api_keys.extend([Api::SaslHandshake, Api::SaslAuthenticate].map(entry));
    sorted::sort_by_key(&mut response.api_keys, |version| version.api_key);
    response
}

fn entry(api: Api) -> ApiVersion {
    let range = api.range();
    ApiVersion::default().with_api_key(api.key()).with_min_version(range.minimum).with_max_version(range.maximum)
}

#[cfg(test)]
mod tests {
    use trace::{EventId, Name};

    use super::*;

    fn release(version: &str) -> Settings {
        Settings { inter_broker_protocol_version: version.to_owned(), ..Settings::default() }
    }

    #[test]
    fn the_new_groups_need_kraft_and_their_release() {
        let enabled = |has_quorum, version| {
            [Api::ConsumerGroupHeartbeat, Api::ShareFetch].map(|api| !is_disabled(api, has_quorum, &release(version)))
        };
        assert_eq!([enabled(false, "4.1"), enabled(true, "3.9")], [[false; 2]; 2]);
        assert_eq!([enabled(true, "4.0"), enabled(true, "4.1")], [[true, false], [true, true]]);
    }

    #[test]
    fn features_with_minimum_level_0_are_omitted_before_version_4() {
        let feature_counts = |version| {
            let context = Context { version, cause: EventId::ROOT, peer: Name::new("a"), connection: 0, user: None };
            let response = handle(context, true, &release("4.1"));
            (response.supported_features.len(), response.finalized_features.len())
        };
        assert_eq!((feature_counts(3), feature_counts(4)), ((1, 4), (4, 4)));
    }
}
