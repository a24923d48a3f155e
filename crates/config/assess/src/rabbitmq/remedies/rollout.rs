//! Writes the steps by which a running cluster gets a change of its queues.
//!
//! An import of definitions replaces a policy, but skips a queue that exists and deletes nothing
//! (`rabbit_definitions`). The Messaging Topology Operator refuses a change of a queue's type, flags or arguments.

use deployment::rabbitmq::{Changed, Cluster};
use results::shell_quote;

use super::Target;
use crate::Rollout;

const UPGRADE: &str = "Upgrade RabbitMQ, which has quorum queues from 3.8.";

/// The rollout of a change that a node reads when it starts. `alternative` continues a sentence.
pub(super) fn by_restart(cluster: &Cluster, alternative: &str) -> Rollout {
    let Some(step) = crate::storage::step_before_deployment(cluster.storage.value, alternative) else {
        return Rollout::InPlace;
    };
    Rollout::Procedure { steps: vec![step, "Deploy the edited files.".into()] }
}

/// The rollout of a change of arguments, or of policies.
pub(super) fn of_arguments(target: &Target<'_>, changed: &[Changed]) -> Rollout {
    let is_redeclared = changed.iter().any(|it| !it.redeclared.is_empty());
    let mut steps = if is_redeclared { redeclaration(target) } else { Vec::new() };
    let is_resource = target.first().is_operator_resource();
    for policy in changed.iter().flat_map(|it| &it.deleted_policies) {
        let command = if policy.is_operator { "clear_operator_policy" } else { "clear_policy" };
        steps.push(match is_resource {
            true => format!("Delete the resource of the policy {} with `kubectl delete`.", policy.name),
            false => {
                let command = format!(
                    "rabbitmqctl {command} --vhost {} {}",
                    shell_quote(&policy.vhost),
                    shell_quote(&policy.name)
                );
                format!("Delete the policy, which an import leaves in place: `{command}`.")
            }
        });
    }
    match steps.is_empty() {
        true if is_resource => Rollout::InPlace,
        true => by_restart(target.cluster, "; or import the edited file with `rabbitmqctl import_definitions FILE`"),
        false => Rollout::Procedure { steps },
    }
}

/// The rollout of a change after which messages stay that a limit removed, and so can fill the disks.
pub(super) fn without_bound(rollout: Rollout) -> Rollout {
    let check = "Make sure that a consumer or an alert watches the messages that are now kept, and that the disks can \
                 hold them. A full disk blocks all publishers.";
    let steps = match rollout {
        Rollout::InPlace => vec!["Deploy the edited files.".into()],
        Rollout::Procedure { steps } => steps,
        new_cluster => return new_cluster,
    };
    Rollout::Procedure { steps: [vec![check.into()], steps].concat() }
}

/// The rollout of a new type. For a queue that no file declares, the edit changes the default type.
pub(super) fn of_type(target: &Target<'_>, _: &[Changed]) -> Rollout {
    let (cluster, mut steps) = (target.cluster, Vec::new());
    if !cluster.is_at_least(&[3, 8]) {
        steps.push(UPGRADE.into());
    }
    if target.first().origin.location().is_none() {
        steps.push(match cluster.is_at_least(&[3, 11, 14]) {
            true => "Set the default of each virtual host that exists: \
                     `rabbitmqctl update_vhost_metadata VHOST --default-queue-type quorum`."
                .into(),
            false => "Have the applications declare their queues with `x-queue-type` set to `quorum`.".into(),
        });
    }
    steps.extend(redeclaration(target));
    Rollout::Procedure { steps }
}

/// The rollout of a queue for dead letters. A policy serves a queue that no file declares.
pub(super) fn of_dead_letters(target: &Target<'_>, changed: &[Changed]) -> Rollout {
    if target.first().origin.location().is_some() {
        let (rollout, has_quorum_queues) = (of_arguments(target, changed), target.cluster.is_at_least(&[3, 8]));
        let steps = match rollout {
            _ if has_quorum_queues => return rollout,
            Rollout::Procedure { steps } => steps,
            _ => vec!["Deploy the edited files.".into()],
        };
        return Rollout::Procedure { steps: [vec![UPGRADE.into()], steps].concat() };
    }
    let definition = r#"'{"dead-letter-exchange": "", "dead-letter-routing-key": "QUEUE.dead"}'"#;
    let steps = vec![
        "For each queue, declare a durable quorum queue QUEUE.dead.".into(),
        format!(
            "Add these keys to the queue's policy, or if it has none run \
             `rabbitmqctl set_policy --vhost VHOST --apply-to queues queue-QUEUE '^QUEUE$' {definition}`."
        ),
    ];
    Rollout::Procedure { steps }
}

pub(super) fn of_members(target: &Target<'_>, changed: &[Changed]) -> Rollout {
    let (queue, vhost) = names(target);
    let mut steps = vec![
        format!("List the members of each queue: `rabbitmq-queues quorum_status --vhost {vhost} {queue}`."),
        format!(
            "Add one node at a time, until there are three: `rabbitmq-queues add_member --vhost {vhost} {queue} NODE`."
        ),
    ];
    steps.push(match changed.iter().all(|it| it.redeclared.is_empty()) {
        true => "Deploy the edited setting, which only counts for new queues.".into(),
        false => "Keep the edited argument for new clusters. An import skips an existing queue, and an application or \
                  the operator must go on declaring it with the old value."
            .into(),
    });
    Rollout::Procedure { steps }
}

/// The steps that replace a queue with one of the same name.
fn redeclaration(target: &Target<'_>) -> Vec<String> {
    let (queue, vhost) = names(target);
    let (deletion, declaration) = match target.first().is_operator_resource() {
        true => (
            "Delete its Queue and Binding resources with `kubectl delete`, because the operator refuses this change. \
             With `deletionPolicy: retain`, also delete the queue itself."
                .to_owned(),
            "Apply the edited resources and the bindings again.",
        ),
        false => (
            format!(
                "Delete it, because neither an import nor a declaration changes an existing queue: \
                 `rabbitmqctl delete_queue --vhost {vhost} {queue}`. This deletes its bindings too."
            ),
            "Declare it again with its bindings: `rabbitmqctl import_definitions FILE`, or by the edited application.",
        ),
    };
    vec![
        format!(
            "Stop the publishers of each queue, and then its consumers once \
             `rabbitmqctl list_queues --vhost {vhost} name messages` shows 0. A shovel to a temporary queue drains it too."
        ),
        deletion,
        declaration.into(),
        "Start the clients. One that declares the queue in the old way gets PRECONDITION_FAILED.".into(),
    ]
}

/// The queue and the virtual host for a command, or placeholders if there are several.
fn names(target: &Target<'_>) -> (String, String) {
    let first = target.first();
    let is_declared = first.origin.location().is_some();
    let has_one_vhost = is_declared && target.queues.iter().all(|queue| queue.vhost == first.vhost);
    (
        if is_declared && target.queues.len() == 1 { shell_quote(&first.name) } else { "QUEUE".into() },
        if has_one_vhost { shell_quote(&first.vhost) } else { "VHOST".into() },
    )
}
