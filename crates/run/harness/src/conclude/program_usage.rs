//! Compares the use that programs really made of the cluster with their declarations, and says what a run could not check.

use judge::Summary;
use plan::{Plan, Terms};
use sorted::Set;
use state::ClusterState;
use trace::Name;

use crate::topology::{Topology, service_of};

/// The declared and the real activity of one program, over all its nodes.
pub(super) struct Usage<'a> {
    pub service: &'a str,
    declared_group: Option<&'a str>,
    declared_inputs: Set<&'a str>,
    declared_outputs: Set<&'a str>,
    /// Whether the program is a producer that names a destination. Another may write only to a database.
    is_producer: bool,
    groups: Set<&'a str>,
    subscribed: Set<&'a str>,
    pub read: Set<&'a str>,
    /// The topics or queues with an acknowledged record.
    pub written: Set<&'a str>,
}

/// Empty without a cluster.
pub(super) fn usages<'a>(plan: &'a Plan, cluster: Option<&dyn Topology>, summary: &'a Summary) -> Vec<Usage<'a>> {
    let Some(cluster) = cluster else { return Vec::new() };
    let usage = |program: &'a plan::Program| {
        let service = program.service.as_str();
        let (consumer, producer) =
            (plan.consumers.iter().find(|it| it.name == service), plan.producers.iter().find(|it| it.name == service));
        let nodes = || summary.programs.iter().filter(move |row| service_of(row.node) == service);
        let union =
            |names: fn(&judge::ProgramRow) -> &Set<Name>| nodes().flat_map(names).map(|name| name.as_str()).collect();
        let writes = summary.clients.iter().filter(|row| service_of(row.client) == service && row.records.acked > 0);
        // A program names its subscriptions to ActiveMQ's topics itself.
        let inputs = consumer
            .into_iter()
            .flat_map(|it| &it.topics)
            .filter(|it| !plan.queueing().subscriptions.contains_key(*it));
        let output = match producer {
            Some(producer) => cluster.named_destination(producer),
            None => consumer.and_then(|it| Some(it.output.as_ref()?.to.as_str())),
        };
        Usage {
            service,
            declared_group: consumer.and_then(|it| it.group.as_deref()),
            declared_inputs: inputs.map(String::as_str).collect(),
            declared_outputs: output.into_iter().filter(|name| !name.is_empty()).collect(),
            is_producer: producer.is_some_and(|it| !it.topic.is_empty()),
            groups: union(|row| &row.groups),
            subscribed: union(|row| &row.subscribed),
            read: union(|row| &row.read),
            written: writes.map(|row| row.topic.as_str()).collect(),
        }
    };
    plan.programs().map(usage).collect()
}

fn list<'a>(names: impl IntoIterator<Item = &'a &'a str>) -> String {
    names.into_iter().copied().collect::<Vec<_>>().join(", ")
}

impl Usage<'_> {
    /// The reason why the run says nothing about the program, if it does not.
    fn idleness(&self, plan: &Plan) -> Option<String> {
        let Terms { record, acknowledged, .. } = Terms::of(plan.system());
        if plan.service(self.service).is_some() {
            return None;
        }
        if self.is_producer {
            return self.written.is_empty().then(|| format!("none of its {record}s was {acknowledged}"));
        }
        if !self.declared_inputs.is_empty() {
            return self.read.is_empty().then(|| format!("it read no {record} of {}", list(&self.declared_inputs)));
        }
        // A flow may judge the program by its facts, and has its own test of evidence.
        let is_idle = self.read.is_empty() && self.written.is_empty() && plan.expect.flows.is_empty();
        is_idle.then(|| format!("it read no {record} and wrote none"))
    }

    /// The differences from the declaration, each as a sentence without its subject.
    fn differences(&self) -> Vec<String> {
        let mut found = Vec::new();
        match self.declared_group.filter(|group| !self.groups.contains(group)) {
            Some(group) if !self.groups.is_empty() => {
                found.push(format!("uses group {}, not {group}", list(&self.groups)))
            }
            Some(group) if !self.read.is_empty() => found.push(format!("does not use group {group}")),
            _ => {}
        }
        for (verb, declared, real) in
            [("read", &self.declared_inputs, &self.subscribed), ("write to", &self.declared_outputs, &self.written)]
        {
            let (unused, others) = (list(declared.difference(real)), list(real.difference(declared)));
            match (unused.is_empty(), others.is_empty()) {
                (false, false) => found.push(format!("did not {verb} {unused}, but {others}")),
                // The reason of an idle program's verdict says this already.
                (false, true) if !self.read.is_empty() || !self.written.is_empty() => {
                    found.push(format!("did not {verb} {unused}"))
                }
                _ => {}
            }
        }
        found
    }
}

/// The programs about which the run says nothing, each with the reason.
pub(crate) fn idle_programs<'a>(
    plan: &'a Plan,
    cluster: Option<&dyn Topology>,
    summary: &'a Summary,
) -> Vec<(&'a str, String)> {
    usages(plan, cluster, summary).iter().filter_map(|usage| Some((usage.service, usage.idleness(plan)?))).collect()
}

/// Describes the differences between the programs and their declarations, as a suffix for the verdict.
pub(crate) fn describe_differences(plan: &Plan, cluster: Option<&dyn Topology>, summary: &Summary) -> String {
    let describe =
        |usage: &Usage| usage.differences().iter().map(|it| format!("; {} {it}", usage.service)).collect::<String>();
    usages(plan, cluster, summary).iter().map(describe).collect()
}

/// Names the programs that mostly send messages with the same id or body. The loss of one of several copies goes unnoticed.
pub(crate) fn describe_equal_messages(summary: &Summary, state: &ClusterState) -> String {
    let is_repetitive = |node: &Name| {
        let distinct: u64 = summary.clients.iter().filter(|row| row.client == *node).map(|row| row.records.acked).sum();
        distinct > 0 && state.clients.get(node).is_some_and(|client| client.acked > 2 * distinct)
    };
    let services: Set<&str> =
        summary.programs.iter().map(|row| row.node).filter(is_repetitive).map(service_of).collect();
    match list(&services) {
        services if services.is_empty() => services,
        services => format!("; equal messages of {services} count as one: give each its own message-id"),
    }
}
