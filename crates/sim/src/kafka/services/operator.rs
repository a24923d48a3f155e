//! An operator: creates and deletes topics, and changes those that there are, as a fault asks.

use std::time::Duration;

use client::{Admin, ClientConfig, ClientError};
use host::{Host, Later};
use scenario::{Fault, FaultKind, Plan};
use trace::{EventId, Name, Partition};
use wire::kafka::ErrorCode;

use super::setup::{ATTEMPT, PAUSE, create, new_topic};
use super::{SharedLedger, settings};
use crate::run_state::Errand;

/// The node that does what the fault asks.
pub fn operator(fault: &Fault) -> Name {
    Name::new(&format!("operator-{}", fault.id))
}

/// Does what the fault at `place` asks.
pub async fn operate(host: Host, plan: &Plan, place: usize, ledger: SharedLedger) {
    let Some(errand) = ledger.errands.borrow().get(&place).cloned() else { return };
    let admin = Admin::new(host.clone(), ledger.addresses(plan), ClientConfig::default());
    let kind = &plan.faults[place].kind;
    let topic = plan.topics.iter().find(|it| Some(it.name.as_str()) == kind.operated_topic());
    match (kind, topic) {
        (FaultKind::CreateTopic { .. }, Some(topic)) => {
            create_until_described(&host, &admin, errand.asked.get(), topic, &errand).await;
            errand.answered.set(true);
            ledger.created.borrow_mut().insert(topic.name.clone());
        }
        (FaultKind::AddPartitions { topic, partitions }, _) => {
            let name = Name::new(topic);
            let request = || admin.create_partitions(errand.asked.get(), name, *partitions, ATTEMPT);
            until_done(&host, &errand, ErrorCode::InvalidPartitions, request).await;
        }
        (FaultKind::SetConfig { topic, config }, _) => {
            let (name, given) = (Name::new(topic), settings(config));
            let request = || admin.configure_topic(errand.asked.get(), name, &given, ATTEMPT);
            until_done(&host, &errand, ErrorCode::None, request).await;
        }
        (FaultKind::ElectPreferred { topic }, _) => {
            let name = Name::new(topic);
            let request = || admin.elect_preferred_leaders(errand.asked.get(), name, ATTEMPT);
            until_done(&host, &errand, ErrorCode::None, request).await;
        }
        (FaultKind::Reassign { topic, partition, replicas, throttle }, _) => {
            let partition = Partition::new(topic, *partition as i32);
            let replicas: Vec<i32> = replicas.iter().map(|id| *id as i32).collect();
            let limit = async |rate: Option<u64>| {
                let request = || admin.throttle(errand.asked.get(), partition, rate, ATTEMPT);
                until_done(&host, &errand, ErrorCode::None, request).await;
            };
            let rate = throttle.map(|throttle| throttle.0 / 8);
            if rate.is_some() {
                limit(rate).await;
            }
            let request = || admin.reassign(errand.asked.get(), partition, &replicas, ATTEMPT);
            until_done(&host, &errand, ErrorCode::None, request).await;
            let request = || admin.reassigned(errand.asked.get(), partition, ATTEMPT);
            until_done(&host, &errand, ErrorCode::None, request).await;
            if rate.is_some() {
                limit(None).await;
            }
        }
        (FaultKind::DeleteTopic { topic: name, recreate }, topic) => {
            let names = [Name::new(name)];
            let request = || admin.delete_topics(errand.asked.get(), &names, ATTEMPT);
            let cause = until_done(&host, &errand, ErrorCode::UnknownTopicOrPartition, request).await;
            // An attempt of which no answer came may still delete it: so it is looked after in any case.
            if let (Some(after), Some(topic)) = (recreate, topic) {
                host.sleep(Duration::from_nanos(after.nanos())).await;
                create_until_described(&host, &admin, cause, topic, &errand).await;
            }
        }
        _ => unreachable!("{} needs no operator", kind.name()),
    }
    errand.done.notify_one();
}

/// Creates a topic, again and again until a broker describes it.
async fn create_until_described(
    host: &Host,
    admin: &Admin,
    mut cause: EventId,
    topic: &scenario::Topic,
    errand: &Errand,
) {
    loop {
        let failed = |error| *errand.failure.borrow_mut() = Some(error);
        cause = create(host, admin, cause, &[new_topic(topic)], failed).await;
        // A topic whose replicas are still being deleted counts as existing, but no broker describes it.
        match admin.describe(cause, &[Name::new(&topic.name)], ATTEMPT).await {
            Ok(cluster) if !cluster.topics.is_empty() => break,
            _ => host.sleep(PAUSE).await,
        }
    }
}

/// Asks again and again until the cluster says that it is done, or it is too late. After another failure the refusal `done` means that an
/// attempt of which no answer came has done it.
async fn until_done<'a>(
    host: &Host,
    errand: &Errand,
    done: ErrorCode,
    request: impl Fn() -> Later<'a, Result<EventId, ClientError>>,
) -> EventId {
    let mut failed = false;
    loop {
        let error = match request().await {
            Ok(answer) => {
                errand.answered.set(true);
                return answer;
            }
            Err(error) => error,
        };
        let is_done = matches!(error, ClientError::Topic { error, .. } if error == done);
        if is_done && failed {
            errand.answered.set(true);
            return errand.asked.get();
        }
        failed |= !is_done;
        *errand.failure.borrow_mut() = Some(error.to_string());
        if errand.too_late.get() {
            return errand.asked.get();
        }
        host.sleep(PAUSE).await;
    }
}
