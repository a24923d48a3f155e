//! Accounts for each command that changes topics, queues or policies: it is applied, or it gets a warning.

use std::collections::{BTreeMap, BTreeSet};

use super::Remarks;
use super::objects::{Object, Objects};
use super::workload::{Container, Process, pod_of};
use crate::formats::{File, changes, rabbitmq};
use crate::rabbitmq::Policy;
use crate::reader::{Broker, Reader};
use crate::shell::{Argument, Call};
use crate::{Location, Message};

fn words(call: &Call) -> Vec<&str> {
    call.arguments.iter().map(Argument::as_str).collect()
}

pub(super) fn change_rabbitmq(process: &Process) -> bool {
    process.calls.iter().any(|call| changes::action(Broker::RabbitMq, &words(call)).is_some())
}

/// The policies that the processes set in the cluster of `workload`, which is one of `all` that run RabbitMQ. The
/// command of another workload gets a warning if it could be for several clusters.
pub(super) fn policies(
    processes: &[(Container<'_>, Process)],
    workload: &Object<'_>,
    all: &[&Object<'_>],
    remarks: &mut Remarks,
) -> Vec<Policy> {
    let mut policies = Vec::new();
    for (container, process) in processes {
        let is_own = all.len() == 1 || std::ptr::eq(container.workload, workload);
        if !is_own && all.iter().any(|other| std::ptr::eq(*other, container.workload)) {
            continue;
        }
        for call in &process.calls {
            let words = words(call);
            let Some(index) = changes::action(Broker::RabbitMq, &words) else { continue };
            let origin = call.arguments[index].position().origin;
            let location = origin.location().unwrap_or(&container.node.location);
            let outcome = match is_own {
                true => rabbitmq::apply_command(&words, location, &mut policies),
                false => Err(changes::not_applied(Broker::RabbitMq, location.clone())),
            };
            let doubt = || Message::new(location.clone(), "this command depends on a condition, and is assumed to run");
            remarks.warnings.extend(outcome.err().or_else(|| (!call.is_certain).then(doubt)));
        }
    }
    policies
}

/// Warns of the commands that none of `processes` runs, such as those of a CronJob or of a script that is not called.
pub(super) fn report_others(
    files: &[File<'_>],
    objects: &Objects<'_>,
    processes: &[(Container<'_>, Process)],
    has_rabbitmq: bool,
    reader: &mut Reader<'_>,
) {
    let calls = processes.iter().flat_map(|(_, process)| &process.calls);
    let calls = calls.filter(|call| has_rabbitmq || changes::action(Broker::RabbitMq, &words(call)).is_none());
    let arguments = calls.flat_map(|call| &call.arguments);
    let followed: BTreeSet<Location> = arguments.filter_map(|it| it.position().origin.location().cloned()).collect();
    let by_line: BTreeMap<&Location, &Object<'_>> = objects.all.iter().map(|it| (&it.node.location, it)).collect();
    let may_run = |object: &Object<'_>| {
        (pod_of(object).is_some() || matches!(object.kind, "CronJob" | "ConfigMap"))
            && !objects.has_owner_of(object)
            && !object.is_test()
    };
    let chosen = reader.options.cluster.as_deref().and_then(Broker::named);
    for (broker, location) in files.iter().flat_map(|file| changes::not_followed(file.input, &followed)) {
        let owner = by_line.range::<&Location, _>(..=&location).next_back();
        if owner.is_some_and(|(_, object)| may_run(object)) && chosen.is_none_or(|it| it == broker) {
            reader.warnings.push(changes::not_applied(broker, location));
        }
    }
}
