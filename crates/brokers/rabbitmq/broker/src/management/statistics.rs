//! Collects the counts of queues and connections from all nodes. Unlike Queue.Declare, this does not count as a use of a
//! queue, and includes exclusive ones.

use std::time::Duration;

use rabbitmq_management::{QueueCounts, Statistics};
use rabbitmq_raft::codec::{DecodeError, Reader, Writer};

use crate::cluster::PeerMessage;
use crate::context::NodeId;
use crate::handle::Handle;
use crate::node::Node;

/// The time after which the queues of a node that has not responded are reported as down.
const TIMEOUT: Duration = Duration::from_secs(2);

/// The open collections by their ids, each with the number of missing responses and the sum of the others.
pub type PendingStatistics = sorted::Map<u64, (usize, Statistics)>;

impl Handle {
    pub(super) async fn collect_statistics(&self) -> Statistics {
        let id = self.with(|node| {
            let (id, mut nodes) = (node.ctx.next_id(), node.ctx.nodes());
            nodes.retain(|it| node.ctx.is_connected(*it));
            node.statistics.insert(id, (nodes.len(), Statistics::default()));
            nodes.into_iter().for_each(|it| node.ctx.send(it, PeerMessage::StatisticsRequest { id }));
            id
        });
        let _ = self.host.timeout(TIMEOUT, self.wait_until(|node| node.statistics[&id].0 == 0)).await;
        self.with(|node| node.statistics.remove(&id)).expect("only this task removes the collection").1
    }
}

impl Node {
    pub fn on_statistics_request(&mut self, from: NodeId, id: u64) {
        let (leader, (connections, channels)) = (self.ctx.id.cast_unsigned(), self.connections.count_clients());
        let queues = self.classic.counts().chain(self.quorum.counts()).map(|(queue, counts)| {
            let rabbitmq_queue::Counts { ready, unacked, dead_letters, consumers } = counts;
            (queue, QueueCounts { leader, ready, unacknowledged: unacked, dead_letters, consumers })
        });
        let connections = (connections + self.v10.count()) as u32;
        let statistics = Statistics { connections, channels: channels as u32, queues: queues.collect() };
        self.ctx.send(from, PeerMessage::Statistics { id, statistics });
    }

    pub fn on_statistics(&mut self, id: u64, statistics: Statistics) {
        let Some((missing, sum)) = self.statistics.get_mut(&id) else { return };
        *missing = missing.saturating_sub(1);
        sum.connections = sum.connections.saturating_add(statistics.connections);
        sum.channels = sum.channels.saturating_add(statistics.channels);
        sum.queues.extend(statistics.queues);
        self.ctx.notify_changed();
    }
}

pub fn encode_statistics<'w>(writer: &'w mut Writer, statistics: &Statistics) -> &'w mut Writer {
    writer.u32(statistics.connections).u32(statistics.channels).list(statistics.queues.iter(), |writer, (id, it)| {
        writer.u64(*id).u32(it.leader).u32(it.ready).u32(it.unacknowledged).u32(it.dead_letters).u32(it.consumers)
    })
}

pub fn decode_statistics(reader: &mut Reader) -> Result<Statistics, DecodeError> {
    let (connections, channels) = (reader.u32()?, reader.u32()?);
    let queues = reader.list(|reader| {
        let (id, leader, ready, unacknowledged) = (reader.u64()?, reader.u32()?, reader.u32()?, reader.u32()?);
        Ok((id, QueueCounts { leader, ready, unacknowledged, dead_letters: reader.u32()?, consumers: reader.u32()? }))
    })?;
    Ok(Statistics { connections, channels, queues: queues.into_iter().collect() })
}
