//! Decides from the brokers' responses whether everything that was committed can be read.
//!
//! A restarted leader begins with the high watermark of its last checkpoint. The high watermark advances only when the followers in
//! the ISR have fetched and the ISR has `min.insync.replicas` members. Until then Fetch reports the old end without an error, as in
//! Kafka, but ListOffsets fails with `OFFSET_NOT_AVAILABLE` (KIP-207). The check relies on that error.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use trace::Partition;
use wire::kafka::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use wire::kafka::messages::{
    DescribeLogDirsRequest, ListGroupsRequest, ListOffsetsRequest, ListTransactionsRequest, MetadataRequest,
};
use wire::kafka::{BrokerId, ErrorCode, Request, Response, StrBytes, TopicName};

/// The timestamp with which ListOffsets returns the end of a partition.
const LATEST_TIMESTAMP: i64 = -1;
/// Values of `isolation_level`.
const READ_UNCOMMITTED: i8 = 0;
const READ_COMMITTED: i8 = 1;

/// Sends a request to the broker with this id.
type SendRequest<'a> = &'a dyn Fn(i32, &Request) -> io::Result<Response>;
/// The error holds the reasons why the cluster is not ready.
type CheckResult<T> = Result<T, Vec<String>>;
/// The metadata of each broker, by its id.
pub(super) type MetadataViews = BTreeMap<i32, MetadataView>;

/// One broker's metadata.
#[derive(Clone, Debug)]
pub(super) struct MetadataView {
    brokers: BTreeSet<i32>,
    partitions: BTreeMap<Partition, Leadership>,
}

#[derive(Clone, Debug)]
struct Leadership {
    /// -1 if there is none.
    leader: i32,
    leader_epoch: i32,
    isr: Vec<i32>,
    replicas: Vec<i32>,
}

/// Sends a request, and returns the response of the same API.
macro_rules! send {
    ($call:expr, $id:expr, $api:ident, $request:expr) => {
        match $call($id, &Request::$api($request)) {
            Ok(Response::$api(response)) => Ok(response),
            Ok(_) => unreachable!("a response is decoded by the API of its request"),
            Err(error) if error.kind() == io::ErrorKind::ConnectionRefused => Err(not_registered($id)),
            Err(error) => Err(vec![format!("broker-{} does not respond to {}: {error}", $id, stringify!($api))]),
        }
    };
}

fn not_registered(id: i32) -> Vec<String> {
    vec![format!(
        "broker-{id} is not registered with a controller (after a kill, its former session must expire first)"
    )]
}

fn ready_unless(reasons: Vec<String>) -> CheckResult<()> {
    if reasons.is_empty() { Ok(()) } else { Err(reasons) }
}

/// The metadata of a broker that is registered and knows a controller.
pub(super) fn fetch_view(call: SendRequest<'_>, id: i32) -> CheckResult<MetadataView> {
    let response = send!(call, id, Metadata, MetadataRequest::default().with_topics(None))?;
    let brokers: BTreeSet<i32> = response.brokers.iter().map(|broker| broker.node_id.0).collect();
    if !brokers.contains(&id) || response.controller_id.0 < 0 {
        return Err(not_registered(id));
    }
    let ids = |brokers: &[BrokerId]| brokers.iter().map(|id| id.0).collect();
    let mut partitions = BTreeMap::new();
    for topic in &response.topics {
        let name = topic.name.as_ref().map_or("", |name| name.as_str());
        for partition in &topic.partitions {
            let leadership = Leadership {
                leader: partition.leader_id.0,
                leader_epoch: partition.leader_epoch,
                isr: ids(&partition.isr_nodes),
                replicas: ids(&partition.replica_nodes),
            };
            partitions.insert(Partition::new(name, partition.partition_index), leadership);
        }
    }
    Ok(MetadataView { brokers, partitions })
}

/// The check of a whole cluster, which is repeated until it passes.
#[derive(Debug, Default)]
pub(crate) struct ReadCheck {
    /// The transactional ids that have had markers to write in every round since the coordinators loaded. Running
    /// producers keep ending new transactions, and the check must not wait for those.
    completing_transactions: Option<BTreeSet<String>>,
}

impl ReadCheck {
    /// Runs one round, given the views of all brokers. Returns the warnings.
    pub(super) fn run(&mut self, call: SendRequest<'_>, views: &MetadataViews) -> CheckResult<Vec<String>> {
        let partitions = agreed_leaders(views)?;
        if partitions.is_empty() {
            check_no_logs(call, views)?;
        }
        let high_watermarks = list_end_offsets(call, partitions, READ_UNCOMMITTED)?;
        // Checked after the leaders, because a coordinator starts loading when its broker becomes the leader.
        self.check_coordinators(call, views)?;
        let last_stable = list_end_offsets(call, partitions, READ_COMMITTED)?;
        // An open transaction is no reason to wait: its producer may be waiting for "ready" to commit it.
        let warnings = high_watermarks.iter().filter_map(|(partition, end)| {
            let stable = last_stable.get(partition).filter(|stable| *stable < end)?;
            Some(format!(
                "{partition}: an open transaction holds read_committed readers at offset {stable} of {end}, \
                 until its producer ends it or transaction.timeout.ms is over"
            ))
        });
        Ok(warnings.collect())
    }

    /// Requires that the coordinators have loaded their partitions, and have written the markers of decided transactions.
    fn check_coordinators(&mut self, call: SendRequest<'_>, views: &MetadataViews) -> CheckResult<()> {
        let states = |names: &[&'static str]| names.iter().map(|name| StrBytes::from_static_str(name)).collect();
        let (mut loading, mut completing_transactions) = (Vec::new(), BTreeSet::new());
        for &id in views.keys() {
            // Only the error matters; the filter keeps the response small.
            let request = ListGroupsRequest::default().with_states_filter(states(&["Dead"]));
            let groups = send!(call, id, ListGroups, request)?;
            let request = ListTransactionsRequest::default();
            let request = request.with_state_filters(states(&["PrepareCommit", "PrepareAbort"]));
            let transactions = send!(call, id, ListTransactions, request)?;
            let codes = [("__consumer_offsets", groups.error_code), ("__transaction_state", transactions.error_code)];
            for (topic, code) in codes.into_iter().filter(|(_, code)| *code != 0) {
                loading.push(format!("{topic}: broker-{id} responds with {}", ErrorCode::from_code(code).name()));
            }
            completing_transactions
                .extend(transactions.transaction_states.iter().map(|state| state.transactional_id.to_string()));
        }
        ready_unless(loading)?;
        if let Some(before) = &self.completing_transactions {
            completing_transactions.retain(|id| before.contains(id));
        }
        let reason =
            |id: &String| format!("transaction {id:?} is decided, but its markers are not in all its partitions");
        ready_unless(self.completing_transactions.insert(completing_transactions).iter().map(reason).collect())
    }
}

/// The partitions of the cluster, if each has a leader and all brokers know each other and the same leaders.
fn agreed_leaders(views: &MetadataViews) -> CheckResult<&BTreeMap<Partition, Leadership>> {
    let (fullest_id, fullest) = views.iter().max_by_key(|(_, view)| view.partitions.len()).expect("there is a broker");
    let mut reasons = Vec::new();
    for (id, view) in views {
        let unknown = views.keys().filter(|other| !view.brokers.contains(*other));
        reasons.extend(unknown.map(|other| format!("broker-{id} does not know broker-{other}")));
    }
    for (partition, Leadership { leader, leader_epoch, isr, replicas }) in &fullest.partitions {
        let agrees = |view: &MetadataView| {
            let known = view.partitions.get(partition);
            known.is_some_and(|known| (known.leader, known.leader_epoch) == (*leader, *leader_epoch))
        };
        if !views.contains_key(leader) {
            reasons.push(format!("{partition} has no leader (ISR {isr:?}, replicas {replicas:?})"));
        } else if let Some((id, _)) = views.iter().find(|(_, view)| !agrees(view)) {
            reasons.push(format!("{partition}: broker-{id} and broker-{fullest_id} do not know the same leader"));
        }
    }
    ready_unless(reasons).map(|()| &fullest.partitions)
}

/// Requires that a cluster without topics has no logs. A ZooKeeper controller sends the brokers first, and all partitions later.
fn check_no_logs(call: SendRequest<'_>, views: &MetadataViews) -> CheckResult<()> {
    let mut reasons = Vec::new();
    for &id in views.keys() {
        let response = send!(call, id, DescribeLogDirs, DescribeLogDirsRequest::default().with_topics(None))?;
        for directory in &response.results {
            let path = directory.log_dir.as_str();
            let topics = directory.topics.iter().map(|topic| topic.name.as_str());
            reasons.extend(topics.map(|topic| format!("{topic} has logs in {path}, but is not in the metadata")));
        }
    }
    ready_unless(reasons)
}

/// The end of each partition for readers of an isolation level, if every leader's high watermark has caught up.
fn list_end_offsets(
    call: SendRequest<'_>,
    partitions: &BTreeMap<Partition, Leadership>,
    isolation_level: i8,
) -> CheckResult<BTreeMap<Partition, i64>> {
    let mut by_leader: BTreeMap<i32, BTreeMap<&str, Vec<ListOffsetsPartition>>> = BTreeMap::new();
    for (partition, leadership) in partitions {
        let latest = ListOffsetsPartition::default()
            .with_partition_index(partition.index)
            .with_current_leader_epoch(leadership.leader_epoch)
            .with_timestamp(LATEST_TIMESTAMP);
        by_leader.entry(leadership.leader).or_default().entry(partition.topic.as_str()).or_default().push(latest);
    }
    let (mut ends, mut reasons) = (BTreeMap::new(), Vec::new());
    for (leader, topics) in by_leader {
        let topics = topics.into_iter().map(|(name, partitions)| {
            let name = TopicName(StrBytes::from_string(name.to_owned()));
            ListOffsetsTopic::default().with_name(name).with_partitions(partitions)
        });
        let request = ListOffsetsRequest::default().with_replica_id(BrokerId(-1)).with_isolation_level(isolation_level);
        for topic in send!(call, leader, ListOffsets, request.with_topics(topics.collect()))?.topics {
            for listed in topic.partitions {
                let partition = Partition::new(topic.name.as_str(), listed.partition_index);
                match (ErrorCode::from_code(listed.error_code), partitions.get(&partition)) {
                    (ErrorCode::None, _) => drop(ends.insert(partition, listed.offset)),
                    (ErrorCode::OffsetNotAvailable, Some(Leadership { isr, replicas, .. })) => reasons.push(format!(
                        "{partition}: the high watermark of broker-{leader} is behind its log; it advances when the ISR has \
                         min.insync.replicas members and all have fetched (ISR {isr:?}, replicas {replicas:?})"
                    )),
                    (error, _) => reasons.push(format!("{partition}: broker-{leader} responds with {}", error.name())),
                }
            }
        }
    }
    ready_unless(reasons).map(|()| ends)
}

#[cfg(test)]
mod tests {
    use wire::kafka::messages::describe_log_dirs_response::{DescribeLogDirsResult, DescribeLogDirsTopic};
    use wire::kafka::messages::list_transactions_response::TransactionState;
    use wire::kafka::messages::{DescribeLogDirsResponse, ListGroupsResponse, ListTransactionsResponse};

    use super::*;

    /// Two brokers, each with the leader that it knows for orders/0.
    fn views(leaders: [Option<i32>; 2]) -> MetadataViews {
        let view = |leader: Option<i32>| {
            let leadership = |leader| Leadership { leader, leader_epoch: 4, isr: vec![1], replicas: vec![1, 2] };
            let partitions = leader.map(|leader| (Partition::new("orders", 0), leadership(leader)));
            MetadataView { brokers: [1, 2].into(), partitions: partitions.into_iter().collect() }
        };
        (1..).zip(leaders.map(view)).collect()
    }

    /// Checks coordinators that respond with these errors for groups and transactions, and are ending these transactions.
    fn check_coordinators(
        check: &mut ReadCheck,
        errors: [ErrorCode; 2],
        completing_transactions: &[&'static str],
    ) -> CheckResult<()> {
        let state =
            |id: &&'static str| TransactionState::default().with_transactional_id(StrBytes::from_static_str(id).into());
        let call = |_: i32, request: &Request| -> io::Result<Response> {
            Ok(match request {
                Request::ListGroups(_) => ListGroupsResponse::default().with_error_code(errors[0].code()).into(),
                _ => ListTransactionsResponse::default()
                    .with_error_code(errors[1].code())
                    .with_transaction_states(completing_transactions.iter().map(state).collect())
                    .into(),
            })
        };
        check.check_coordinators(&call, &views([Some(1); 2]))
    }

    #[test]
    fn a_partition_without_an_agreed_leader_is_named() {
        assert_eq!(agreed_leaders(&views([Some(1); 2])).unwrap().len(), 1);
        let reasons = |leaders| agreed_leaders(&views(leaders)).unwrap_err();
        assert_eq!(reasons([Some(-1); 2]), ["orders/0 has no leader (ISR [1], replicas [1, 2])"]);
        for leaders in [[None, Some(1)], [Some(2), Some(1)]] {
            assert_eq!(reasons(leaders), ["orders/0: broker-1 and broker-2 do not know the same leader"]);
        }
    }

    #[test]
    fn brokers_with_logs_and_no_topics_in_their_metadata_are_not_ready() {
        let call = |_: i32, _: &Request| -> io::Result<Response> {
            let topic = DescribeLogDirsTopic::default().with_name(TopicName(StrBytes::from_static_str("orders")));
            let directory = DescribeLogDirsResult::default()
                .with_log_dir(StrBytes::from_static_str("data"))
                .with_topics(vec![topic]);
            Ok(DescribeLogDirsResponse::default().with_results(vec![directory]).into())
        };
        let reasons = ReadCheck::default().run(&call, &views([None; 2])).unwrap_err();
        assert_eq!(reasons[0], "orders has logs in data, but is not in the metadata");
    }

    #[test]
    fn a_loading_coordinator_is_not_ready() {
        let (loading, loaded) = (ErrorCode::CoordinatorLoadInProgress, ErrorCode::None);
        for (errors, topic) in [([loading, loaded], "__consumer_offsets"), ([loaded, loading], "__transaction_state")] {
            let reasons = check_coordinators(&mut ReadCheck::default(), errors, &[]).unwrap_err();
            assert_eq!(reasons[0], format!("{topic}: broker-1 responds with COORDINATOR_LOAD_IN_PROGRESS"));
        }
    }

    #[test]
    fn only_transactions_that_were_decided_from_the_start_are_awaited() {
        let mut check = ReadCheck::default();
        let mut round =
            |completing_transactions| check_coordinators(&mut check, [ErrorCode::None; 2], completing_transactions);
        assert!(round(&["old"]).unwrap_err()[0].contains("\"old\""));
        assert_eq!(round(&["old", "new"]).unwrap_err().len(), 1);
        assert_eq!(round(&["new"]), Ok(()));
    }
}
