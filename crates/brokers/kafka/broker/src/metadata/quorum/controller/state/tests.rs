//! Tests the controller's decisions without a cluster. Records are expected in the order of Kafka 4.3.2.

use host::Address;
use uuid::Uuid;
use wire::kafka::ErrorCode;

use super::brokers::{Heartbeat, HeartbeatReply, RegistrationRequest};
use super::*;
use crate::metadata::election::RequestedIsr;
use crate::metadata::quorum::directory_assignments::DirectoryAssignments;
use crate::metadata::quorum::image::NO_LEADER;
use crate::metadata::store::{ConfigOverrides, ConfigResource, NewTopic, ReplicaAssignment};

fn at(seconds: u64) -> Time {
    Time::from_millis(seconds * 1_000)
}

struct Cluster {
    state: ControllerState,
    next_offset: i64,
}

impl Cluster {
    /// Three brokers and a topic of three partitions, each led by another broker.
    fn new() -> Cluster {
        let settings = Settings { inter_broker_protocol_version: "4.1".into(), ..Settings::default() };
        let state =
            ControllerState::new(MetadataImage::default(), Rc::new(settings), Flaws::NONE, at(0), EventId::ROOT);
        let mut cluster = Cluster { state, next_offset: 10 };
        for broker in 1..=3 {
            cluster.register(broker, 1, -1, 0).expect("the broker or topic is new");
            cluster.heartbeat(broker, 0, false, false);
        }
        let partitions = ReplicaAssignment::from([(0, vec![1, 2, 3]), (1, vec![2, 3, 1]), (2, vec![3, 1, 2])]);
        let settings = ConfigOverrides::from([("min.insync.replicas".to_owned(), "2".to_owned())]);
        let topic = NewTopic { name: "orders".into(), id: Uuid::from_u128(7), partitions, settings };
        cluster.state.create_topic(&topic).expect("the broker or topic is new");
        cluster
    }

    fn register(&mut self, broker: i32, incarnation: u128, previous: i64, now: u64) -> Result<i64, ErrorCode> {
        let incoming = RegistrationRequest {
            broker,
            incarnation: Uuid::from_u128(incarnation),
            address: Address::new(format!("broker-{broker}").as_str(), 9092),
            rack: None,
            previous_epoch: previous,
        };
        let (records, epoch) = self.state.register(&incoming, self.next_offset, at(now))?;
        self.next_offset += records.len() as i64;
        Ok(epoch)
    }

    fn heartbeat(&mut self, broker: i32, now: u64, wants_fence: bool, wants_shutdown: bool) -> HeartbeatReply {
        let epoch = self.state.image.brokers[&broker].epoch;
        let heartbeat_request = Heartbeat { broker, epoch, applied: self.next_offset, wants_fence, wants_shutdown };
        let (records, reply) = self
            .state
            .handle_heartbeat(&heartbeat_request, at(now), EventId::ROOT, self.next_offset)
            .expect("the broker is registered");
        self.next_offset += records.len() as i64;
        reply
    }

    fn partitions(&self) -> Vec<(i32, Vec<i32>)> {
        self.state.image.partitions().map(|(_, _, it)| (it.leader, it.isr.clone())).collect()
    }
}

#[test]
fn a_broker_whose_session_expires_is_fenced_and_loses_its_leaderships() {
    let mut cluster = Cluster::new();
    cluster.heartbeat(2, 5, false, false);
    cluster.heartbeat(3, 5, false, false);
    assert!(cluster.state.fence_expired(at(9)).is_none());
    let (records, _) = cluster.state.fence_expired(at(10)).expect("the session has expired");
    assert!(matches!(records.last(), Some(MetadataRecord::BrokerRegistrationChange { fenced: Some(true), .. })));
    assert_eq!(cluster.partitions(), [(2, vec![2, 3]), (2, vec![2, 3]), (3, vec![3, 2])]);
    assert!(cluster.state.fence_expired(at(10)).is_none(), "the other brokers sent heartbeats");
    assert!(
        !cluster.heartbeat(1, 11, false, false).fenced,
        "a heartbeat from the same incarnation unfences the broker"
    );
}

#[test]
fn a_new_incarnation_is_rejected_while_the_previous_session_is_valid() {
    let mut cluster = Cluster::new();
    assert_eq!(cluster.register(1, 2, -1, 5), Err(ErrorCode::DuplicateBrokerRegistration));
    assert!(cluster.register(1, 1, -1, 5).is_ok(), "a retry after a lost response");
    cluster.state.fence_expired(at(16)).expect("the session has expired");
    assert!(cluster.register(1, 2, -1, 16).is_ok());
}

#[test]
fn a_session_stays_valid_until_its_timeout_after_a_clean_shutdown() {
    let mut cluster = Cluster::new();
    let epoch = cluster.state.image.brokers[&1].epoch;
    assert!(cluster.heartbeat(1, 5, true, true).should_shut_down);
    assert_eq!(cluster.register(1, 2, epoch, 7), Err(ErrorCode::DuplicateBrokerRegistration));
    assert!(cluster.register(1, 2, epoch, 15).is_ok());
}

#[test]
fn a_delayed_registration_of_a_dead_process_does_not_block_its_successor() {
    let mut cluster = Cluster::new();
    assert!(cluster.register(1, 2, -1, 10).is_ok(), "its process is dead by now");
    assert!(cluster.register(1, 3, -1, 10).is_ok(), "it sent no heartbeat");
    cluster.heartbeat(1, 11, false, false);
    assert_eq!(cluster.register(1, 2, -1, 12), Err(ErrorCode::DuplicateBrokerRegistration));
}

#[test]
fn shutdown_is_allowed_only_after_all_brokers_applied_the_leader_changes() {
    let mut cluster = Cluster::new();
    let first_reply = cluster.heartbeat(1, 1, false, true);
    assert_eq!(first_reply, HeartbeatReply { caught_up: true, fenced: false, should_shut_down: false });
    assert_eq!(cluster.partitions(), [(2, vec![2, 3]), (2, vec![2, 3]), (3, vec![3, 2])]);
    assert!(!cluster.heartbeat(1, 1, false, true).should_shut_down, "the others have not applied that yet");
    cluster.heartbeat(2, 2, false, false);
    cluster.heartbeat(3, 2, false, false);
    assert!(cluster.heartbeat(1, 2, false, true).should_shut_down);
}

#[test]
fn a_broker_stays_in_the_elr_only_after_a_clean_shutdown() {
    for (clean, eligible) in [(true, vec![2, 3]), (false, vec![3])] {
        let mut cluster = Cluster::new();
        let epoch = cluster.state.image.brokers[&2].epoch;
        for now in [10, 11, 12] {
            cluster.state.fence_expired(at(now));
        }
        let last = cluster.state.image.partition(Uuid::from_u128(7), 0).unwrap().clone();
        assert_eq!((last.leader, last.isr.len()), (NO_LEADER, 0));
        cluster.register(2, 9, if clean { epoch } else { -1 }, 20).expect("the session has expired");
        let stored = cluster.state.image.partition(Uuid::from_u128(7), 0).unwrap();
        assert_eq!(stored.eligible, eligible, "clean: {clean}");
    }
}

/// Renders each record as a short text.
fn render(records: &[MetadataRecord]) -> Vec<String> {
    let ids =
        |label: &str, ids: &Option<Vec<i32>>| ids.as_ref().map(|ids| format!(" {label} {ids:?}")).unwrap_or_default();
    let render_record = |record: &MetadataRecord| match record {
        MetadataRecord::RegisterBroker(it) => format!("broker {} registers", it.broker),
        MetadataRecord::BrokerRegistrationChange { broker, fenced: Some(true), .. } => {
            format!("broker {broker} fenced")
        }
        MetadataRecord::BrokerRegistrationChange { broker, fenced: Some(false), .. } => {
            format!("broker {broker} unfenced")
        }
        MetadataRecord::BrokerRegistrationChange { broker, .. } => format!("broker {broker} stops"),
        MetadataRecord::PartitionChange(it) => {
            let leader = it.leader.map(|leader| format!(" leader {leader}")).unwrap_or_default();
            let lists = [ids("isr", &it.isr), leader, ids("eligible", &it.eligible), ids("last", &it.last_known)];
            format!("{}{}", it.index, lists.concat())
        }
        MetadataRecord::Topic { name, .. } => format!("topic {name}"),
        MetadataRecord::Config { name, .. } => format!("setting {name}"),
        MetadataRecord::Partition(it) => format!("{} created, isr {:?}", it.index, it.isr),
        MetadataRecord::RemoveTopic { .. } => "topic removed".to_owned(),
        MetadataRecord::ProducerIds { next, .. } => format!("producer ids up to {next}"),
        MetadataRecord::FeatureLevel { name, level } => format!("{name} {level}"),
        other => format!("{other:?}"),
    };
    records.iter().map(render_record).collect()
}

#[test]
fn fencing_writes_partition_changes_first_and_in_the_same_batch() {
    let mut cluster = Cluster::new();
    cluster.heartbeat(2, 5, false, false);
    cluster.heartbeat(3, 5, false, false);
    let (records, _) = cluster.state.fence_expired(at(10)).expect("the session has expired");
    assert_eq!(render(&records), ["0 isr [2, 3] leader 2", "1 isr [2, 3]", "2 isr [3, 2]", "broker 1 fenced"]);
}

#[test]
fn controlled_shutdown_is_recorded_before_the_partition_changes() {
    let mut cluster = Cluster::new();
    let epoch = cluster.state.image.brokers[&1].epoch;
    let heartbeat_request =
        Heartbeat { broker: 1, epoch, applied: cluster.next_offset, wants_fence: false, wants_shutdown: true };
    let (records, _) = cluster
        .state
        .handle_heartbeat(&heartbeat_request, at(1), EventId::ROOT, cluster.next_offset)
        .expect("the broker is registered");
    assert_eq!(render(&records), ["broker 1 stops", "0 isr [2, 3] leader 2", "1 isr [2, 3]", "2 isr [3, 2]"]);
}

#[test]
fn after_an_unclean_shutdown_a_broker_leaves_the_elr_before_it_registers() {
    let mut cluster = Cluster::new();
    for now in [10, 11, 12] {
        cluster.state.fence_expired(at(now));
    }
    let incoming = RegistrationRequest {
        broker: 2,
        incarnation: Uuid::from_u128(9),
        address: Address::new("broker-2", 9092),
        rack: None,
        previous_epoch: -1,
    };
    let registered = cluster.state.register(&incoming, cluster.next_offset, at(20));
    let (records, _) = registered.expect("the session has expired");
    assert_eq!(render(&records), ["0 eligible [3]", "1 eligible [3]", "2 eligible [3]", "broker 2 registers"]);
}

#[test]
fn admin_operations_write_the_same_records_as_kafka() {
    let mut cluster = Cluster::new();
    let partitions = ReplicaAssignment::from([(0, vec![1, 2, 3])]);
    let settings = ConfigOverrides::from([("retention.ms".to_owned(), "5".to_owned())]);
    let topic = NewTopic { name: "invoices".into(), id: Uuid::from_u128(8), partitions, settings };
    let state = &mut cluster.state;
    let created = state.create_topic(&topic).expect("the broker or topic is new");
    assert_eq!(render(&created), ["topic invoices", "setting retention.ms", "0 created, isr [1, 2, 3]"]);
    let added = state
        .add_partitions("invoices", &ReplicaAssignment::from([(1, vec![2, 3, 1])]))
        .expect("the index follows the existing ones");
    assert_eq!(render(&added), ["1 created, isr [2, 3, 1]"]);
    assert_eq!(
        render(&state.alter_configs(ConfigResource::Topic("invoices"), &ConfigOverrides::new())),
        ["setting retention.ms"]
    );
    assert_eq!(render(&state.delete_topic("invoices").expect("the topic exists")), ["topic removed"]);
    let epoch = state.image.brokers[&1].epoch;
    assert_eq!(render(&state.allocate_producer_ids(1, epoch).0), ["producer ids up to 1000"]);
}

#[test]
fn with_elr_min_isr_is_cluster_wide_from_the_first_record() {
    let with_elr = |level| {
        let settings =
            Settings { min_insync_replicas: 2, eligible_leader_replicas_version: Some(level), ..Settings::default() };
        ControllerState::new(MetadataImage::default(), Rc::new(settings), Flaws::NONE, at(0), EventId::ROOT)
    };
    assert_eq!(render(&with_elr(0).bootstrap()), ["metadata.version 30"]);
    let mut state = with_elr(1);
    assert_eq!(render(&state.bootstrap()), ["metadata.version 30", "setting min.insync.replicas"]);
    let stored = state.image.overrides(ConfigResource::AllBrokers);
    assert_eq!(stored, ConfigOverrides::from([("min.insync.replicas".to_owned(), "2".to_owned())]));
    let other = ConfigOverrides::from([("min.insync.replicas".to_owned(), "1".to_owned())]);
    assert_eq!(validate_min_isr_change(ConfigResource::AllBrokers, &stored, &other), Ok(()));
    assert_eq!(validate_min_isr_change(ConfigResource::Topic("orders"), &other, &ConfigOverrides::new()), Ok(()));
    for (owner, before, overrides) in [
        (ConfigResource::Broker(1), ConfigOverrides::new(), other),
        (ConfigResource::AllBrokers, stored, ConfigOverrides::new()),
    ] {
        let refused = validate_min_isr_change(owner, &before, &overrides).expect_err("brokers would differ");
        assert_eq!(refused.error, ErrorCode::InvalidConfig, "{}", refused.message);
    }
}

#[test]
fn a_replica_whose_log_directory_failed_neither_leads_nor_is_in_sync_until_it_is_back() {
    let mut cluster = Cluster::new();
    let partition = (Uuid::from_u128(7), 0);
    let lost = cluster.state.assign_directories(1, &DirectoryAssignments::from([(partition, true)]));
    assert_eq!(render(&lost), ["0", "0 isr [2, 3] leader 2"]);
    assert!(
        cluster.state.assign_directories(1, &DirectoryAssignments::from([(partition, true)])).is_empty(),
        "a repeated report changes nothing"
    );
    let stored = cluster.state.image.partition(partition.0, 0).unwrap().clone();
    let other = cluster.state.image.partition(partition.0, 1).unwrap();
    assert_eq!((stored.lost.clone(), other.isr.len()), (vec![1], 3), "the other partition has all its replicas");
    let requested = RequestedIsr {
        topic: partition.0,
        index: 0,
        leader_epoch: stored.leader_epoch,
        isr: vec![1, 2, 3],
        partition_epoch: stored.partition_epoch,
    };
    assert_eq!(cluster.state.alter_isr(2, &requested).1, Err(ErrorCode::IneligibleReplica));
    assert_eq!(render(&cluster.state.assign_directories(1, &DirectoryAssignments::from([(partition, false)]))), ["0"]);
    let partition_epoch = stored.partition_epoch + 1;
    assert!(cluster.state.alter_isr(2, &RequestedIsr { partition_epoch, ..requested }).1.is_ok());
}

#[test]
fn a_preferred_election_changes_the_leader_but_not_the_isr() {
    let mut cluster = Cluster::new();
    let topic = Uuid::from_u128(7);
    cluster.state.image.apply(&MetadataRecord::PartitionChange(wire::metadata::PartitionChange {
        index: 0,
        topic,
        leader: Some(2),
        ..Default::default()
    }));
    assert_eq!(render(&cluster.state.elect_preferred()), ["0 leader 1"]);
}
