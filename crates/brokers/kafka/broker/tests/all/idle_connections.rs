//! Tests `connections.max.idle.ms`.

use std::time::Duration;

use host::Connection;
use wire::kafka::messages::MetadataRequest;
use wire::kafka::{Request, RequestHeader, encode_request};

use crate::support::*;

const TEN_SECONDS: &[(&str, &str)] = &[("connections.max.idle.ms", "10000")];

async fn connect(cluster: &Cluster) -> Connection {
    cluster.client.connect(address(1), broker::kafka_framing(), ROOT).await.unwrap()
}

async fn send(connection: &Connection, request: impl Into<Request>) {
    let request = request.into();
    let header = RequestHeader::new(request.api(), 11, 1, None);
    connection.sender.send_slices(ROOT, encode_request(&header, &request).unwrap()).await.unwrap();
}

/// The whole seconds until the broker closes the connection; `None` if it is open after an hour.
async fn seconds_until_closed(cluster: &Cluster, connection: &mut Connection) -> Option<u64> {
    let began = cluster.client.now();
    let next = cluster.client.timeout(Duration::from_secs(3_600), connection.receiver.next()).await.ok()?;
    assert!(next.is_err(), "the broker sent a frame");
    Some((cluster.client.now() - began).as_secs_f64().round() as u64)
}

#[test]
fn a_connection_is_closed_when_the_limit_has_passed_since_its_last_request() {
    let cases: [(&[(&str, &str)], _); 3] =
        [(&[], Some(600)), (TEN_SECONDS, Some(10)), (&[("connections.max.idle.ms", "-1")], None)];
    for (settings, expected) in cases {
        simulate(40, async move |world| {
            let cluster = Cluster::start(world, 1, settings).await;
            let mut connection = connect(&cluster).await;
            for _ in 0..3 {
                cluster.world.sleep(7 * SECOND).await;
                send(&connection, MetadataRequest::default()).await;
                connection.receiver.next().await.unwrap();
            }
            assert_eq!(seconds_until_closed(&cluster, &mut connection).await, expected);
        });
    }
}

#[test]
fn a_connection_whose_fetch_waits_beyond_the_limit_is_closed() {
    simulate(41, async |world| {
        let mut cluster = Cluster::start(world, 1, TEN_SECONDS).await;
        cluster.create_topic_on(&[1]).await;
        cluster.await_partition(1, Some(1), &[1]).await;
        let mut connection = connect(&cluster).await;
        send(&connection, fetch_request(0, 30_000)).await;
        assert_eq!(seconds_until_closed(&cluster, &mut connection).await, Some(10));
    });
}
