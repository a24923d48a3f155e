//! The classic queues of a node that is stopped or killed, as clients of another node see them. The times are those of RabbitMQ 4.2.5.

use rabbitmq_client::{Channel, FieldTable, Properties, request};

use crate::probe::Call::{Publish, Send};
use crate::probe::*;
use crate::support::*;

/// The name and the flags of each queue.
const QUEUES: [(&str, &str); 4] =
    [("durable", "durable"), ("transient", ""), ("auto-delete", "durable auto-delete"), ("exclusive", "exclusive")];

/// Declares the queues on broker-1, each with the persistent message 1 and the transient message 2. Returns the owner's channel.
async fn fill_queues(cluster: &Cluster) -> Channel {
    let mut channel = cluster.publisher(1).await;
    for (queue, flags) in QUEUES {
        call(&mut channel, declare(queue, flags, classic())).await;
        assert_confirmed(&mut channel, queue, 1..=1).await;
        channel.publish(ROOT, "", queue, true, &message_with(2, Properties::default()));
        next(&mut channel).await;
    }
    channel
}

fn nacked_publishes() -> Vec<Probe> {
    let nacked = |(queue, _)| [true, false].map(|mandatory| probe(2, Publish { queue, mandatory }, AT_ONCE, "nack"));
    QUEUES.into_iter().flat_map(nacked).collect()
}

/// A passive declaration of each of `queues`, and a declaration of the durable queue and a subscription to it.
fn refused_calls(queues: &[(&str, &str)], seconds: f64, text: &str) -> Vec<Probe> {
    let on_durable =
        [declare("durable", "durable", classic()), request::consume("durable", false, FieldTable::default())];
    let passive = queues.iter().map(|(queue, _)| (*queue, request::inspect_queue(queue)));
    let refused = |(queue, method)| {
        probe(2, Send(method), seconds..=seconds, &format!("channel 404 NOT_FOUND - {}", text.replace("Q", queue)))
    };
    passive.chain(on_durable.map(|method| ("durable", method))).map(refused).collect()
}

fn missing(queue: &str, seconds: f64) -> Probe {
    let error = format!("channel 404 NOT_FOUND - no queue '{queue}' in vhost '/'");
    probe(2, Send(request::inspect_queue(queue)), seconds..=seconds, &error)
}

async fn restart_after(cluster: &Cluster, seconds: f64) {
    cluster.sleep(seconds).await;
    cluster.restart(1);
    cluster.connect(1).await;
}

async fn assert_only_persistent_messages_are_back(cluster: &Cluster) {
    assert_probes(cluster, 0.0, vec![missing("transient", 0.0), missing("exclusive", 0.0)]).await;
    for queue in ["durable", "auto-delete"] {
        assert_eq!(cluster.drain(2, queue).await, [1], "{queue}");
    }
}

#[test]
fn the_queues_of_a_stopped_node_nack_and_refuse_at_once_but_an_exclusive_one_waits() {
    on_three_nodes(async |cluster| {
        let _owner = fill_queues(cluster).await;
        cluster.stop(1).await;
        let mut probes = nacked_publishes();
        probes.extend(refused_calls(&QUEUES[..3], 0.0, "queue 'Q' in vhost '/' process is stopped by supervisor"));
        probes.push(missing("exclusive", 11.0));
        tokio::join!(biased; assert_probes(cluster, 3.0, probes), restart_after(cluster, 14.0));
        assert_only_persistent_messages_are_back(cluster).await;
    });
}

#[test]
fn the_queues_of_a_killed_node_nack_at_once_and_refuse_after_67_seconds() {
    on_three_nodes(async |cluster| {
        let _owner = fill_queues(cluster).await;
        cluster.kill(1);
        let mut probes = nacked_publishes();
        let text = "failed to perform operation on queue 'Q' in vhost '/' due to timeout";
        probes.extend(refused_calls(&QUEUES, 66.9, text));
        assert_probes(cluster, 3.0, probes).await;
        let waiting = vec![probe(2, Send(declare("durable", "durable", classic())), 20.0..=20.0, "ok")];
        tokio::join!(biased; assert_probes(cluster, 0.0, waiting), restart_after(cluster, 20.0));
        assert_only_persistent_messages_are_back(cluster).await;
    });
}
