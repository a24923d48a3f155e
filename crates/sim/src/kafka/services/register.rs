//! Adds a node for each service, operator, and for the setup and the auditor.

use std::rc::Rc;

use host::{Host, LocalBoxFuture};
use scenario::Plan;
use trace::Name;

use super::auditor::{AUDITOR, Audit, audit};
use super::consumer::consume;
use super::operator::{operate, operator};
use super::processor::process;
use super::producer::produce;
use super::setup::{SETUP, create_topics};
use crate::run_state::{Run, SharedLedger};

/// Registers the nodes without starting them. Their order is part of the fingerprint.
pub fn add_services(run: &Run, audit_state: &Rc<Audit>) {
    for (index, producer) in run.plan.producers.iter().enumerate() {
        for instance in 0..producer.count {
            let name = format!("{}-{instance}", producer.name);
            if !run.add_user_service(&producer.name, &name) {
                add_service(run, &name, move |host, plan, ledger| {
                    Box::pin(async move { produce(host, &plan, index, instance, ledger).await })
                });
            }
        }
    }
    for (index, consumer) in run.plan.consumers.iter().enumerate() {
        for name in run.plan.group(&consumer.name).unwrap_or_default() {
            if !run.add_user_service(&consumer.name, &name) {
                add_consumer(run, index, Name::new(&name));
            }
        }
    }
    for (index, fault) in run.plan.faults.iter().enumerate() {
        if fault.kind.operated_topic().is_some() {
            add_service(run, operator(fault).as_str(), move |host, plan, ledger| {
                Box::pin(async move { operate(host, &plan, index, ledger).await })
            });
        }
    }
    add_service(run, SETUP, |host, plan, ledger| Box::pin(async move { create_topics(host, &plan, ledger).await }));
    let audit_state = audit_state.clone();
    add_service(run, AUDITOR, move |host, plan, ledger| {
        let audit_state = audit_state.clone();
        Box::pin(async move { audit(host, &plan, ledger, &audit_state).await })
    });
}

fn add_consumer(run: &Run, index: usize, node: Name) {
    let stops = run.stops.clone();
    add_service(run, node.as_str(), move |host, plan, ledger| {
        // Only a member of a group awaits this, in order to send LeaveGroup. Any other consumer is killed.
        let stop = stops.clone().asked(node);
        Box::pin(async move {
            let consumer = &plan.consumers[index];
            match &consumer.output {
                Some(output) => process(host, &plan, (consumer, output), ledger, stop).await,
                None => consume(host, &plan, consumer, ledger, stop).await,
            }
        })
    });
}

fn add_service(run: &Run, name: &str, start: impl Fn(Host, Rc<Plan>, SharedLedger) -> LocalBoxFuture<()> + 'static) {
    let (plan, ledger) = (run.plan.clone(), run.ledger.clone());
    run.world.add_node(name, move |host| start(host, plan.clone(), ledger.clone()));
}
