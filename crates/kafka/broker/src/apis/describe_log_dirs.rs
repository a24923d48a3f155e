//! DescribeLogDirs: how large this broker's logs are in each of its log directories.

use std::rc::Rc;

use sorted::Map;
use trace::Name;
use wire::kafka::messages::describe_log_dirs_response::{
    DescribeLogDirsPartition, DescribeLogDirsResult, DescribeLogDirsTopic,
};
use wire::kafka::messages::{DescribeLogDirsRequest, DescribeLogDirsResponse};
use wire::kafka::{ErrorCode, StrBytes};

use crate::partitions::replica::Replica;
use crate::partitions::table::Partitions;
use crate::util::topic_name;

/// Answers for the partitions asked for, or all.
pub fn handle(partitions: &Partitions, request: &DescribeLogDirsRequest) -> DescribeLogDirsResponse {
    let wanted = |replica: &Rc<Replica>| {
        let of = replica.partition;
        request.topics.as_ref().is_none_or(|topics| {
            topics.iter().any(|it| it.topic.as_str() == of.topic.as_str() && it.partitions.contains(&of.index))
        })
    };
    let failed = partitions.directories.failed();
    let result = |place: usize| {
        let path = partitions.local.host.disk().location(partitions.directories.path(place));
        let result = DescribeLogDirsResult::default().with_log_dir(StrBytes::from_string(path));
        if failed.contains_key(&place) {
            return result.with_error_code(ErrorCode::KafkaStorageError.code());
        }
        let mut topics: Map<Name, Vec<DescribeLogDirsPartition>> = Map::new();
        for replica in partitions.all().into_iter().filter(|it| it.directory == place).filter(wanted) {
            topics.entry(replica.partition.topic).or_default().push(describe(&replica));
        }
        let topics = topics.into_iter().map(|(name, partitions)| {
            DescribeLogDirsTopic::default().with_name(topic_name(name.as_str())).with_partitions(partitions)
        });
        result.with_topics(topics.collect())
    };
    let places = partitions.directories.working().into_iter().chain(failed.keys().copied());
    DescribeLogDirsResponse::default().with_results(places.map(result).collect())
}

fn describe(replica: &Replica) -> DescribeLogDirsPartition {
    DescribeLogDirsPartition::default()
        .with_partition_index(replica.partition.index)
        .with_partition_size(i64::try_from(replica.size()).unwrap_or(i64::MAX))
        .with_offset_lag((replica.high_watermark() - replica.log_end()).max(0))
}
