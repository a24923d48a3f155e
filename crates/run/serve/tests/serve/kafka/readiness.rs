//! Tests when a restarted cluster is ready, and the probe's reports until then.

use std::fs;

use client::{Producer, ProducerConfig, Record};
use host::real::{LinkEffect, LinkFault, LinkSelector};
use serve::{Node, Probe, Readiness};
use trace::{EventId, Name};

use super::load::{Client, DEADLINE, Load, addresses, check_records, create_topic_with, read_topic, until};
use super::support::TestCluster;

#[test]
#[ignore = "slow"]
fn a_cluster_is_not_ready_while_a_high_watermark_is_behind_the_committed_records() {
    let mut served = TestCluster::start_kraft(2, &[]);
    let (bootstrap, nodes) = (served.layout.bootstrap(), served.layout.nodes());
    create_topic_with(&bootstrap, "orders", 2);
    let load = Load::start("load", &bootstrap, "orders");
    load.wait_for(30);
    let acknowledged = load.finish();
    served.shut_down();
    // Imitates a kill before the first checkpoint.
    for broker in ["broker-1", "broker-2"] {
        fs::remove_file(served.data.path().join(broker).join("data/replication-offset-checkpoint")).unwrap();
    }
    // Both brokers register and know each other, but neither can fetch from the other.
    let (one, two) = (Node::Broker(1).name(), Node::Broker(2).name());
    let hit = LinkSelector::Links([(one, two), (two, one)].into());
    served.cluster.set_link_faults(vec![LinkFault { fault: EventId::ROOT, hit, harm: LinkEffect::Cut }]);
    nodes.iter().for_each(|node| served.cluster.start(*node).unwrap());
    let is_behind = |probe: &Probe| match probe.readiness() {
        Readiness::Waiting(reasons) => reasons.iter().any(|reason| reason.starts_with("orders/0: the high watermark")),
        Readiness::Ready { .. } => panic!("ready, though the records cannot be read"),
    };
    let cluster_probe = served.probe(&nodes);
    until("the partition is named", || is_behind(&cluster_probe));
    // A broker that is probed alone waits too, now that all others serve.
    let broker_probe = served.probe(&[Node::Broker(1)]);
    until("the partition is named", || is_behind(&broker_probe));
    served.cluster.set_link_faults(Vec::new());
    until("the cluster is ready", || cluster_probe.is_ready() && broker_probe.is_ready());
    check_records(&acknowledged, &read_topic(&bootstrap, "orders"));
    served.assert_alive();
}

#[test]
#[ignore = "slow"]
fn an_open_transaction_is_a_warning_and_does_not_delay_ready() {
    let served = TestCluster::start_kraft(2, &["transaction.state.log.num.partitions=1"]);
    let bootstrap = served.layout.bootstrap();
    create_topic_with(&bootstrap, "orders", 2);
    let servers = addresses(&bootstrap);
    let producer = Client::start("billing", move |host| {
        Box::pin(async move {
            let transactional_id = Some(Name::new("billing"));
            let config = ProducerConfig { transactional_id, transaction_timeout: DEADLINE * 2, ..Default::default() };
            let producer = Producer::new(host, servers, config);
            let mut deliveries = producer.deliveries();
            producer.init_transactions(DEADLINE).await.unwrap();
            producer.begin_transaction().unwrap();
            producer.send(Record::new("orders", 0).partition(1).value("open")).await.unwrap();
            deliveries.recv().await.unwrap();
        })
    });
    producer.result();
    let served = served.restart();
    let probe = served.probe(&served.layout.nodes());
    until("the cluster is ready", || probe.is_ready());
    let Readiness::Ready { warnings } = probe.readiness() else { unreachable!("a ready probe stays ready") };
    assert_eq!(warnings.len(), 1, "{warnings:?}");
    assert!(warnings[0].starts_with("orders/1: an open transaction holds read_committed readers at offset 0 of 1"));
}
