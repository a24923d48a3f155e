//! Warns about policies without effect, and about the parts of a definitions file that are not applied.

use plan::settings::affects_guarantees;
use plan::tables::queue::routing::STANDARD_EXCHANGES;
use plan::{Plan, Problem};
use rabbitmq_definitions::{Policy, PolicyKind, Target, unsupported_key};

use crate::lint::warnings::Warnings;
use crate::systems::rabbitmq::policies::path;

const FILE: &str = "cluster.definitions";

pub(super) fn check(plan: &Plan, warnings: &mut Warnings<'_>) {
    let definitions = &plan.definitions().content;
    definitions.skipped.iter().for_each(|text| warnings.add(&[FILE.into()], Problem::new(text.clone())));
    for kind in PolicyKind::ALL {
        for policy in definitions.policies(kind) {
            // The original applies the keys that the built-in broker does not.
            let paths = [path(kind, policy), FILE.into()];
            let unapplied = if plan.original.is_selected() { Vec::new() } else { policy.unapplied_keys() };
            for (key, text) in unapplied {
                let problem = Problem::with_help(text, "`--original` runs RabbitMQ itself");
                if affects_guarantees(key) {
                    warnings.add_unapplied(&paths, problem);
                } else {
                    warnings.add(&paths, problem);
                }
            }
            if let Some(problem) = without_effect(plan, kind, policy) {
                warnings.add(&paths, problem);
            }
        }
    }
    check_shadowed_users(plan, warnings);
}

/// Finds a policy that applies to nothing, or that has the priority of another one.
fn without_effect(plan: &Plan, kind: PolicyKind, policy: &Policy) -> Option<Problem> {
    let (queueing, [.., default_vhost]) = (plan.queueing(), plan.machines().amqp_login());
    let queues = queueing.queues.iter().map(|it| (&*it.name, Target::Queue(it.kind(), queueing.rabbitmq_version())));
    let exchanges = queueing.exchanges.iter().map(|it| &*it.name).chain(STANDARD_EXCHANGES.map(|(name, _)| name));
    let subject = format!("the {} `{}`", kind.name(), policy.name);
    let (mut is_matched, mut is_applied, mut unsupported) = (false, false, None);
    for (name, target) in queues.chain(exchanges.map(|name| (name, Target::Exchange))) {
        let (vhost, local) = plan.definitions().split(name);
        if vhost.unwrap_or(&default_vhost) != policy.vhost || !policy.matches(local, target) {
            continue;
        }
        is_matched = true;
        if let Target::Queue(queue_kind, version) = target
            && let Some(key) = unsupported_key(&policy.definition, queue_kind, version)
        {
            let reason = format!("a {} queue does not support `{key}`", queue_kind.name());
            let help = format!("remove `{key}`: RabbitMQ skips the whole policy for such a queue");
            unsupported
                .get_or_insert(Problem::with_help(format!("{subject} has no effect on `{name}`: {reason}"), help));
            continue;
        }
        let selection = plan.definitions().select(name, target);
        let winner = if kind == PolicyKind::Regular { selection.policy } else { selection.operator_policy }?;
        is_applied |= winner == policy && target != Target::Exchange;
        if winner != policy && winner.priority == policy.priority {
            let message =
                format!("{subject} matches `{name}` with the priority of `{}`, which applies here", winner.name);
            return Some(Problem::with_help(message, "give them different priorities: RabbitMQ applies either one"));
        }
    }
    // Programs declare further queues, and a file may describe more than the scenario uses.
    let is_unused = !is_matched && !plan.has_programs() && plan.origin.locations.contains_key(&path(kind, policy));
    let unused =
        || Problem::with_help(format!("{subject} matches no queue or exchange"), "change `pattern` or `apply_to`");
    unsupported.filter(|_| !is_applied).or_else(|| is_unused.then(unused))
}

/// A user of the scenario replaces the file's user of that name, and has every permission.
fn check_shadowed_users(plan: &Plan, warnings: &mut Warnings<'_>) {
    for (name, _) in plan.machines().amqp_users(&plan.users).into_iter().filter(|_| plan.has_programs()) {
        let mut permissions = plan.definitions().content.permissions.iter().filter(|it| it["user"] == name);
        if permissions.any(|it| ["configure", "write", "read"].iter().any(|key| it[key] != ".*")) {
            let message = format!("the file's permissions of `{name}` are not applied: the scenario's users have all");
            warnings.add(&[FILE.into()], Problem::with_help(message, "give the scenario's user another name"));
        }
    }
}
