//! Dead letters whose target cannot take them, and messages that return to their queue.

use rabbitmq_client::{AMQPValue, FieldTable, request};

use crate::support::*;

fn to_queue(target: &str, arguments: FieldTable) -> FieldTable {
    with(arguments, [("x-dead-letter-exchange", text("")), ("x-dead-letter-routing-key", text(target))])
}

fn at_least_once() -> FieldTable {
    with(quorum(), [("x-dead-letter-strategy", text("at-least-once")), ("x-overflow", text("reject-publish"))])
}

/// Publishes the messages `1..=count` to the queue `q` through broker-2, and rejects them.
async fn reject(cluster: &Cluster, count: u32) {
    let mut channel = cluster.publisher(2).await;
    assert_confirmed(&mut channel, "q", 1..=count).await;
    for _ in 0..count {
        let delivery = get(&mut channel, "q", false).await.unwrap();
        channel.send(ROOT, request::nack(delivery.delivery_tag, false));
    }
    cluster.sleep(0.5).await;
}

/// The messages that have reached the queue `dead` by each of these seconds from now.
async fn arrivals<const N: usize>(cluster: &Cluster, seconds: [f64; N]) -> Vec<Vec<u32>> {
    let (start, mut arrivals) = (cluster.now(), Vec::new());
    for time in seconds {
        cluster.sleep(start + time - cluster.now()).await;
        arrivals.push(cluster.drain(2, "dead").await);
    }
    arrivals
}

#[test]
#[ignore = "slow"]
fn a_full_target_gets_the_other_dead_letters_after_360_seconds_and_only_at_least_once() {
    let without_reject_publish = with(at_least_once(), [("x-overflow", text("drop-head"))]);
    let sources =
        [(classic(), vec![]), (quorum(), vec![]), (without_reject_publish, vec![]), (at_least_once(), vec![3, 4])];
    for (arguments, late) in sources {
        Setup { nodes: 2, ..Setup::default() }.run(async move |cluster| {
            let limit = [("x-max-length", AMQPValue::LongInt(2)), ("x-overflow", text("reject-publish"))];
            cluster.declare(2, "dead", with(classic(), limit)).await;
            cluster.declare(2, "q", to_queue("dead", arguments)).await;
            reject(cluster, 4).await;
            assert_eq!(arrivals(cluster, [1.0, 359.0, 361.0]).await, [vec![1, 2], vec![], late]);
        });
    }
}

#[test]
#[ignore = "slow"]
fn a_target_that_was_down_gets_a_dead_letter_at_a_retry_and_only_at_least_once() {
    for is_clean in [true, false] {
        for (arguments, late) in [(quorum(), vec![]), (at_least_once(), vec![1])] {
            on_three_nodes(async move |cluster| {
                cluster.declare(1, "dead", classic()).await;
                cluster.declare(2, "q", to_queue("dead", arguments)).await;
                if is_clean {
                    cluster.stop(1).await
                } else {
                    cluster.kill(1)
                }
                cluster.sleep(3.0).await;
                reject(cluster, 1).await;
                cluster.sleep(20.0).await;
                cluster.restart(1);
                assert_eq!(arrivals(cluster, [150.0, 341.0]).await, [vec![], late]);
            });
        }
    }
}

#[test]
fn a_message_that_expires_into_its_own_queue_is_dropped() {
    for arguments in [classic(), quorum()] {
        on_one_node(async move |cluster| {
            cluster.declare(1, "q", with(to_queue("q", arguments), [("x-message-ttl", AMQPValue::LongInt(100))])).await;
            assert_confirmed(&mut cluster.publisher(1).await, "q", 1..=1).await;
            cluster.sleep(1.0).await;
            assert_eq!(cluster.events(|kind| kind.name() == "MessageEnqueued").len(), 1);
            assert_eq!(cluster.drain(1, "q").await, [0; 0]);
        });
    }
}

#[test]
fn a_consumer_that_goes_away_21_times_takes_its_prefetch_to_the_dead_letter_exchange() {
    on_one_node(async |cluster| {
        cluster.declare(1, "dead", classic()).await;
        cluster.declare(1, "q", to_queue("dead", quorum())).await;
        assert_confirmed(&mut cluster.publisher(1).await, "q", 1..=15).await;
        for _ in 0..21 {
            let mut consumer = cluster.consumer(1, "q", 10).await;
            assert_eq!(number(&next_delivery(&mut consumer).await), 1);
            consumer.connection().close(ROOT).await;
        }
        assert_eq!((cluster.drain(1, "q").await, cluster.drain(1, "dead").await), (numbers(11..=15), numbers(1..=10)));
    });
}
