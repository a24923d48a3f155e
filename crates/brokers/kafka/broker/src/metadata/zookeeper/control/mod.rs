//! Handles control requests between the controller and the brokers, and rejects stale ones.

mod alter_partition;
mod controlled_shutdown;
pub mod fence;
mod leader_and_isr;
mod stop_replica;
mod update_metadata;

use trace::{EventId, EventKind, Name};
use wire::kafka::{ErrorCode, Request};

use super::shared::ZooKeeper;
use crate::Flaw;
use crate::framing::api_name;
use crate::request::{Context, Reply};

/// Handles a control request. `None` for any other request.
pub async fn handle(zookeeper: &ZooKeeper, context: Context, request: Request) -> Option<Reply> {
    let response = match request {
        Request::LeaderAndIsr(request) => leader_and_isr::handle(zookeeper, context, &request).await.into(),
        Request::StopReplica(request) => stop_replica::handle(zookeeper, context, &request).await.into(),
        Request::UpdateMetadata(request) => update_metadata::handle(zookeeper, context, &request).await.into(),
        Request::AlterPartition(request) => {
            return Some(alter_partition::handle(zookeeper, context, request).await);
        }
        Request::ControlledShutdown(request) => {
            return Some(controlled_shutdown::handle(zookeeper, context, &request).await);
        }
        _ => return None,
    };
    Some((response, context.cause))
}

/// Waits until this incarnation is registered, then checks a control request's epochs. Returns the `ControlApplied`
/// event, which is the cause of all that the request does.
async fn admit(
    zookeeper: &ZooKeeper,
    context: Context,
    api_key: i16,
    controller_epoch: i32,
    broker_epoch: i64,
) -> Result<EventId, ErrorCode> {
    let (host, flaws) = (&zookeeper.local.host, zookeeper.local.flaws);
    let target_epoch = if flaws.is_on(Flaw::BouncedBrokerControlRequest) {
        -1
    } else {
        zookeeper.await_registration().await;
        broker_epoch
    };
    let (api, own_broker_epoch) = (api_name(api_key), zookeeper.broker_epoch.get());
    match zookeeper.fence.borrow_mut().admit(controller_epoch, target_epoch, own_broker_epoch, flaws) {
        Ok(()) => {
            let applied = EventKind::ControlApplied { api, controller_epoch, broker_epoch, own_broker_epoch };
            Ok(host.emit(context.cause, applied))
        }
        Err(error) => {
            let refused =
                EventKind::ControlRefused { api, controller_epoch, broker_epoch, error: Name::new(error.name()) };
            host.emit(context.cause, refused);
            Err(error)
        }
    }
}
