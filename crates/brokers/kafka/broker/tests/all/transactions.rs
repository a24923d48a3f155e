//! Tests of transactions with raw requests: the records that a `read_committed` consumer gets, also when coordinators
//! fail.

use trace::EventKind;
use wire::batch::{BatchBuilder, EndTransactionMarker, MarkerKind, batches, records};
use wire::kafka::messages::add_partitions_to_txn_request::AddPartitionsToTxnTopic;
use wire::kafka::messages::*;
use wire::kafka::{ErrorCode, Response};

use crate::support::*;

const TRANSACTIONAL_ID: &str = "payments";

/// One transaction state partition, so that its leader coordinates every transaction, and short timeouts.
const SETTINGS: &[(&str, &str)] = &[
    ("transaction.state.log.num.partitions", "1"),
    ("transaction.abort.timed.out.transaction.cleanup.interval.ms", "1000"),
    ("zookeeper.session.timeout.ms", "6000"),
];

type Producer = (i64, i16);

fn result<T>(code: i16, value: T) -> Result<T, ErrorCode> {
    match ErrorCode::from_code(code) {
        ErrorCode::None => Ok(value),
        error => Err(error),
    }
}

fn transactional_id() -> TransactionalId {
    TransactionalId(text(TRANSACTIONAL_ID))
}

impl Cluster {
    async fn find_transaction_coordinator(&self, at: i32) -> Result<i32, ErrorCode> {
        let request =
            FindCoordinatorRequest::default().with_key_type(1).with_coordinator_keys(vec![text(TRANSACTIONAL_ID)]);
        let Some(Response::FindCoordinator(response)) = self.call(at, 4, request).await else {
            return Err(ErrorCode::NetworkException);
        };
        result(response.coordinators[0].error_code, response.coordinators[0].node_id.0)
    }

    async fn init_producer_id(&self, at: i32, timeout_ms: i32) -> Result<Producer, ErrorCode> {
        let request = InitProducerIdRequest::default()
            .with_transactional_id(Some(transactional_id()))
            .with_transaction_timeout_ms(timeout_ms)
            .with_producer_id(ProducerId(-1))
            .with_producer_epoch(-1);
        let Some(Response::InitProducerId(response)) = self.call(at, 4, request).await else {
            return Err(ErrorCode::NetworkException);
        };
        result(response.error_code, (response.producer_id.0, response.producer_epoch))
    }

    /// Retries InitProducerId until it succeeds. Returns the coordinator and the producer.
    async fn producer(&mut self, at: i32, timeout_ms: i32) -> (i32, Producer) {
        let mut initialized = (0, (0, 0));
        self.wait_until("a producer may begin", async |cluster| {
            let Ok(coordinator) = cluster.find_transaction_coordinator(at).await else { return false };
            let Ok(producer) = cluster.init_producer_id(coordinator, timeout_ms).await else { return false };
            initialized = (coordinator, producer);
            true
        })
        .await;
        initialized
    }

    /// Adds partition 0 to the transaction and writes a record to it.
    async fn write_in_transaction(
        &self,
        coordinator: i32,
        leader: i32,
        (producer, epoch): Producer,
        sequence: i32,
        value: &str,
    ) {
        let topic = AddPartitionsToTxnTopic::default().with_name(topic_name(TOPIC)).with_partitions(vec![0]);
        let request = AddPartitionsToTxnRequest::default()
            .with_v3_and_below_transactional_id(transactional_id())
            .with_v3_and_below_producer_id(ProducerId(producer))
            .with_v3_and_below_producer_epoch(epoch)
            .with_v3_and_below_topics(vec![topic]);
        let Some(Response::AddPartitionsToTxn(added)) = self.call(coordinator, 3, request).await else {
            panic!("no response")
        };
        let partition = &added.results_by_topic_v3_and_below[0].results_by_partition[0];
        assert_eq!(result(partition.partition_error_code, ()), Ok(()));
        let mut batch = BatchBuilder::default();
        batch.producer(producer, epoch, sequence).transactional();
        batch.append(1_700_000_000_000, None, Some(value.as_bytes()), &[]);
        self.produce_in_transaction(leader, -1, Some(transactional_id()), batch.build(0, -1), 30_000)
            .await
            .expect("the record is written");
    }

    async fn end_transaction(&self, at: i32, (producer, epoch): Producer, commit: bool) -> Result<(), ErrorCode> {
        let request = EndTxnRequest::default()
            .with_transactional_id(transactional_id())
            .with_producer_id(ProducerId(producer))
            .with_producer_epoch(epoch)
            .with_committed(commit);
        let Some(Response::EndTxn(response)) = self.call(at, 3, request).await else {
            return Err(ErrorCode::NetworkException);
        };
        result(response.error_code, ())
    }

    /// The values that a `read_committed` consumer gets from partition 0; `None` if the fetch fails.
    async fn read_committed(&self, at: i32) -> Option<Vec<String>> {
        let Some(Response::Fetch(response)) = self.call(at, 11, fetch_request(0, 0).with_isolation_level(1)).await
        else {
            return None;
        };
        let partition = &response.responses[0].partitions[0];
        let mut aborted = partition.aborted_transactions.clone().filter(|_| partition.error_code == 0)?;
        let mut found = Vec::new();
        for batch in batches(partition.records.clone().unwrap_or_default()) {
            let batch = batch.expect("a whole batch");
            let (producer, base) = (ProducerId(batch.header.producer_id), batch.header.base_offset);
            let records = records(&batch.bytes).expect("readable records");
            if batch.header.is_control() {
                let marker = EndTransactionMarker::from_record(&records[0]).unwrap().expect("a marker");
                if marker.kind == MarkerKind::Abort {
                    let index = aborted
                        .iter()
                        .position(|it| it.producer_id == producer)
                        .expect("the response lists the aborted transaction");
                    aborted.remove(index);
                }
            } else if !aborted.iter().any(|it| it.producer_id == producer && it.first_offset <= base) {
                let text = |record: wire::batch::Record| String::from_utf8(record.value.unwrap().to_vec()).unwrap();
                found.extend(records.into_iter().map(text));
            }
        }
        Some(found)
    }

    /// Waits until a `read_committed` consumer gets exactly `expected` from the current leader.
    async fn await_committed(&mut self, at: i32, expected: &[&str]) {
        self.wait_until("the committed records", async |cluster| {
            let Some((leader, ..)) = cluster.partition(at).await else { return false };
            cluster.read_committed(leader).await.is_some_and(|found| found == expected)
        })
        .await;
    }
}

async fn start(world: host::sim::World) -> (Cluster, i32) {
    let mut cluster = Cluster::start(world, 3, SETTINGS).await;
    cluster.create_topic(1, 3, &[("min.insync.replicas", "2")]).await;
    let (leader, _) = cluster.await_partition(1, None, &[1, 2, 3]).await;
    (cluster, leader)
}

#[test]
fn read_committed_returns_records_after_their_commit_and_never_aborted_ones() {
    simulate(120, async |world| {
        let (mut cluster, leader) = start(world).await;
        let (coordinator, producer) = cluster.producer(1, 60_000).await;
        cluster.write_in_transaction(coordinator, leader, producer, 0, "a").await;
        assert_eq!(cluster.read_committed(leader).await, Some(vec![]));
        assert_eq!(cluster.list_offset(leader, -1, 5).await, Ok(1), "read_uncommitted sees the record");
        assert_eq!(cluster.end_transaction(coordinator, producer, true).await, Ok(()));
        cluster.await_committed(1, &["a"]).await;
        cluster.write_in_transaction(coordinator, leader, producer, 1, "never").await;
        assert_eq!(cluster.end_transaction(coordinator, producer, false).await, Ok(()));
        cluster
            .wait_until("the transaction has ended", async |it| it.init_producer_id(coordinator, 60_000).await.is_ok())
            .await;
        assert_eq!(cluster.end_transaction(coordinator, producer, true).await, Err(ErrorCode::ProducerFenced));
        cluster.await_committed(1, &["a"]).await;
        assert!(
            assert_markers_are_traced_at_once(&cluster.event_kinds(name(leader))) >= 2,
            "the commit and the abort each have a marker"
        );
    });
}

/// Returns how many markers a leader appended.
///
/// # Panics
/// If a marker's `Appended` event is not directly followed by `TransactionMarked`.
fn assert_markers_are_traced_at_once(event_kinds: &[EventKind]) -> usize {
    let is_marker =
        |kind: &EventKind| matches!(kind, EventKind::Appended { leading: true, producer_id: 0.., sequence: -1, .. });
    let markers = event_kinds.windows(2).filter(|pair| is_marker(&pair[0]));
    markers.inspect(|pair| assert!(matches!(pair[1], EventKind::TransactionMarked { .. }), "{:?}", pair[1])).count()
}

#[test]
fn require_stable_refuses_an_offset_that_an_open_transaction_may_change() {
    use wire::kafka::messages::offset_fetch_request::{OffsetFetchRequestGroup, OffsetFetchRequestTopics};
    use wire::kafka::messages::txn_offset_commit_request::{
        TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
    };
    simulate(127, async |world| {
        let (mut cluster, _) = start(world).await;
        let (coordinator, producer) = cluster.producer(1, 60_000).await;
        let group = || GroupId(text("billing"));
        let added = AddOffsetsToTxnRequest::default()
            .with_transactional_id(transactional_id())
            .with_producer_id(ProducerId(producer.0))
            .with_producer_epoch(producer.1)
            .with_group_id(group());
        let Some(Response::AddOffsetsToTxn(added)) = cluster.call(coordinator, 3, added).await else { panic!() };
        assert_eq!(added.error_code, 0);
        let partition = TxnOffsetCommitRequestPartition::default().with_committed_offset(40);
        let topic =
            TxnOffsetCommitRequestTopic::default().with_name(topic_name(TOPIC)).with_partitions(vec![partition]);
        let commit = TxnOffsetCommitRequest::default()
            .with_transactional_id(transactional_id())
            .with_group_id(group())
            .with_producer_id(ProducerId(producer.0))
            .with_producer_epoch(producer.1)
            .with_topics(vec![topic]);
        let mut at = 0;
        cluster
            .wait_until("offsets within the transaction", async |cluster| {
                let request = FindCoordinatorRequest::default().with_coordinator_keys(vec![text("billing")]);
                let Some(Response::FindCoordinator(found)) = cluster.call(1, 4, request).await else { return false };
                at = found.coordinators[0].node_id.0;
                if at < 0 {
                    return false;
                }
                let Some(Response::TxnOffsetCommit(done)) = cluster.call(at, 3, commit.clone()).await else {
                    return false;
                };
                done.topics[0].partitions[0].error_code == 0
            })
            .await;
        let fetch = async |cluster: &Cluster, require_stable: bool| {
            let topic =
                OffsetFetchRequestTopics::default().with_name(topic_name(TOPIC)).with_partition_indexes(vec![0]);
            let requested = OffsetFetchRequestGroup::default().with_group_id(group()).with_topics(Some(vec![topic]));
            let request =
                OffsetFetchRequest::default().with_groups(vec![requested]).with_require_stable(require_stable);
            let Some(Response::OffsetFetch(found)) = cluster.call(at, 8, request).await else { panic!("no response") };
            let partition = &found.groups[0].topics[0].partitions[0];
            result(partition.error_code, partition.committed_offset)
        };
        assert_eq!(fetch(&cluster, false).await, Ok(-1));
        assert_eq!(fetch(&cluster, true).await, Err(ErrorCode::UnstableOffsetCommit));
        assert_eq!(cluster.end_transaction(coordinator, producer, true).await, Ok(()));
        cluster.wait_until("the offset is committed", async |cluster| fetch(cluster, true).await == Ok(40)).await;
    });
}

#[test]
fn the_next_coordinator_completes_a_decided_commit() {
    for seed in 121..125 {
        simulate(seed, async |world| {
            let (mut cluster, leader) = start(world).await;
            let (coordinator, producer) = cluster.producer(1, 60_000).await;
            cluster.write_in_transaction(coordinator, leader, producer, 0, "a").await;
            assert_eq!(cluster.end_transaction(coordinator, producer, true).await, Ok(()));
            cluster.world.kill(name(coordinator), ROOT);
            cluster.await_committed(other_brokers(coordinator)[0], &["a"]).await;
        });
    }
}

#[test]
fn the_next_coordinator_aborts_an_abandoned_transaction() {
    simulate(126, async |world| {
        let (mut cluster, leader) = start(world).await;
        let (coordinator, producer) = cluster.producer(1, 10_000).await;
        cluster.write_in_transaction(coordinator, leader, producer, 0, "abandoned").await;
        let [observer, _] = other_brokers(coordinator);
        cluster.world.kill(name(coordinator), ROOT);
        cluster
            .wait_until("another leader", async |it| it.partition(observer).await.is_some_and(|it| it.0 != coordinator))
            .await;
        let (leader, ..) = cluster.partition(observer).await.expect("just seen");
        cluster
            .wait_until("a plain record", async |it| it.produce(leader, -1, &["non-transactional"]).await.is_ok())
            .await;
        assert_eq!(
            cluster.read_committed(leader).await,
            Some(vec![]),
            "the open transaction holds back the last stable offset"
        );
        cluster.await_committed(observer, &["non-transactional"]).await;
    });
}

#[test]
fn an_unused_transactional_id_expires() {
    simulate(127, async |world| {
        const SHORT_EXPIRATION: &[(&str, &str)] = &[
            ("transaction.state.log.num.partitions", "1"),
            ("transactional.id.expiration.ms", "5000"),
            ("transaction.remove.expired.transaction.cleanup.interval.ms", "1000"),
        ];
        let mut cluster = Cluster::start(world, 3, SHORT_EXPIRATION).await;
        let (coordinator, first) = cluster.producer(1, 60_000).await;
        assert_eq!(
            cluster.init_producer_id(coordinator, 60_000).await,
            Ok((first.0, 1)),
            "the same id, which fences the first"
        );
        let gets_new_producer_id =
            async |it: &mut Cluster| it.init_producer_id(coordinator, 60_000).await.is_ok_and(|next| next.0 != first.0);
        cluster.world.sleep(7 * SECOND).await;
        assert!(gets_new_producer_id(&mut cluster).await, "an expired transactional id gets a new producer id");
    });
}
