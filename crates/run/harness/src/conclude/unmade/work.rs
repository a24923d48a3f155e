//! Finds the programs that consume messages, and whose work reaches no flow or query.
//!
//! Such a program may acknowledge every message and do nothing. The test follows the topics, queues and connections that the
//! run has used, so it does not see which table of a database a program writes.

use judge::Summary;
use outcome::{CheckKind, CheckRecord};
use plan::{FlowEnd, Plan, Program, Terms};
use sorted::Set;

use crate::conclude::program_usage::usages;
use crate::conclude::{Recording, queries};
use crate::topology::{Topology, service_of};

/// A program, server or built-in consumer.
struct Service<'a> {
    name: &'a str,
    read: Set<&'a str>,
    written: Set<&'a str>,
}

/// The check of each program that needs one and has none.
pub(super) fn unchecked_services(
    plan: &Plan,
    cluster: Option<&dyn Topology>,
    recording: &Recording,
    summary: &Summary,
) -> Vec<CheckRecord> {
    if !plan.has_programs() || recording.results.has_user_checks {
        return Vec::new();
    }
    let services = services(plan, cluster, summary);
    let checked = checked_services(plan, &services, recording);
    let mut checks = Vec::new();
    for Service { name, read, .. } in &services {
        let is_unobserved = recording.components.unobserved_services.contains(*name);
        let needs_check = plan.program(name).is_some() && (!read.is_empty() || is_unobserved);
        if needs_check && !checked.contains(name) && !plan.expect.unchecked_services.iter().any(|it| it == name) {
            let record = Terms::of(plan.system()).record;
            let from = read.iter().next().copied().unwrap_or("fact(accepted)");
            let reason = format!(
                "no flow or query covers its work, so it could drop every {record}. In [expect], add a flow such as \
                 {{ from = \"{from}\", to = \"OUTPUT\", by = \"id\" }} to `flows`, or write unchecked_services = [\"{name}\"]"
            );
            checks.push(CheckRecord::held(CheckKind::Service, name).not_checked(reason));
        }
    }
    checks
}

fn services<'a>(plan: &'a Plan, cluster: Option<&dyn Topology>, summary: &'a Summary) -> Vec<Service<'a>> {
    let programs = usages(plan, cluster, summary).into_iter();
    let mut services: Vec<_> =
        programs.map(|it| Service { name: it.service, read: it.read, written: it.written }).collect();
    let built_in = plan.consumers.iter().filter(|consumer| consumer.program.is_none());
    let others =
        built_in.map(|consumer| (consumer.name.as_str(), consumer.topics.iter().map(String::as_str).collect()));
    for (name, mut read) in others.chain(plan.servers.iter().map(|server| (server.name.as_str(), Set::new()))) {
        let rows = summary.programs.iter().filter(|row| service_of(row.node) == name);
        read.extend(rows.flat_map(|row| &row.read).map(|topic| topic.as_str()));
        let writes = summary.clients.iter().filter(|row| service_of(row.client) == name);
        services.push(Service { name, read, written: writes.map(|row| row.topic.as_str()).collect() });
    }
    services
}

/// The services whose effects a check sees, at once or through other services.
fn checked_services<'a>(plan: &'a Plan, services: &[Service<'a>], recording: &Recording) -> Set<&'a str> {
    let has_reference = plan.reference().is_some();
    let is_checked_fact = |fact: &str| {
        plan.expect
            .flows
            .iter()
            .flat_map(|flow| flow.ends())
            .any(|end| matches!(end, FlowEnd::Facts(name) if name == fact))
    };
    let has_checked_fact =
        |program: &Program| program.facts.keys().chain(program.files.keys()).any(|it| is_checked_fact(it));
    let peers = &recording.components.peers;
    let are_peers = |one: &str, other: &str| peers.iter().any(|pair| *pair == (one, other) || *pair == (other, one));

    let mut checked: Set<&str> = Set::new();
    checked.extend(plan.programs().filter(|it| has_checked_fact(it)).map(|it| it.service.as_str()));
    for server in &plan.servers {
        let has_check = server.checks.keys().any(|name| !queries::is_allowed(plan, name));
        let has_flow = server.queries.keys().any(|name| is_checked_fact(name)) || has_checked_fact(&server.program);
        if has_reference || has_check || has_flow {
            checked.insert(&server.name);
        }
    }
    for stub in plan.stubs.iter().filter(|stub| has_reference || stub.facts().any(&is_checked_fact)) {
        checked.extend(services.iter().map(|service| service.name).filter(|name| are_peers(name, &stub.name)));
    }
    let mut checked_topics: Set<&str> = Set::new();
    for flow in &plan.expect.flows {
        checked_topics.extend(flow.destinations().filter_map(topic_of));
        // The outputs of a flow can only come from the only reader of its inputs, by whichever route.
        let readers = services.iter().filter(|it| topic_of(&flow.from).is_some_and(|topic| it.read.contains(&topic)));
        if let [only] = readers.collect::<Vec<_>>()[..] {
            checked.insert(only.name);
        }
    }
    if has_reference {
        checked_topics.extend(services.iter().flat_map(|service| &service.written).copied());
    }
    loop {
        let readers = services.iter().filter(|service| checked.contains(&service.name));
        checked_topics.extend(readers.flat_map(|service| &service.read).copied());
        let feeds_check = |service: &&Service<'_>| {
            service.written.iter().any(|topic| checked_topics.contains(topic))
                || checked.iter().any(|other| are_peers(service.name, other) || share_volume(plan, service.name, other))
        };
        let Some(next) = services.iter().filter(|service| !checked.contains(&service.name)).find(feeds_check) else {
            return checked;
        };
        checked.insert(next.name);
    }
}

fn topic_of(end: &FlowEnd) -> Option<&str> {
    match end {
        FlowEnd::Messages(topic) => Some(topic),
        FlowEnd::Facts(_) => None,
    }
}

fn share_volume(plan: &Plan, one: &str, other: &str) -> bool {
    let (Some(one), Some(other)) = (plan.program(one), plan.program(other)) else { return false };
    one.shared_volumes.keys().any(|volume| other.shared_volumes.contains_key(volume))
}
