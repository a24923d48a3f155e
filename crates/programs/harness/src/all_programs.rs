//! The component that acts on all programs at once: it passes faults to them, stops them, and records their results.

use std::rc::Rc;

use harness::component::{Component, NodeControl, StartOrder};
use harness::conclude::ComponentRecords;
use harness::context::RunContext;
use harness::judge::Judge;
use host::BoxFuture;
use host::sim::{DiskFault, Keep};
use plan::Fault;
use processes::Failure;
use trace::{EventId, Name};

use crate::node::Node;
use crate::{HasPrograms, declarations, disk, listeners, refusals, server, warnings};

pub(crate) struct AllPrograms;

impl Component for AllPrograms {
    fn as_node_control(&self) -> Option<&dyn NodeControl> {
        Some(self)
    }

    fn add_nodes(&self, _: &RunContext) {}

    fn start_order(&self) -> StartOrder {
        StartOrder::Program
    }

    fn start<'a>(&'a self, _: &'a RunContext, _: &'a Judge, _: EventId) -> BoxFuture<'a, ()> {
        Box::pin(async {})
    }

    fn stop_inputs(&self, run: &RunContext) {
        for node in run.programs().all_nodes().iter().filter(|node| node.is_producer) {
            node.check_recovery(run);
            node.terminate(run, EventId::ROOT);
        }
    }

    fn stop<'a>(&'a self, run: &'a RunContext, judge: &'a Judge, cause: EventId) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            crate::inspection::on_end(run).await;
            stop_all(run, cause).await;
            declarations::check_undeclared(run, judge, cause);
        })
    }

    fn final_read<'a>(
        &'a self,
        run: &'a RunContext,
        _: &'a Judge,
        cause: EventId,
    ) -> BoxFuture<'a, Vec<judge::FreshRead>> {
        crate::files::read_all(run, cause);
        Box::pin(async { Vec::new() })
    }

    fn record(&self, run: &RunContext, records: &mut ComponentRecords) {
        let log = run.programs().log.borrow();
        (records.indirect_services, records.has_output) = (log.indirect.clone(), !log.lines.is_empty());
        records.likely_cause = refusals::describe_first(&log);
        records.violations = run.programs().protocol_errors.take();
        records.odd_inputs = flows::odd_input_steps(&run.state.contents, &run.state.steps.log.borrow());
        let peers = run.state.steps.peers.borrow();
        records.peers =
            peers.iter().map(|(service, peer)| (service.as_str(), harness::topology::service_of(*peer))).collect();
        records.unobserved_services = run.programs().originals.unobserved_ports.borrow().keys().cloned().collect();
        records.unmade_checks.extend(log.warnings.iter().filter_map(|it| warnings::unmade_check(&run.plan, it)));
        records.warnings.extend(warnings::of_refused_requests(run));
        records.warnings.extend(warnings::of_unobserved_ports(run));
    }
}

impl NodeControl for AllPrograms {
    fn is_application(&self, run: &RunContext, node: Name) -> bool {
        run.programs().node(node).is_some() && !run.programs().originals.contains(node)
    }

    /// A program gets SIGKILL after its `grace`.
    fn request_shutdown(&self, run: &RunContext, node: Name, cause: EventId) -> bool {
        run.programs().node(node).inspect(|node| node.terminate(run, cause)).is_some()
            || run.shutdowns.request(node, cause)
    }

    fn is_stopping(&self, run: &RunContext, node: Name) -> bool {
        run.programs().node(node).is_some_and(|node| node.is_stopping())
    }

    fn is_done(&self, run: &RunContext, node: Name) -> bool {
        run.programs().node(node).is_some_and(|node| node.is_done(&run.state))
    }

    fn upgrade(&self, run: &RunContext, fault: &Fault, nodes: &[Name]) {
        if let Some(release) = &fault.upgrade_to {
            nodes.iter().filter_map(|node| run.programs().originals.get(*node)).for_each(|node| node.upgrade(release));
        }
    }

    fn add_disk_fault(&self, run: &RunContext, begun: EventId, node: Name, fault: DiskFault) {
        disk::add_fault(run, begun, node, fault);
    }

    fn was_disk_hit(&self, run: &RunContext, begun: EventId, nodes: &[Name]) -> bool {
        run.programs().disks.was_hit_by(begun) || nodes.iter().any(|node| run.world.disk_hit(begun, *node) > 0)
    }

    fn heal_disks(&self, run: &RunContext, begun: EventId) {
        disk::heal(run, begun);
    }

    fn lock_tables(&self, run: &RunContext, node: Name, task: std::rc::Rc<harness::context::AdminTask>) {
        crate::server::lock_tables(run, node, task);
    }

    fn lose_power(&self, run: &RunContext, node: Name, cause: EventId, keep: Keep) {
        disk::lose_power(run, node, cause, keep);
    }

    fn replace_disk(&self, run: &RunContext, node: Name, cause: EventId) {
        disk::replace(run, node, cause);
    }
}

/// Stops all programs before the final read, unless one of them fails the run now.
async fn stop_all(run: &RunContext, cause: EventId) {
    // A server that is down explains why a service fails, so it is judged first. It stops after the final read.
    server::wait_until_ready(run, cause).await;
    let mut nodes = run.programs().all_nodes();
    nodes.retain(|node| node.owner.is_none());
    let Some(grace) = nodes.iter().map(|node| node.program.grace.nanos()).max() else { return };
    nodes.iter().filter(|node| !node.is_producer).for_each(|node| node.check_recovery(run));
    run.plan.programs().for_each(|program| listeners::check_start(run, &program.service, cause));
    check_connections(run, &nodes, cause);
    check_growth(run, &nodes, cause);
    check_library_settings(run, &nodes, cause);
    if !run.state.abort.initialized() {
        run.state.services_stopped.set(true);
        nodes.iter().for_each(|node| node.terminate(run, cause));
        let names: Vec<Name> = nodes.iter().map(|node| node.name).collect();
        run.wait_until_down(&names, grace.saturating_add(1)).await;
    }
}

/// Fails the run if a program holds more connections or threads than `expect.max_growth` permits.
fn check_growth(run: &RunContext, nodes: &[Rc<Node>], cause: EventId) {
    let Some(limit) = run.plan.expect.max_growth else { return };
    for node in nodes.iter().filter(|node| run.world.is_up(node.name)) {
        if let Some(failure) = Failure::growth(node.name.as_str(), node.growth.get(), limit) {
            node.fail(run, cause, failure);
        }
    }
}

/// Ends the run with an error if a program's key `librdkafka` has had no effect.
fn check_library_settings(run: &RunContext, nodes: &[Rc<Node>], cause: EventId) {
    for node in nodes {
        if let Some(setting) = &node.program.librdkafka
            && node.created_folder().is_some_and(|folder| !folder.has_library_setting.get())
        {
            node.fail(run, cause, Failure::setting_not_applied(node.name.as_str(), setting));
        }
    }
}

/// Fails the run if a producer or consumer has never reached a broker, directly or through another program. Its
/// instances replace each other, so one that has is enough.
fn check_connections(run: &RunContext, nodes: &[Rc<Node>], cause: EventId) {
    let required = run.listeners.iter().find_map(|listener| Some((listener.required_address?, listener.port)));
    // Without inputs, a program may have no reason to connect.
    let Some(address) = required.filter(|_| run.plan.learning.is_none()) else { return };
    let works =
        |service: &str| nodes.iter().any(|node| node.program.service == service && node.has_reached_broker.get());
    let is_exempt = |service: &str| {
        run.plan.program(service).is_none()
            || run.plan.service(service).is_some()
            || run.plan.producers.iter().any(|it| it.name == service && it.topic.is_empty())
                && run.plan.keeps_contents()
            || run.programs().log.borrow().indirect.contains(service)
    };
    let is_idle = |service: &str| !works(service) && !is_exempt(service);
    if let Some(node) = nodes.iter().find(|node| node.has_run() && is_idle(&node.program.service)) {
        let (programs, service) = (run.programs(), &node.program.service);
        let failure = match programs.originals.unobserved_ports.borrow().get(service) {
            Some(port) => Failure::never_observed(service, *port, address.0),
            None => Failure::never_connected(service, node.name.as_str(), address, &programs.log.borrow()),
        };
        node.fail(run, cause, failure);
    }
}
