//! Finds the values about which the parts of a cluster disagree.

use std::collections::BTreeMap;

use super::{Part, PartQueue, Policy, settings};
use crate::{Location, Message, Settings, Sourced};

/// The thing to which a line gives a value.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Subject<'a> {
    Version,
    ExportedVersion,
    Nodes,
    Storage,
    Setting(&'a str),
    DefaultType { vhost: &'a str },
    Queue { vhost: &'a str, name: &'a str },
    Policy((&'a str, &'a str, bool)),
}

/// The value that one part gives to a subject.
pub(super) struct Claim<'a> {
    pub part: &'a Part,
    pub value: String,
    pub location: &'a Location,
}

/// The claims about each subject, in the order of the parts.
pub(super) fn claims(parts: &[Part]) -> BTreeMap<Subject<'_>, Vec<Claim<'_>>> {
    fn line<T>(sourced: &Option<Sourced<T>>, text: impl Fn(&T) -> String) -> Option<(String, &Location)> {
        sourced.as_ref().and_then(|it| Some((text(&it.value), it.origin.location()?)))
    }
    let mut all: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for part in parts {
        let mut add = |subject, claim: Option<(String, _)>| {
            all.entry(subject).or_default().extend(claim.map(|(value, location)| Claim { part, value, location }));
        };
        let definitions = &part.definitions;
        add(Subject::Version, line(&part.version, String::clone));
        // Exports of one cluster may be of different dates.
        add(Subject::ExportedVersion, line(&definitions.version, |it| it.chars().take(1).collect()));
        add(Subject::Nodes, line(&part.nodes, u32::to_string));
        add(Subject::Storage, line(&part.storage, |it| format!("{it:?}")));
        for (name, entry) in part.settings.entries.iter().filter(|(name, _)| settings::is_read(name)) {
            add(Subject::Setting(name), entry.origin.location().map(|at| (entry.value.clone(), at)));
        }
        for (vhost, entry) in &definitions.default_types {
            add(Subject::DefaultType { vhost }, entry.origin.location().map(|at| (entry.value.clone(), at)));
        }
        for queue in &definitions.queues {
            let subject = Subject::Queue { vhost: &queue.vhost, name: &queue.name };
            add(subject, queue.origin.location().map(|at| (queue_text(queue), at)));
        }
        for policy in &definitions.policies {
            add(Subject::Policy(policy.id()), Some((policy_text(policy), &policy.location)));
        }
    }
    all
}

/// A warning for each line that another overrides with a different value.
pub(super) fn warnings(parts: &[Part]) -> Vec<Message> {
    let mut warnings = Vec::new();
    for (subject, claims) in claims(parts) {
        let last_counts = matches!(subject, Subject::Setting(_) | Subject::DefaultType { .. });
        let Some(counted) = (if last_counts { claims.last() } else { claims.first() }) else { continue };
        for claim in claims.iter().filter(|claim| claim.value != counted.value) {
            let text = format!("{} differs from {}, and only that line is simulated", name(subject), counted.location);
            let help = "make the two agree; if they belong to different clusters, assess each with its own files";
            warnings.push(Message::new(claim.location.clone(), text).help(help));
        }
    }
    warnings
}

fn name(subject: Subject<'_>) -> String {
    match subject {
        Subject::Version | Subject::ExportedVersion => "the version".into(),
        Subject::Nodes => "the number of nodes".into(),
        Subject::Storage => "the storage".into(),
        Subject::Setting(name) => name.into(),
        Subject::DefaultType { vhost } => format!("the default queue type of {vhost}"),
        Subject::Queue { name, .. } => format!("the queue {name}"),
        Subject::Policy((_, name, _)) => format!("the policy {name}"),
    }
}

fn queue_text(queue: &PartQueue) -> String {
    let kind = queue.kind.as_ref().map_or("classic", |kind| &kind.value);
    format!("{kind} {} {} {:?}", queue.durable.value, queue.auto_delete.value, values(&queue.arguments))
}

pub(super) fn policy_text(policy: &Policy) -> String {
    format!("{:?} {} {} {:?}", policy.pattern.as_str(), policy.apply_to, policy.priority, values(&policy.definition))
}

fn values(settings: &Settings) -> Vec<(&String, &String)> {
    settings.entries.iter().map(|(name, entry)| (name, &entry.value)).collect()
}
