//! ApiVersions: what is spoken here, without the control APIs.

use wire::kafka::messages::ApiVersionsResponse;
use wire::kafka::messages::api_versions_response::{ApiVersion, FinalizedFeatureKey, SupportedFeatureKey};
use wire::kafka::versions::advertised;
use wire::kafka::{Api, StrBytes};

use crate::request::Context;

/// What only a cluster with controllers can describe.
const WITH_QUORUM: [Api; 2] = [Api::DescribeQuorum, Api::DescribeTopicPartitions];

/// From this version on a group that does not exist is an error (KIP-1043).
pub const GROUPS_NOT_FOUND: i16 = 6;

/// Versions that only clusters with controllers have: of ListGroups the one that names the type of a group (KIP-848).
const LAST_WITH_ZOOKEEPER: [(Api, i16); 2] = [(Api::DescribeGroups, GROUPS_NOT_FOUND - 1), (Api::ListGroups, 4)];

/// The feature by which clients know that they may use transactions version 2 (KIP-890).
const TRANSACTIONS: &str = "transaction.version";
/// The last version of that feature that Kafka has.
const TRANSACTIONS_V2: i16 = 2;

/// The feature that stands for the records of the metadata log, and its levels in Kafka 4.3.2.
const METADATA: &str = "metadata.version";
const METADATA_LEVELS: (i16, i16) = (7, 30);

/// From this version on a feature may begin at level 0.
const FEATURES_FROM_0: i16 = 4;

/// Answers with the table, as far as a Kafka of this kind has it.
pub fn handle(context: Context, has_quorum: bool, has_transactions_v2: bool) -> ApiVersionsResponse {
    let mut all = advertised(false);
    if has_quorum {
        all.extend(WITH_QUORUM.map(|api| {
            let range = api.range();
            let version = ApiVersion::default().with_api_key(api.key());
            version.with_min_version(range.minimum).with_max_version(range.maximum)
        }));
        all.sort_by_key(|version| version.api_key);
    } else {
        for (api, last) in LAST_WITH_ZOOKEEPER {
            let known = all.iter_mut().find(|version| version.api_key == api.key());
            known.into_iter().for_each(|version| version.max_version = last);
        }
    }
    let response = ApiVersionsResponse::default().with_api_keys(all);
    if !has_quorum {
        return response;
    }
    let features = [(METADATA, METADATA_LEVELS), (TRANSACTIONS, (0, TRANSACTIONS_V2))];
    let features = &features[..if has_transactions_v2 { 2 } else { 1 }];
    // A client that asks at an older version dies of a feature that can be at level 0 (KAFKA-17011).
    let supported = features.iter().filter(|(_, (least, _))| *least > 0 || context.version >= FEATURES_FROM_0);
    let supported = supported.map(|(name, (least, most))| {
        let feature = SupportedFeatureKey::default().with_name(StrBytes::from_static_str(name));
        feature.with_min_version(*least).with_max_version(*most)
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
    fn clients_that_would_die_of_a_feature_from_level_0_are_not_told_of_it() {
        let at = |version| {
            let context = Context { version, cause: EventId::ROOT, peer: Name::new("a") };
            let response = handle(context, true, true);
            (response.supported_features.len(), response.finalized_features.len())
        };
        assert_eq!((at(3), at(4)), ((1, 2), (2, 2)));
    }
}
