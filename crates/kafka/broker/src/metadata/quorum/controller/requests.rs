//! What brokers ask of the active controller.

use host::Address;
use wire::kafka::messages::alter_partition_request::BrokerState;
use wire::kafka::messages::alter_partition_response::{PartitionData, TopicData};
use wire::kafka::messages::{
    AllocateProducerIdsRequest, AllocateProducerIdsResponse, AlterPartitionRequest, AlterPartitionResponse,
    AssignReplicasToDirsRequest, AssignReplicasToDirsResponse, BrokerHeartbeatRequest, BrokerHeartbeatResponse,
    BrokerRegistrationRequest, BrokerRegistrationResponse,
};
use wire::kafka::{BrokerId, ErrorCode, ProducerId, Request};

use super::active::Controller;
use super::decisions::Decisions;
use super::decisions::brokers::{Applicant, Heartbeat};
use crate::Flaw;
use crate::metadata::election::WantedIsr;
use crate::metadata::quorum::image::Stored;
use crate::metadata::quorum::whereabouts;
use crate::partitions::alter_partition::requested_isr;
use crate::request::{Context, Reply};

/// Handles a broker's request; none for any other.
pub async fn handle(controller: &Controller, context: Context, request: &Request) -> Option<Reply> {
    Some(match request {
        Request::BrokerRegistration(request) => register(controller, context, request).await,
        Request::BrokerHeartbeat(request) => heartbeat(controller, context, request).await,
        Request::AlterPartition(request) => alter_partition(controller, context, request).await,
        Request::AllocateProducerIds(request) => allocate_producer_ids(controller, context, request).await,
        Request::AssignReplicasToDirs(request) => assign_to_directories(controller, context, request).await,
        _ => return None,
    })
}

async fn register(controller: &Controller, context: Context, request: &BrokerRegistrationRequest) -> Reply {
    let listener = request.listeners.first();
    let applicant = Applicant {
        broker: request.broker_id.0,
        incarnation: request.incarnation_id,
        address: listener.map_or(Address::new("", 0), |it| Address::new(it.host.as_str(), it.port)),
        rack: request.rack.as_ref().map(ToString::to_string),
        previous_epoch: request.previous_broker_epoch,
    };
    let now = controller.journal.host.now();
    let registered = controller.carry_out(context.cause, |it, next| it.register(&applicant, next, now)).await;
    match registered {
        Ok((epoch, event)) => (BrokerRegistrationResponse::default().with_broker_epoch(epoch).into(), event),
        Err(error) => (BrokerRegistrationResponse::default().with_error_code(error.code()).into(), context.cause),
    }
}

async fn heartbeat(controller: &Controller, context: Context, request: &BrokerHeartbeatRequest) -> Reply {
    let beat = Heartbeat {
        broker: request.broker_id.0,
        epoch: request.broker_epoch,
        applied: request.current_metadata_offset,
        wants_fence: request.want_fence,
        wants_stop: request.want_shut_down,
    };
    let now = controller.journal.host.now();
    let taken = controller.carry_out(context.cause, |it, next| it.heartbeat(&beat, now, context.cause, next)).await;
    match taken {
        Ok((standing, event)) => {
            let response = BrokerHeartbeatResponse::default()
                .with_is_caught_up(standing.caught_up)
                .with_is_fenced(standing.fenced)
                .with_should_shut_down(standing.may_stop);
            (response.into(), event)
        }
        Err(error) => (BrokerHeartbeatResponse::default().with_error_code(error.code()).into(), context.cause),
    }
}

async fn alter_partition(controller: &Controller, context: Context, request: &AlterPartitionRequest) -> Reply {
    let refused =
        |error: ErrorCode| (AlterPartitionResponse::default().with_error_code(error.code()).into(), context.cause);
    let any_epoch = controller.flaws.has(Flaw::StaleBrokerEpochIsr);
    let altered = controller.carry_out(context.cause, |it, _| {
        if !it.knows(request.broker_id.0, request.broker_epoch) {
            return Err(ErrorCode::StaleBrokerEpoch);
        }
        let (mut records, mut topics) = (Vec::new(), Vec::new());
        for topic in &request.topics {
            let mut partitions = Vec::new();
            for asked in &topic.partitions {
                let wanted = WantedIsr {
                    topic: topic.topic_id,
                    index: asked.partition_index,
                    leader_epoch: asked.leader_epoch,
                    isr: requested_isr(asked),
                    partition_epoch: asked.partition_epoch,
                };
                let current = any_epoch || asked.new_isr_with_epochs.iter().all(|member| is_current(it, member));
                let (changes, stored) = match current {
                    true => it.alter_isr(request.broker_id.0, &wanted),
                    false => (Vec::new(), Err(ErrorCode::IneligibleReplica)),
                };
                records.extend(changes);
                partitions.push(respond(asked.partition_index, stored));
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

/// Whether the broker that caught up is the one that is registered now, as far as the leader knows (KIP-903).
fn is_current(decisions: &Decisions, member: &BrokerState) -> bool {
    member.broker_epoch < 0 || decisions.knows(member.broker_id.0, member.broker_epoch)
}

fn respond(index: i32, stored: Result<Stored, ErrorCode>) -> PartitionData {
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

async fn assign_to_directories(
    controller: &Controller,
    context: Context,
    request: &AssignReplicasToDirsRequest,
) -> Reply {
    let (broker, epoch, named) = (request.broker_id.0, request.broker_epoch, whereabouts::named(request));
    let taken = controller.carry_out(context.cause, |it, _| match it.knows(broker, epoch) {
        true => Ok((it.locate(broker, &named), ())),
        false => Err(ErrorCode::StaleBrokerEpoch),
    });
    match taken.await {
        Ok(((), event)) => (AssignReplicasToDirsResponse::default().into(), event),
        Err(error) => (AssignReplicasToDirsResponse::default().with_error_code(error.code()).into(), context.cause),
    }
}

async fn allocate_producer_ids(
    controller: &Controller,
    context: Context,
    request: &AllocateProducerIdsRequest,
) -> Reply {
    let (broker, epoch) = (request.broker_id.0, request.broker_epoch);
    let taken = controller.carry_out(context.cause, |it, _| match it.knows(broker, epoch) {
        true => Ok(it.take_producer_ids(broker, epoch)),
        false => Err(ErrorCode::StaleBrokerEpoch),
    });
    match taken.await {
        Ok((first, event)) => {
            let response = AllocateProducerIdsResponse::default()
                .with_producer_id_start(ProducerId(first))
                .with_producer_id_len(1_000);
            (response.into(), event)
        }
        Err(error) => (AllocateProducerIdsResponse::default().with_error_code(error.code()).into(), context.cause),
    }
}
