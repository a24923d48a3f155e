//! Each decision without a cluster, and the records that it leaves in the log, in the order of Kafka 4.3.2.

use host::Address;
use uuid::Uuid;
use wire::kafka::ErrorCode;

use super::brokers::{Applicant, Heartbeat, Standing};
use super::*;
use crate::metadata::election::WantedIsr;
use crate::metadata::quorum::image::NO_LEADER;
use crate::metadata::quorum::whereabouts::Whereabouts;
use crate::metadata::store::{Assigned, NewTopic, Own, Owner};

fn at(seconds: u64) -> Time {
    Time::from_millis(seconds * 1_000)
}

struct Cluster {
    decisions: Decisions,
    next: i64,
}

impl Cluster {
    /// Three brokers and a topic of three partitions, each led by another broker.
    fn new() -> Cluster {
        let settings = Settings { inter_broker_protocol_version: "4.1".into(), ..Settings::default() };
        let decisions = Decisions::new(Image::default(), Rc::new(settings), Flaws::NONE, at(0), EventId::ROOT);
        let mut cluster = Cluster { decisions, next: 10 };
        for broker in 1..=3 {
            cluster.register(broker, 1, -1, 0).expect("it is new");
            cluster.beat(broker, 0, false, false);
        }
        let partitions = Assigned::from([(0, vec![1, 2, 3]), (1, vec![2, 3, 1]), (2, vec![3, 1, 2])]);
        let settings = Own::from([("min.insync.replicas".to_owned(), "2".to_owned())]);
        let topic = NewTopic { name: "orders".into(), id: Uuid::from_u128(7), partitions, settings };
        cluster.decisions.create_topic(&topic).expect("it is new");
        cluster
    }

    fn register(&mut self, broker: i32, incarnation: u128, previous: i64, now: u64) -> Result<i64, ErrorCode> {
        let applicant = Applicant {
            broker,
            incarnation: Uuid::from_u128(incarnation),
            address: Address::new(format!("broker-{broker}").as_str(), 9092),
            rack: None,
            previous_epoch: previous,
        };
        let (records, epoch) = self.decisions.register(&applicant, self.next, at(now))?;
        self.next += records.len() as i64;
        Ok(epoch)
    }

    fn beat(&mut self, broker: i32, now: u64, wants_fence: bool, wants_stop: bool) -> Standing {
        let epoch = self.decisions.image.brokers[&broker].epoch;
        let beat = Heartbeat { broker, epoch, applied: self.next, wants_fence, wants_stop };
        let (records, standing) =
            self.decisions.heartbeat(&beat, at(now), EventId::ROOT, self.next).expect("it is registered");
        self.next += records.len() as i64;
        standing
    }

    fn partitions(&self) -> Vec<(i32, Vec<i32>)> {
        self.decisions.image.partitions().map(|(_, _, it)| (it.leader, it.isr.clone())).collect()
    }
}

#[test]
fn a_broker_that_falls_silent_is_fenced_after_its_session_and_leads_no_more() {
    let mut cluster = Cluster::new();
    cluster.beat(2, 5, false, false);
    cluster.beat(3, 5, false, false);
    assert!(cluster.decisions.fence_silent(at(9)).is_none());
    let (records, _) = cluster.decisions.fence_silent(at(10)).expect("its session is over");
    assert!(matches!(records.last(), Some(MetadataRecord::BrokerRegistrationChange { fenced: Some(true), .. })));
    assert_eq!(cluster.partitions(), [(2, vec![2, 3]), (2, vec![2, 3]), (3, vec![3, 2])]);
    assert!(cluster.decisions.fence_silent(at(10)).is_none(), "the others were heard");
    assert!(!cluster.beat(1, 11, false, false).fenced, "a broker that was only away is unfenced by its heartbeat");
}

#[test]
fn a_process_is_refused_while_the_session_of_the_one_before_runs() {
    let mut cluster = Cluster::new();
    assert_eq!(cluster.register(1, 2, -1, 5), Err(ErrorCode::DuplicateBrokerRegistration));
    assert!(cluster.register(1, 1, -1, 5).is_ok(), "an answer was lost");
    cluster.decisions.fence_silent(at(16)).expect("silent since 5 s");
    assert!(cluster.register(1, 2, -1, 16).is_ok());
}

#[test]
fn a_session_lasts_by_the_last_heartbeat_also_after_a_clean_stop() {
    let mut cluster = Cluster::new();
    let epoch = cluster.decisions.image.brokers[&1].epoch;
    assert!(cluster.beat(1, 5, true, true).may_stop);
    assert_eq!(cluster.register(1, 2, epoch, 7), Err(ErrorCode::DuplicateBrokerRegistration));
    assert!(cluster.register(1, 2, epoch, 15).is_ok());
}

#[test]
fn the_registration_of_a_dead_process_that_comes_late_holds_up_no_one() {
    let mut cluster = Cluster::new();
    assert!(cluster.register(1, 2, -1, 10).is_ok(), "its process is dead by now");
    assert!(cluster.register(1, 3, -1, 10).is_ok(), "it sent no heartbeat");
    cluster.beat(1, 11, false, false);
    assert_eq!(cluster.register(1, 2, -1, 12), Err(ErrorCode::DuplicateBrokerRegistration));
}

#[test]
fn a_broker_that_stops_hands_over_before_it_may_end() {
    let mut cluster = Cluster::new();
    let relieved = cluster.beat(1, 1, false, true);
    assert_eq!(relieved, Standing { caught_up: true, fenced: false, may_stop: false });
    assert_eq!(cluster.partitions(), [(2, vec![2, 3]), (2, vec![2, 3]), (3, vec![3, 2])]);
    assert!(!cluster.beat(1, 1, false, true).may_stop, "the others have not applied that yet");
    cluster.beat(2, 2, false, false);
    cluster.beat(3, 2, false, false);
    assert!(cluster.beat(1, 2, false, true).may_stop);
}

#[test]
fn a_clean_stop_keeps_a_place_among_the_eligible_and_an_unclean_one_loses_it() {
    for (clean, eligible) in [(true, vec![2, 3]), (false, vec![3])] {
        let mut cluster = Cluster::new();
        let epoch = cluster.decisions.image.brokers[&2].epoch;
        for now in [10, 11, 12] {
            cluster.decisions.fence_silent(at(now));
        }
        let last = cluster.decisions.image.partition(Uuid::from_u128(7), 0).unwrap().clone();
        assert_eq!((last.leader, last.isr.len()), (NO_LEADER, 0));
        cluster.register(2, 9, if clean { epoch } else { -1 }, 20).expect("its session is over");
        let stored = cluster.decisions.image.partition(Uuid::from_u128(7), 0).unwrap();
        assert_eq!(stored.eligible, eligible, "clean: {clean}");
    }
}

/// Records as one reads them.
fn told(records: &[MetadataRecord]) -> Vec<String> {
    let ids =
        |what: &str, ids: &Option<Vec<i32>>| ids.as_ref().map(|ids| format!(" {what} {ids:?}")).unwrap_or_default();
    let one = |record: &MetadataRecord| match record {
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
    records.iter().map(one).collect()
}

#[test]
fn a_broker_that_dies_leaves_the_partitions_first_and_is_fenced_in_the_same_batch() {
    let mut cluster = Cluster::new();
    cluster.beat(2, 5, false, false);
    cluster.beat(3, 5, false, false);
    let (records, _) = cluster.decisions.fence_silent(at(10)).expect("its session is over");
    assert_eq!(told(&records), ["0 isr [2, 3] leader 2", "1 isr [2, 3]", "2 isr [3, 2]", "broker 1 fenced"]);
}

#[test]
fn a_clean_stop_is_noted_before_the_partitions_move() {
    let mut cluster = Cluster::new();
    let epoch = cluster.decisions.image.brokers[&1].epoch;
    let beat = Heartbeat { broker: 1, epoch, applied: cluster.next, wants_fence: false, wants_stop: true };
    let (records, _) =
        cluster.decisions.heartbeat(&beat, at(1), EventId::ROOT, cluster.next).expect("it is registered");
    assert_eq!(told(&records), ["broker 1 stops", "0 isr [2, 3] leader 2", "1 isr [2, 3]", "2 isr [3, 2]"]);
}

#[test]
fn a_broker_back_from_an_unclean_stop_leaves_the_eligible_before_it_registers() {
    let mut cluster = Cluster::new();
    for now in [10, 11, 12] {
        cluster.decisions.fence_silent(at(now));
    }
    let applicant = Applicant {
        broker: 2,
        incarnation: Uuid::from_u128(9),
        address: Address::new("broker-2", 9092),
        rack: None,
        previous_epoch: -1,
    };
    let registered = cluster.decisions.register(&applicant, cluster.next, at(20));
    let (records, _) = registered.expect("its session is over");
    assert_eq!(told(&records), ["0 eligible [3]", "1 eligible [3]", "2 eligible [3]", "broker 2 registers"]);
}

#[test]
fn what_administrators_do_is_in_the_log_as_kafka_writes_it() {
    let mut cluster = Cluster::new();
    let partitions = Assigned::from([(0, vec![1, 2, 3])]);
    let settings = Own::from([("retention.ms".to_owned(), "5".to_owned())]);
    let topic = NewTopic { name: "invoices".into(), id: Uuid::from_u128(8), partitions, settings };
    let decisions = &mut cluster.decisions;
    let created = decisions.create_topic(&topic).expect("it is new");
    assert_eq!(told(&created), ["topic invoices", "setting retention.ms", "0 created, isr [1, 2, 3]"]);
    let added = decisions.add_partitions("invoices", &Assigned::from([(1, vec![2, 3, 1])])).expect("it continues");
    assert_eq!(told(&added), ["1 created, isr [2, 3, 1]"]);
    assert_eq!(told(&decisions.configure(Owner::Topic("invoices"), &Own::new())), ["setting retention.ms"]);
    assert_eq!(told(&decisions.delete_topic("invoices").expect("it is there")), ["topic removed"]);
    let epoch = decisions.image.brokers[&1].epoch;
    assert_eq!(told(&decisions.take_producer_ids(1, epoch).0), ["producer ids up to 1000"]);
}

#[test]
fn all_brokers_need_the_same_number_of_replicas_for_a_write_from_the_first_record_on() {
    let with_elr = |level| {
        let settings =
            Settings { min_insync_replicas: 2, eligible_leader_replicas_version: Some(level), ..Settings::default() };
        Decisions::new(Image::default(), Rc::new(settings), Flaws::NONE, at(0), EventId::ROOT)
    };
    assert_eq!(told(&with_elr(0).begin()), ["metadata.version 30"]);
    let mut decisions = with_elr(1);
    assert_eq!(told(&decisions.begin()), ["metadata.version 30", "setting min.insync.replicas"]);
    let stored = decisions.image.own_settings(Owner::Brokers);
    assert_eq!(stored, Own::from([("min.insync.replicas".to_owned(), "2".to_owned())]));
    let other = Own::from([("min.insync.replicas".to_owned(), "1".to_owned())]);
    assert_eq!(keeps_min_isr(Owner::Brokers, &stored, &other), Ok(()));
    assert_eq!(keeps_min_isr(Owner::Topic("orders"), &other, &Own::new()), Ok(()));
    for (of, before, own) in [(Owner::Broker(1), Own::new(), other), (Owner::Brokers, stored, Own::new())] {
        let refused = keeps_min_isr(of, &before, &own).expect_err("brokers would differ");
        assert_eq!(refused.error, ErrorCode::InvalidConfig, "{}", refused.message);
    }
}

#[test]
fn a_replica_whose_log_directory_failed_neither_leads_nor_is_in_sync_until_it_is_back() {
    let mut cluster = Cluster::new();
    let partition = (Uuid::from_u128(7), 0);
    let lost = cluster.decisions.locate(1, &Whereabouts::from([(partition, true)]));
    assert_eq!(told(&lost), ["0", "0 isr [2, 3] leader 2"]);
    assert!(cluster.decisions.locate(1, &Whereabouts::from([(partition, true)])).is_empty(), "that is known");
    let stored = cluster.decisions.image.partition(partition.0, 0).unwrap().clone();
    let other = cluster.decisions.image.partition(partition.0, 1).unwrap();
    assert_eq!((stored.lost.clone(), other.isr.len()), (vec![1], 3), "the other partition has all its replicas");
    let wanted = WantedIsr {
        topic: partition.0,
        index: 0,
        leader_epoch: stored.leader_epoch,
        isr: vec![1, 2, 3],
        partition_epoch: stored.partition_epoch,
    };
    assert_eq!(cluster.decisions.alter_isr(2, &wanted).1, Err(ErrorCode::IneligibleReplica));
    assert_eq!(told(&cluster.decisions.locate(1, &Whereabouts::from([(partition, false)]))), ["0"]);
    let partition_epoch = stored.partition_epoch + 1;
    assert!(cluster.decisions.alter_isr(2, &WantedIsr { partition_epoch, ..wanted }).1.is_ok());
}

#[test]
fn leadership_goes_back_without_another_isr() {
    let mut cluster = Cluster::new();
    let topic = Uuid::from_u128(7);
    cluster.decisions.image.apply(&MetadataRecord::PartitionChange(wire::metadata::PartitionChange {
        index: 0,
        topic,
        leader: Some(2),
        ..Default::default()
    }));
    assert_eq!(told(&cluster.decisions.balance()), ["0 leader 1"]);
}
