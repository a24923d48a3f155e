//! Lets an application observe a client's connections, as librdkafka's error events and statistics do.

use host::Address;
use trace::Partition;

use super::{ClientEvent, Network};

/// A view of one client's connections and metadata.
#[derive(Clone)]
pub struct Monitor(pub(super) Network);

/// The state of the connection to a broker.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct BrokerStatus {
    /// The broker id.
    pub id: i32,
    /// The broker's advertised address.
    pub address: Address,
    /// Whether requests can be sent.
    pub is_connected: bool,
    /// Whether the last connection, or attempt to connect, failed.
    pub has_failed: bool,
    /// The number of requests that have not completed.
    pub in_flight: usize,
}

impl Monitor {
    /// Removes the oldest error or log line. There are none unless the client imitates librdkafka.
    pub fn pop_event(&self) -> Option<ClientEvent> {
        self.0.0.signal.0.events.pop()
    }

    /// Waits until [`Monitor::pop_event`] would return an event. Safe to cancel.
    pub async fn event_ready(&self) {
        self.0.0.signal.0.events.ready().await;
    }

    /// The brokers in the client's metadata.
    pub fn brokers(&self) -> Vec<BrokerStatus> {
        let (network, metadata) = (&self.0, self.0.0.metadata.borrow());
        let status = |id| {
            Some(BrokerStatus {
                id,
                address: metadata.address(id)?,
                is_connected: network.is_ready(id),
                has_failed: network.failures(id) > 0,
                in_flight: network.in_flight(id),
            })
        };
        metadata.brokers().filter_map(status).collect()
    }

    /// The partitions in the client's metadata, each with its leader's broker id.
    pub fn leaders(&self) -> Vec<(Partition, Option<i32>)> {
        let metadata = self.0.0.metadata.borrow();
        let partitions = metadata.topics().flat_map(|topic| {
            (0..metadata.partition_count(topic).unwrap_or(0)).map(move |index| Partition { topic, index })
        });
        partitions.map(|partition| (partition, metadata.current_leader(partition).leader)).collect()
    }
}
