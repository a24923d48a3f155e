//! Handles brokers' requests to the active controller.

use host::Address;
use wire::kafka::messages::alter_partition_request::BrokerState;
use wire::kafka::messages::alter_partition_response::{PartitionData, TopicData};
use wire::kafka::messages::{
    AllocateProducerIdsRequest, AllocateProducerIdsResponse, AlterPartitionRequest, AlterPartitionResponse,
    AssignReplicasToDirsRequest, AssignReplicasToDirsResponse, BrokerHeartbeatRequest, BrokerHeartbeatResponse,
    BrokerRegistrationRequest, BrokerRegistrationResponse,
};
use wire::kafka::{BrokerId, ErrorCode, ProducerId, Request};

use super::active::QuorumController;
use super::state::ControllerState;
use super::state::brokers::{Heartbeat, RegistrationRequest};
use crate::Flaw;
use crate::metadata::election::RequestedIsr;
use crate::metadata::quorum::directory_assignments;
use crate::metadata::quorum::image::PartitionRegistration;
use crate::partitions::alter_partition::requested_isr;
use crate::request::{Context, Reply};

/// Handles a broker's request. `None` for any other request.
pub async fn handle(controller: &QuorumController, context: Context, request: &Request) -> Option<Reply> {
    Some(match request {
        Request::BrokerRegistration(request) => handle_registration(controller, context, request).await,
        Request::BrokerHeartbeat(request) => handle_heartbeat(controller, context, request).await,
        Request::AlterPartition(request) => handle_alter_partition(controller, context, request).await,
        Request::AllocateProducerIds(request) => handle_allocate_producer_ids(controller, context, request).await,
        Request::AssignReplicasToDirs(request) => handle_assign_replicas_to_dirs(controller, context, request).await,
        _ => return None,
    })
}

async fn handle_registration(
    controller: &QuorumController,
    context: Context,
    request: &BrokerRegistrationRequest,
) -> Reply {
    let listener = request.listeners.first();
    let incoming = RegistrationRequest {
        broker: request.broker_id.0,
        incarnation: request.incarnation_id,
        address: listener.map_or(Address::new("", 0), |it| Address::new(it.host.as_str(), it.port)),
        rack: request.rack.as_ref().map(ToString::to_string),
        previous_epoch: request.previous_broker_epoch,
    };
    let now = controller.metadata_log.host.now();
    let registered = controller.execute(context.cause, |it, next| it.register(&incoming, next, now)).await;
    match registered {
        Ok((epoch, event)) => (BrokerRegistrationResponse::default().with_broker_epoch(epoch).into(), event),
        Err(error) => (BrokerRegistrationResponse::default().with_error_code(error.code()).into(), context.cause),
    }
}

async fn handle_heartbeat(controller: &QuorumController, context: Context, request: &BrokerHeartbeatRequest) -> Reply {
    let heartbeat = Heartbeat {
        broker: request.broker_id.0,
        epoch: request.broker_epoch,
        applied: request.current_metadata_offset,
        wants_fence: request.want_fence,
        wants_shutdown: request.want_shut_down,
    };
    let now = controller.metadata_log.host.now();
    let result =
        controller.execute(context.cause, |it, next| it.handle_heartbeat(&heartbeat, now, context.cause, next)).await;
    match result {
        Ok((reply, event)) => {
            let response = BrokerHeartbeatResponse::default()
                .with_is_caught_up(reply.caught_up)
                .with_is_fenced(reply.fenced)
                .with_should_shut_down(reply.should_shut_down);
            (response.into(), event)
        }
        Err(error) => (BrokerHeartbeatResponse::default().with_error_code(error.code()).into(), context.cause),
    }
}

async fn handle_alter_partition(
    controller: &QuorumController,
    context: Context,
    request: &AlterPartitionRequest,
) -> Reply {
    let refused =
        |error: ErrorCode| (AlterPartitionResponse::default().with_error_code(error.code()).into(), context.cause);
    let ignores_broker_epochs = controller.flaws.is_on(Flaw::StaleBrokerEpochIsr);
    let altered = controller.execute(context.cause, |it, _| {
        if !it.is_registered(request.broker_id.0, request.broker_epoch) {
            return Err(ErrorCode::StaleBrokerEpoch);
        }
        let (mut records, mut topics) = (Vec::new(), Vec::new());
        for topic in &request.topics {
            let mut partitions = Vec::new();
            for requested in &topic.partitions {
                let change = RequestedIsr {
                    topic: topic.topic_id,
                    index: requested.partition_index,
                    leader_epoch: requested.leader_epoch,
                    isr: requested_isr(requested),
                    partition_epoch: requested.partition_epoch,
                };
                let epochs_are_current = ignores_broker_epochs
                    || requested.new_isr_with_epochs.iter().all(|member| has_current_epoch(it, member));
                let (changes, stored) = match epochs_are_current {
                    true => it.alter_isr(request.broker_id.0, &change),
                    false => (Vec::new(), Err(ErrorCode::IneligibleReplica)),
                };
                records.extend(changes);
                partitions.push(partition_response(requested.partition_index, stored));
            }
            topics.push(TopicData::default().with_topic_id(topic.topic_id).with_partitions(partitions));
        }
        Ok((records, topics))
    });
    match altered.await {
        Ok((topics, event)) => (AlterPartitionResponse::default().with_topics(topics).into(), event),
        Err(error) => refused(error),
    }
}

/// Whether a proposed ISR member's broker epoch is current, or unknown to the leader (KIP-903).
fn has_current_epoch(state: &ControllerState, member: &BrokerState) -> bool {
    member.broker_epoch < 0 || state.is_registered(member.broker_id.0, member.broker_epoch)
}

fn partition_response(index: i32, stored: Result<PartitionRegistration, ErrorCode>) -> PartitionData {
    let data = PartitionData::default().with_partition_index(index);
    match stored {
        Err(error) => data.with_error_code(error.code()),
        Ok(stored) => data
            .with_leader_id(BrokerId(stored.leader))
            .with_leader_epoch(stored.leader_epoch)
            .with_isr(stored.isr.into_iter().map(BrokerId).collect())
            .with_partition_epoch(stored.partition_epoch),
    }
}

async fn handle_assign_replicas_to_dirs(
    controller: &QuorumController,
    context: Context,
    request: &AssignReplicasToDirsRequest,
) -> Reply {
    let (broker, epoch, assignments) =
        (request.broker_id.0, request.broker_epoch, directory_assignments::parse_request(request));
    let result = controller.execute(context.cause, |it, _| match it.is_registered(broker, epoch) {
        true => Ok((it.assign_directories(broker, &assignments), ())),
        false => Err(ErrorCode::StaleBrokerEpoch),
    });
    match result.await {
        Ok(((), event)) => (AssignReplicasToDirsResponse::default().into(), event),
        Err(error) => (AssignReplicasToDirsResponse::default().with_error_code(error.code()).into(), context.cause),
    }
}

async fn handle_allocate_producer_ids(
    controller: &QuorumController,
    context: Context,
    request: &AllocateProducerIdsRequest,
) -> Reply {
    let (broker, epoch) = (request.broker_id.0, request.broker_epoch);
    let result = controller.execute(context.cause, |it, _| match it.is_registered(broker, epoch) {
        true => Ok(it.allocate_producer_ids(broker, epoch)),
        false => Err(ErrorCode::StaleBrokerEpoch),
    });
    match result.await {
        Ok((first, event)) => {
            let response = AllocateProducerIdsResponse::default()
                .with_producer_id_start(ProducerId(first))
                .with_producer_id_len(1_000);
            (response.into(), event)
        }
        Err(error) => (AllocateProducerIdsResponse::default().with_error_code(error.code()).into(), context.cause),
    }
}
