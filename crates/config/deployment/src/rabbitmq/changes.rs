//! Changes queues, and gives the edits after which the files describe the changed cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::additions::json_value;
use super::settings::GROUP_SIZE;
use super::{Cluster, Declaration, Queue, QueueType, arguments, dead_letters, policies};
use crate::{Edit, EditKind, EditSite, Origin, Settings, Sourced};

const GROUP_SIZE_ARGUMENT: &str = "x-quorum-initial-group-size";

/// The result of a change of queues.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Changed {
    /// The edits of the files.
    pub edits: Vec<Edit>,
    /// The labels of the queues whose declaration has changed. A running broker keeps the old one.
    pub redeclared: BTreeSet<String>,
    /// The arguments that the queues' new type does not accept, and that are given up.
    pub dropped_arguments: BTreeSet<String>,
    /// The policies that have changed and may apply to other queues too.
    pub shared_policies: BTreeSet<PolicyName>,
    /// The policies that no longer apply to the queues. Their simulated keys are repeated.
    pub replaced_policies: BTreeSet<PolicyName>,
    /// The policies that are removed. An import does not remove them from a running broker.
    pub deleted_policies: BTreeSet<PolicyName>,
}

/// Identifies a policy.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct PolicyName {
    /// The virtual host.
    pub vhost: String,
    /// The name in its virtual host.
    pub name: String,
    /// Whether this is an operator policy.
    pub is_operator: bool,
}

impl Changed {
    /// Adds an edit. Without one, an instruction keeps the other edits from passing for the whole change.
    pub(super) fn add(&mut self, edit: Option<Edit>, queue: &Queue, instruction: impl FnOnce() -> String) {
        let location = queue.origin.location().or(queue.kind.site.as_ref().map(|site| &site.location));
        self.edits.extend(edit.or_else(|| Some(Edit::new(location?.clone(), EditKind::Instruction, instruction()))));
    }

    /// Sets an argument in a queue's declaration.
    pub(super) fn set_argument(&mut self, queue: &mut Queue, name: &str, value: &str) {
        let edit = queue.declaration.arguments.edit(name, &json_value(name, value));
        self.add(edit, queue, || format!("declare {} with {name} = \"{value}\"", queue.name));
        set(&mut Arc::make_mut(&mut queue.declaration).arguments, name, value);
        self.redeclared.insert(queue.label.clone());
    }

    /// Removes an argument from a queue's declaration, if that has it.
    pub(super) fn remove_argument(&mut self, queue: &mut Queue, name: &str) {
        let Some(entry) = queue.declaration.arguments.get(name) else { return };
        let edit = removal(queue.declaration.sites.removal.as_ref(), name, entry);
        self.add(edit, queue, || format!("declare {} without {name}", queue.name));
        Arc::make_mut(&mut queue.declaration).arguments.entries.remove(name);
        self.redeclared.insert(queue.label.clone());
    }
}

/// The edit that removes an entry, shown at the entry's own line.
pub(super) fn removal(site: Option<&EditSite>, name: &str, entry: &Sourced<String>) -> Option<Edit> {
    let location = entry.origin.location()?.clone();
    let operations = site.map(|site| site.edit(name, "").operations).unwrap_or_default();
    Some(Edit { operations, ..Edit::new(location, EditKind::Instruction, format!("remove {name}")) })
}

/// Sets a value, and keeps the place where it is written.
pub(super) fn set(settings: &mut Settings, name: &str, value: &str) {
    let added = || Sourced::assumed(String::new(), "a fix sets it");
    settings.entries.entry(name.into()).or_insert_with(added).value = value.into();
}

impl Cluster {
    /// Makes queues durable quorum queues. The limits and routes of a policy that no longer applies become arguments.
    pub fn make_quorum(&mut self, labels: &[String]) -> Changed {
        self.change(labels, |cluster, index, changed| {
            let (has_mirrors, version) = (cluster.is_before_4(), &cluster.version.value);
            let queue = &mut cluster.queues[index];
            if queue.kind.value == QueueType::Quorum {
                return;
            }
            let (before, policy) = (queue.arguments.clone(), policies::winner(queue, false));
            let edit = queue.kind.site.as_ref().map(|site| site.edit("x-queue-type", "\"quorum\""));
            changed.add(edit, queue, || format!("declare {} as a quorum queue", queue.name));
            for (flag, name, value) in [(&queue.durable, "durable", true), (&queue.auto_delete, "auto-delete", false)] {
                if flag.value != value {
                    let edit = flag.site.as_ref().map(|site| site.edit("", &value.to_string()));
                    changed.add(edit, queue, || format!("declare {} with {name} = {value}", queue.name));
                }
            }
            (queue.durable.value, queue.auto_delete.value) = (true, false);
            Arc::make_mut(&mut queue.declaration).kind.value = QueueType::Quorum;
            changed.redeclared.insert(queue.label.clone());
            let names = queue.declaration.arguments.entries.keys().chain(before.entries.keys());
            let rejected: Vec<String> = names.filter(|it| !arguments::quorum_accepts(it, version)).cloned().collect();
            rejected.iter().for_each(|name| changed.remove_argument(queue, name));
            policies::apply(queue, has_mirrors);
            for (name, entry) in before.entries.iter().filter(|(name, _)| !rejected.contains(name)) {
                if queue.arguments.get(name).is_none() {
                    changed.set_argument(queue, name, &entry.value);
                }
            }
            changed.dropped_arguments.extend(rejected);
            let replaced = policy.filter(|old| policies::winner(queue, false).is_none_or(|new| new.id() != old.id()));
            changed.replaced_policies.extend(replaced.as_deref().map(PolicyName::of));
        })
    }

    /// Sets the number of members with which quorum queues are created, where the files set it now.
    pub fn set_group_size(&mut self, labels: &[String], members: u32) -> Changed {
        let members = members.to_string();
        self.change(labels, |cluster, index, changed| {
            let queue = &mut cluster.queues[index];
            if queue.arguments.get(GROUP_SIZE_ARGUMENT).is_some() || cluster.settings.get(GROUP_SIZE).is_none() {
                changed.set_argument(queue, GROUP_SIZE_ARGUMENT, &members);
            } else if cluster.settings.value(GROUP_SIZE) != Some(&members) {
                changed.add(cluster.settings.edit(GROUP_SIZE, &members), queue, || format!("{GROUP_SIZE} = {members}"));
                set(&mut cluster.settings, GROUP_SIZE, &members);
            }
        })
    }

    /// Makes queues refuse messages when they are full.
    pub fn reject_when_full(&mut self, labels: &[String]) -> Changed {
        self.change(labels, |cluster, index, changed| cluster.set_overflow(index, "reject-publish", changed))
    }

    /// Removes arguments, such as `x-expires`, from queues and from the policies that apply to them.
    pub fn remove_arguments(&mut self, labels: &[String], names: &[&str]) -> Changed {
        self.change(labels, |cluster, index, changed| {
            names.iter().for_each(|name| changed.remove_argument(&mut cluster.queues[index], name));
            cluster.remove_keys(index, names, changed);
        })
    }

    /// Sends the dead letters of each queue that drops them to the quorum queue `NAME.dead`. The default exchange needs
    /// no binding.
    pub fn add_dead_letter_queues(&mut self, labels: &[String]) -> Changed {
        let mut vhosts: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for queue in &self.queues {
            vhosts.entry(queue.name.clone()).or_default().push(queue.vhost.clone());
        }
        self.change(labels, |cluster, index, changed| {
            let source = &cluster.queues[index];
            if source.dead_letter_queue.is_some() || source.holds_dead_letters {
                return;
            }
            let name = format!("{}.dead", source.name);
            let namesakes = vhosts.get(&name).map(Vec::as_slice).unwrap_or_default();
            if !namesakes.contains(&source.vhost) {
                let is_unique = namesakes.is_empty() && source.label == source.name;
                let label = if is_unique { name.clone() } else { format!("{name}@{}", source.vhost) };
                cluster.declare_quorum_queue(index, &name, label, changed);
            }
            cluster.set_keys(index, &[("dead-letter-exchange", ""), ("dead-letter-routing-key", &name)], changed);
        })
    }

    /// Declares a queue without limits beside another.
    fn declare_quorum_queue(&mut self, beside: usize, name: &str, label: String, changed: &mut Changed) {
        let source = &self.queues[beside];
        let edit = self.additions(source).map(|additions| additions.quorum_queue(&source.vhost, name));
        let edit = edit.or_else(|| Some(source.declaration.sites.dead_letter_queue.as_ref()?.edit("", "")));
        changed.add(edit, source, || format!("declare the durable quorum queue {name}"));
        let origin = Origin::Assumed("a fix declares it".into());
        let kind = Sourced { value: QueueType::Quorum, origin: origin.clone(), site: None };
        let declaration = Declaration { kind, arguments: Settings::default(), sites: source.declaration.sites.clone() };
        let mut queue = Queue {
            label,
            name: name.into(),
            durable: Sourced { value: true, origin: origin.clone(), site: None },
            auto_delete: Sourced { value: false, origin, site: None },
            declaration: Arc::new(declaration),
            policies: super::MatchingPolicies(self.topology.policies.matching(&source.vhost, name)),
            ..source.clone()
        };
        policies::apply(&mut queue, self.is_before_4());
        self.queues.push(queue);
        self.exempt_from_limits(self.queues.len() - 1, changed);
    }

    /// Calls `change` with the index of each queue, and then derives the effective arguments and the routes again.
    fn change(&mut self, labels: &[String], mut change: impl FnMut(&mut Cluster, usize, &mut Changed)) -> Changed {
        let (labels, has_mirrors) = (BTreeSet::from_iter(labels), self.is_before_4());
        let mut changed = Changed::default();
        for index in 0..self.queues.len() {
            if labels.contains(&self.queues[index].label) {
                change(self, index, &mut changed);
                policies::apply(&mut self.queues[index], has_mirrors);
            }
        }
        dead_letters::resolve(&self.topology, &mut self.queues);
        changed
    }
}
