//! Tests stopping, killing and restarting the nodes of a cluster in one process.

use std::fs;
use std::time::Duration;

use serve::Node;
use trace::{CloseReason, EventKind, Name};

use super::load::{Load, check_records, create_topic, is_in_sync, read_topic, until};
use super::support::TestCluster;

const MARKER: &str = ".kafka_cleanshutdown";

#[test]
#[ignore = "slow"]
fn acknowledged_records_survive_broker_and_cluster_restarts() {
    let mut served = TestCluster::start(3, 3, &[]);
    let bootstrap = served.layout.bootstrap();
    create_topic(&bootstrap, "orders");
    let load = Load::start("load", &bootstrap, "orders");
    load.wait_for(200);
    served.stop(Node::Broker(2));
    let marker = served.data.path().join("broker-2/data").join(MARKER);
    assert!(marker.exists(), "a clean shutdown writes the marker");
    load.wait_for(200);
    served.cluster.start(Node::Broker(2)).unwrap();
    served.wait_until_ready(&[Node::Broker(2)]);
    assert!(!marker.exists(), "a start removes the marker");
    load.wait_for(200);
    let acknowledged = load.finish();
    until("broker-2 catches up", || is_in_sync(&bootstrap, "orders"));
    // Followers learn the high watermark from their next fetch. A lone leader below min.insync.replicas cannot advance
    // it.
    std::thread::sleep(Duration::from_secs(2));
    // Leave only broker-2 to read from.
    served.stop(Node::Broker(1));
    served.stop(Node::Broker(3));
    check_records(&acknowledged, &read_topic(&bootstrap, "orders"));
    served.assert_alive();
    let mut served = served.restart();
    check_records(&acknowledged, &read_topic(&bootstrap, "orders"));
    served.shut_down();
    let incarnation = fs::read_to_string(served.data.path().join("broker-2/incarnation")).unwrap();
    assert_eq!(incarnation.trim(), "3", "started three times");
}

#[test]
#[ignore = "slow"]
fn killing_a_broker_loses_no_records_and_the_others_keep_serving() {
    let mut served = TestCluster::start(3, 1, &[]);
    let bootstrap = served.layout.bootstrap();
    create_topic(&bootstrap, "orders");
    let load = Load::start("load", &bootstrap, "orders");
    load.wait_for(100);
    served.cluster.kill(Node::Broker(1));
    served.cluster.wait(Node::Broker(1), super::load::DEADLINE, &mut || ()).unwrap();
    load.wait_for(300);
    served.cluster.start(Node::Broker(1)).unwrap();
    until("broker-1 catches up", || is_in_sync(&bootstrap, "orders"));
    let acknowledged = load.finish();
    check_records(&acknowledged, &read_topic(&bootstrap, "orders"));
    served.assert_alive();
    served.shut_down();
}

#[test]
fn frames_between_nodes_of_one_process_have_a_peer_name_and_a_cause() {
    let mut served = TestCluster::start(2, 1, &[]);
    served.shut_down();
    let (one, two) = (Name::new("broker-1"), Name::new("broker-2"));
    let events = served.events();
    let exchanged_frames = events.iter().any(|event| match event.kind {
        EventKind::FrameDelivered(info) => [(one, two), (two, one)].contains(&(event.node, info.peer)),
        _ => false,
    });
    assert!(exchanged_frames, "the controller and the broker exchange frames");
    // Only frames from the probe, which is not a node, have no cause.
    let unexpected = events.iter().filter(|event| match event.kind {
        EventKind::FrameDelivered(info) => event.cause.0 == 0 && info.peer != Name::new("serve"),
        EventKind::ConnectionClosed { reason, .. } => reason == CloseReason::BadFrame,
        _ => false,
    });
    assert_eq!(unexpected.count(), 0);
    assert!(events.iter().enumerate().all(|(i, event)| event.id.0 == i as u64 + 1 && event.cause < event.id));
}

#[test]
#[ignore = "slow"]
fn a_listener_closes_excess_and_idle_connections() {
    use std::io::Read;
    use std::net::TcpStream;
    use std::time::Duration;

    let mut served = TestCluster::start(1, 1, &["max.connections=8", "connections.max.idle.ms=600"]);
    let socket = served.layout.client_socket(Node::Broker(1));
    let mut closed = 0;
    let streams: Vec<TcpStream> = (0..20).map(|_| TcpStream::connect(socket).unwrap()).collect();
    for mut stream in streams {
        stream.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
        // Some connections are closed for exceeding the limit, the others for being idle.
        closed += usize::from(matches!(stream.read(&mut [0]), Ok(0)));
    }
    assert_eq!(closed, 20);
    let accepted = served.events().iter().filter(|event| {
        let is_broker_1 = event.node.as_str() == "broker-1";
        is_broker_1 && matches!(event.kind, EventKind::ConnectionOpened { peer, .. } if peer.as_str() == "127.0.0.1")
    });
    assert!(accepted.count() < 20);
    served.wait_until_ready(&[Node::Broker(1)]);
    served.assert_alive();
    served.shut_down();
}
