//! Registers the nodes of the services, the operators, the setup and the auditor.

use std::rc::Rc;

use host::{Host, LocalBoxFuture};
use scenario::Plan;
use trace::Name;

use super::auditor::{AUDITOR, Audit, audit};
use super::consumer::consume;
use super::operator::{operate, operator_name};
use super::processor::process;
use super::producer::produce;
use super::setup::{SETUP, create_topics};
use super::share_consumer::consume_shared;
use crate::run_state::{RunContext, SharedState};

/// Registers the nodes without starting them. Their order is part of the fingerprint.
pub fn add_services(run: &RunContext, audit_state: &Rc<Audit>) {
    for (index, producer) in
        run.plan.producers.iter().enumerate().filter(|(_, it)| run.plan.program(&it.name).is_none())
    {
        for instance in 0..producer.count {
            let name = format!("{}-{instance}", producer.name);
            if !run.add_user_service(&producer.name, &name) {
                add_service(run, &name, move |host, plan, state| {
                    Box::pin(async move { produce(host, &plan, index, instance, state).await })
                });
            }
        }
    }
    for (index, consumer) in
        run.plan.consumers.iter().enumerate().filter(|(_, it)| run.plan.program(&it.name).is_none())
    {
        for name in run.plan.group(&consumer.name).unwrap_or_default() {
            if !run.add_user_service(&consumer.name, &name) {
                add_consumer(run, index, Name::new(&name));
            }
        }
    }
    for (index, fault) in run.plan.faults.iter().enumerate() {
        if fault.kind.operated_topic().is_some() {
            add_service(run, operator_name(fault).as_str(), move |host, plan, state| {
                Box::pin(async move { operate(host, &plan, index, state).await })
            });
        }
    }
    add_service(run, SETUP, |host, plan, state| Box::pin(async move { create_topics(host, &plan, state).await }));
    let audit_state = audit_state.clone();
    add_service(run, AUDITOR, move |host, plan, state| {
        let audit_state = audit_state.clone();
        Box::pin(async move { audit(host, &plan, state, &audit_state).await })
    });
}

fn add_consumer(run: &RunContext, index: usize, node: Name) {
    let shutdowns = run.shutdowns.clone();
    add_service(run, node.as_str(), move |host, plan, state| {
        // Only a member of a group awaits this, in order to send LeaveGroup. Any other consumer is killed.
        let stop = shutdowns.clone().wait_for_request(node);
        Box::pin(async move {
            let consumer = &plan.consumers[index];
            match (&consumer.output, plan.share_group(&consumer.name)) {
                (Some(output), _) => process(host, &plan, (consumer, output), state, stop).await,
                (None, Some(group)) => consume_shared(host, &plan, (consumer, group), state, stop).await,
                (None, None) => consume(host, &plan, consumer, state, stop).await,
            }
        })
    });
}

fn add_service(
    run: &RunContext,
    name: &str,
    start: impl Fn(Host, Rc<Plan>, SharedState) -> LocalBoxFuture<()> + 'static,
) {
    let (plan, state) = (run.plan.clone(), run.state.clone());
    run.world.add_node(name, move |host| start(host, plan.clone(), state.clone()));
}
