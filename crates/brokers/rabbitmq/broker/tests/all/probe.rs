//! Makes calls at the same time, each over a new connection, and compares their results and times with those of a real cluster.

use std::ops::RangeInclusive;
use std::task::Poll;

use host::BoxFuture;
use rabbitmq_client::{Event, Method};

use crate::support::*;

/// Differences below this many seconds were noise on the real cluster.
const NOISE: f64 = 1.0;
pub const AT_ONCE: RangeInclusive<f64> = 0.0..=0.0;

pub enum Call {
    /// Only opens the connection and a channel.
    Connect,
    Send(Method),
    /// Publishes a message with confirms.
    Publish {
        queue: &'static str,
        mandatory: bool,
    },
}

/// A call, and the real cluster's response.
pub struct Probe {
    node: i32,
    call: Call,
    seconds: RangeInclusive<f64>,
    /// `ok`, `nack`, or `channel` or `connection` with the code and the text of the error that closed it.
    result: String,
}

pub fn probe(node: i32, call: Call, seconds: RangeInclusive<f64>, result: &str) -> Probe {
    Probe { node, call, seconds, result: result.into() }
}

impl Probe {
    async fn assert(self, cluster: &Cluster) {
        let (start, Probe { node, call, seconds, result }) = (cluster.now(), self);
        let mut channel = cluster.publisher(node).await;
        let (subject, response) = match call {
            Call::Connect => ("connect".into(), Ok("ok")),
            Call::Send(method) => (format!("{method:?}"), channel.call(ROOT, method).await.map(|_| "ok")),
            Call::Publish { queue, mandatory } => {
                channel.publish(ROOT, "", queue, mandatory, &message(1));
                let response = channel.next().await.map(|(event, _)| match event {
                    Event::Confirm { is_ack: true, .. } => "ok",
                    Event::Confirm { is_ack: false, .. } => "nack",
                    other => panic!("expected a confirm, got {other:?}"),
                });
                (format!("publish to {queue}"), response)
            }
        };
        let response = response.map(String::from).unwrap_or_else(|error| {
            let scope = if error.is_channel_error() { "channel" } else { "connection" };
            format!("{scope} {}", error.reply().unwrap_or_else(|| panic!("{subject}: {error}")))
        });
        let took = cluster.now() - start;
        assert_eq!(response, result, "{subject} on broker-{node}, after {took} s");
        let accepted = seconds.start() - NOISE..=seconds.end() + NOISE;
        assert!(accepted.contains(&took), "{subject} on broker-{node} took {took} s, not {seconds:?}");
    }
}

/// Starts all probes after `delay` seconds, and asserts their results.
pub async fn assert_probes(cluster: &Cluster, delay: f64, probes: Vec<Probe>) {
    cluster.sleep(delay).await;
    let mut running: Vec<BoxFuture<'_, ()>> = probes.into_iter().map(|it| Box::pin(it.assert(cluster)) as _).collect();
    let all = std::future::poll_fn(|context| {
        running.retain_mut(|probe| probe.as_mut().poll(context).is_pending());
        if running.is_empty() { Poll::Ready(()) } else { Poll::Pending }
    });
    cluster.assert_takes(0.0..=200.0, all).await;
}
