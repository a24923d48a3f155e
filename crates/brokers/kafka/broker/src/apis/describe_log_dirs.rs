//! DescribeLogDirs: reports the size of each log in this broker's log directories.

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

/// Describes the requested partitions, or all if the request lists none.
pub fn handle(partitions: &Partitions, request: &DescribeLogDirsRequest) -> DescribeLogDirsResponse {
    let is_requested = |replica: &Rc<Replica>| {
        let partition = replica.partition;
        request.topics.as_ref().is_none_or(|topics| {
            topics
                .iter()
                .any(|it| it.topic.as_str() == partition.topic.as_str() && it.partitions.contains(&partition.index))
        })
    };
    let failed = partitions.directories.failed();
    let result = |directory: usize| {
        let path = partitions.local.host.disk().location(partitions.directories.path(directory));
        let result = DescribeLogDirsResult::default().with_log_dir(StrBytes::from_string(path));
        if failed.contains_key(&directory) {
            return result.with_error_code(ErrorCode::KafkaStorageError.code());
        }
        let mut topics: Map<Name, Vec<DescribeLogDirsPartition>> = Map::new();
        for replica in partitions.all().into_iter().filter(|it| it.directory == directory).filter(is_requested) {
            topics.entry(replica.partition.topic).or_default().push(describe(&replica));
        }
        let topics = topics.into_iter().map(|(name, partitions)| {
            DescribeLogDirsTopic::default().with_name(topic_name(name.as_str())).with_partitions(partitions)
        });
        result.with_topics(topics.collect())
    };
    let indexes = partitions.directories.online().into_iter().chain(failed.keys().copied());
    DescribeLogDirsResponse::default().with_results(indexes.map(result).collect())
}

fn describe(replica: &Replica) -> DescribeLogDirsPartition {
    DescribeLogDirsPartition::default()
        .with_partition_index(replica.partition.index)
        .with_partition_size(i64::try_from(replica.size()).unwrap_or(i64::MAX))
        .with_offset_lag((replica.high_watermark() - replica.log_end()).max(0))
}
