//! ApiVersions: lists the supported APIs and versions, without the control APIs.

use wire::kafka::messages::ApiVersionsResponse;
use wire::kafka::messages::api_versions_response::{ApiVersion, FinalizedFeatureKey, SupportedFeatureKey};
use wire::kafka::versions::advertised;
use wire::kafka::{Api, StrBytes};

use crate::request::Context;

/// The APIs that only KRaft clusters support.
const KRAFT_ONLY_APIS: [Api; 2] = [Api::DescribeQuorum, Api::DescribeTopicPartitions];

/// The first DescribeGroups version in which an unknown group is an error (KIP-1043).
pub const GROUP_NOT_FOUND_VERSION: i16 = 6;

/// The highest versions in ZooKeeper clusters, where KRaft clusters support more. ListGroups 5 adds the group type
/// (KIP-848).
const ZOOKEEPER_MAX_VERSIONS: [(Api, i16); 2] =
    [(Api::DescribeGroups, GROUP_NOT_FOUND_VERSION - 1), (Api::ListGroups, 4)];

/// The feature that allows clients to use transactions version 2 (KIP-890).
const TRANSACTION_VERSION_FEATURE: &str = "transaction.version";
/// The highest level of `transaction.version` in Kafka.
const TRANSACTIONS_V2: i16 = 2;

/// The feature that versions the metadata log's records, and its range of levels in Kafka 4.3.2.
const METADATA_VERSION_FEATURE: &str = "metadata.version";
const METADATA_LEVELS: (i16, i16) = (7, 30);

/// The first ApiVersions version in which a feature's minimum level may be 0.
const MIN_LEVEL_ZERO_VERSION: i16 = 4;

/// Responds with the APIs and features of a ZooKeeper or KRaft cluster.
pub fn handle(context: Context, has_quorum: bool, has_transactions_v2: bool) -> ApiVersionsResponse {
    let mut all = advertised(false);
    if has_quorum {
        all.extend(KRAFT_ONLY_APIS.map(|api| {
            let range = api.range();
            let version = ApiVersion::default().with_api_key(api.key());
            version.with_min_version(range.minimum).with_max_version(range.maximum)
        }));
        all.sort_by_key(|version| version.api_key);
    } else {
        for (api, last) in ZOOKEEPER_MAX_VERSIONS {
            let known = all.iter_mut().find(|version| version.api_key == api.key());
            known.into_iter().for_each(|version| version.max_version = last);
        }
    }
    let response = ApiVersionsResponse::default().with_api_keys(all);
    if !has_quorum {
        return response;
    }
    let features = [(METADATA_VERSION_FEATURE, METADATA_LEVELS), (TRANSACTION_VERSION_FEATURE, (0, TRANSACTIONS_V2))];
    let features = &features[..if has_transactions_v2 { 2 } else { 1 }];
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

#[cfg(test)]
mod tests {
    use trace::{EventId, Name};

    use super::*;

    #[test]
    fn features_with_minimum_level_0_are_omitted_before_version_4() {
        let feature_counts = |version| {
            let context = Context { version, cause: EventId::ROOT, peer: Name::new("a") };
            let response = handle(context, true, true);
            (response.supported_features.len(), response.finalized_features.len())
        };
        assert_eq!((feature_counts(3), feature_counts(4)), ((1, 2), (2, 2)));
    }
}
