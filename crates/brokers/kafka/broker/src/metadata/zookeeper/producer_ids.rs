//! Allocates producer ids from ZooKeeper in blocks of 1,000.

use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use trace::EventId;
use wire::kafka::ErrorCode;
use zookeeper::{CreateMode, ZkError};

use super::shared::ZooKeeper;
use super::znodes::{self, Content, ProducerIdBlock};

const BLOCK_SIZE: i64 = 1_000;

/// Allocates the next block. A block whose write has an unknown outcome is skipped: ids must be unique, but may have
/// gaps.
pub(super) async fn allocate_block(zookeeper: &ZooKeeper, cause: &mut EventId) -> Result<Range<i64>, ErrorCode> {
    const MAX_ATTEMPTS: usize = 50;
    const RETRY_BACKOFF: Duration = Duration::from_millis(100);
    for _ in 0..MAX_ATTEMPTS {
        match try_allocate_block(zookeeper, cause).await {
            Ok(Some(block)) => return Ok(block),
            Ok(None) => {}
            Err(_) => zookeeper.local.host.sleep(RETRY_BACKOFF).await,
        }
    }
    Err(ErrorCode::CoordinatorLoadInProgress)
}

/// Makes one attempt. `None` if another broker took the block first.
async fn try_allocate_block(zookeeper: &ZooKeeper, cause: &mut EventId) -> Result<Option<Range<i64>>, ZkError> {
    let client = &zookeeper.client;
    let (start, version) = match client.get_data(*cause, znodes::PRODUCER_IDS, false).await {
        Ok(reply) => {
            let (data, stat) = reply.value;
            *cause = reply.cause;
            let last = ProducerIdBlock::decode(&data).and_then(|block| block.block_end.parse::<i64>().ok());
            (last.map_or(0, |last| last + 1), Some(stat.version))
        }
        Err(ZkError::NoNode) => (0, None),
        Err(error) => return Err(error),
    };
    let Some(end) = start.checked_add(BLOCK_SIZE) else { return Ok(None) };
    let block = ProducerIdBlock {
        version: 1,
        broker: zookeeper.local.id,
        block_start: start.to_string(),
        block_end: (end - 1).to_string(),
    };
    let data: Bytes = block.encode();
    let written = match version {
        Some(version) => client.set_data(*cause, znodes::PRODUCER_IDS, data, version).await.map(|it| it.cause),
        None => client.create(*cause, znodes::PRODUCER_IDS, data, CreateMode::Persistent).await.map(|it| it.cause),
    };
    match written {
        Ok(reply) => {
            *cause = reply;
            Ok(Some(start..end))
        }
        Err(ZkError::BadVersion | ZkError::NodeExists) => Ok(None),
        Err(error) => Err(error),
    }
}
