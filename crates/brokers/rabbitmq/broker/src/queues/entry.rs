//! The entries of a quorum queue's Raft log.

use bytes::Bytes;
use rabbitmq_queue::{ChannelId, Command};
use rabbitmq_raft::codec::{DecodeError, Reader, Writer};

use crate::context::{Incarnation, NodeId};

pub struct QueueEntry {
    /// The leader's wall clock, in milliseconds since the Unix epoch.
    pub time: u64,
    pub change: Change,
}

pub enum Change {
    /// A command, and the channel that waits for its receipt.
    Command { receipt: Option<(ChannelId, u64)>, command: Command },
    /// The leader is connected to this incarnation of a node. The channels of earlier incarnations are gone.
    NodeUp { node: NodeId, incarnation: Incarnation },
}

impl From<Command> for Change {
    fn from(command: Command) -> Change {
        Change::Command { receipt: None, command }
    }
}

impl QueueEntry {
    pub fn encode(&self) -> Bytes {
        let mut writer = Writer::new();
        writer.u64(self.time);
        match &self.change {
            Change::Command { receipt, command } => writer
                .u8(0)
                .option(*receipt, |writer, (channel, receipt)| {
                    writer.u32(channel.node.cast_unsigned()).u64(channel.id).u64(receipt)
                })
                .bytes(&command.encode()),
            Change::NodeUp { node, incarnation } => writer.u8(1).u32(node.cast_unsigned()).u32((*incarnation).into()),
        }
        .finish()
    }

    pub fn decode(bytes: Bytes) -> Result<QueueEntry, DecodeError> {
        let reader = &mut Reader::new(bytes);
        let time = reader.u64()?;
        let change = match reader.u8()? {
            0 => Change::Command {
                receipt: reader.option(|reader| {
                    Ok((ChannelId { node: reader.u32()?.cast_signed(), id: reader.u64()? }, reader.u64()?))
                })?,
                command: Command::decode(reader.bytes()?).map_err(|error| DecodeError::Invalid(error.0))?,
            },
            1 => Change::NodeUp { node: reader.u32()?.cast_signed(), incarnation: reader.u32()? as Incarnation },
            _ => return Err(DecodeError::Invalid("type of a queue's entry")),
        };
        reader.finish().map(|()| QueueEntry { time, change })
    }
}
