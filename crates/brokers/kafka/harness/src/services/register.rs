//! Registers the nodes of the services, the operators, the setup and the auditor.

use std::rc::Rc;

use harness::component::{Component, ServiceIndex, StartOrder};
use harness::context::{RunContext, SharedState};
use harness::judge::Judge;
use host::{BoxFuture, Host, LocalBoxFuture};
use judge::FreshRead;
use plan::Plan;
use trace::{EventId, Name};

use super::auditor::{AUDITOR, Audit, audit, final_read};
use super::bootstrap;
use super::consumer::consume;
use super::operator::{operate, operator_name};
use super::processor::process;
use super::producer::produce;
use super::setup::{SETUP, create_topics};
use super::share_consumer::consume_shared;

/// Registers one node of a producer or consumer, with the user's code if there is any.
pub fn add_node(run: &RunContext, service: ServiceIndex, node: Name, instance: u32) {
    if run.add_user_service(service.name(&run.plan), node, bootstrap) {
        return;
    }
    match service {
        ServiceIndex::Producer(index) => add_service(run, node.as_str(), move |host, plan, state| {
            Box::pin(async move { produce(host, &plan, index, instance, state).await })
        }),
        ServiceIndex::Consumer(index) => add_consumer(run, index, node),
    }
}

/// The component of the nodes that stand for people: the operators, the setup and the auditor.
#[derive(Default)]
pub struct Tools {
    audit: Rc<Audit>,
}

impl Component for Tools {
    fn add_nodes(&self, run: &RunContext) {
        for (index, fault) in run.plan.faults.iter().enumerate() {
            if fault.kind.fault_type().group() == plan::FaultGroup::Operator {
                add_service(run, operator_name(fault).as_str(), move |host, plan, state| {
                    Box::pin(async move { operate(host, &plan, index, state).await })
                });
            }
        }
        let has_user_code = !run.user_services.services.is_empty();
        add_service(run, SETUP, move |host, plan, state| {
            Box::pin(async move { create_topics(host, &plan, state, has_user_code).await })
        });
        let audit_state = self.audit.clone();
        add_service(run, AUDITOR, move |host, plan, state| {
            let audit_state = audit_state.clone();
            Box::pin(async move { audit(host, &plan, state, &audit_state).await })
        });
    }

    fn start_order(&self) -> StartOrder {
        StartOrder::Setup
    }

    fn start<'a>(&'a self, run: &'a RunContext, _: &'a Judge, cause: EventId) -> BoxFuture<'a, ()> {
        Box::pin(async move { _ = run.world.start(SETUP, cause) })
    }

    fn final_read<'a>(
        &'a self,
        run: &'a RunContext,
        judge: &'a Judge,
        cause: EventId,
    ) -> BoxFuture<'a, Vec<FreshRead>> {
        Box::pin(final_read(run, judge, &self.audit, cause))
    }
}

fn add_consumer(run: &RunContext, index: usize, node: Name) {
    let shutdowns = run.shutdowns.clone();
    add_service(run, node.as_str(), move |host, plan, state| {
        // Only a member of a group awaits this, in order to send LeaveGroup. Any other consumer is killed.
        let stop = shutdowns.clone().wait_for_request(node);
        Box::pin(async move {
            let consumer = &plan.consumers[index];
            match (&consumer.output, consumer.share_group()) {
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
