//! Changes settings, so that the edited files describe the cluster that is simulated after a remedy.

use std::collections::BTreeSet;
use std::fmt;

use deployment::kafka::{Cluster, Node, Role, Topic};
use deployment::{Edit, Origin, Settings, Sourced};
use plan::Scope;

use super::context::{SET_BY_REMEDY, is_stand_in};
use super::draft::{Draft, by_hand};
use super::{Context, rollout};
use crate::kafka::effective::{self, DEFAULT_REPLICATION, MIN_ISR, brokers, inherits_replication, replication_setting};
use crate::kafka::text::{list, names};

/// The value that a remedy wants. A value that meets a bound stays, so that no remedy shortens a longer retention.
#[derive(Clone, Copy)]
pub(super) enum Target {
    Exactly(&'static str),
    /// A negative value means no limit, and meets this bound too.
    AtLeast(i64),
    AtMost(i64),
}

impl Target {
    fn is_met_by(self, text: &str) -> bool {
        match self {
            Target::Exactly(value) => text == value,
            Target::AtLeast(bound) => text.parse().is_ok_and(|value: i64| value < 0 || value >= bound),
            Target::AtMost(bound) => text.parse().is_ok_and(|value: i64| value <= bound),
        }
    }
}

impl fmt::Display for Target {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Target::Exactly(value) => value.fmt(formatter),
            Target::AtLeast(bound) | Target::AtMost(bound) => bound.fmt(formatter),
        }
    }
}

impl<'a> Draft<'a> {
    /// Changes a setting on all nodes that read it.
    pub fn set_on_brokers(self, name: &'static str, target: Target) -> Self {
        self.set_on_each_broker(move |_| (name, target))
    }

    /// As [`Draft::set_on_brokers`], for a setting whose name and unit depend on the node.
    pub fn set_on_each_broker(mut self, wanted: impl Fn(&Node) -> (&'static str, Target) + 'static) -> Self {
        let cluster = self.cluster;
        let has_elr = effective::has_elr(cluster);
        let needed = move |node: &Node| {
            let (name, target) = wanted(node);
            let is_affected = match node.role {
                Role::Broker | Role::Combined => true,
                // A controller creates the topics that ask for the default, and tracks the eligible leader replicas.
                Role::Controller => {
                    node.settings.get(name).is_some() || name == DEFAULT_REPLICATION || (name == MIN_ISR && has_elr)
                }
                Role::ZooKeeper => false,
            };
            let is_met = || target.is_met_by(&effective::setting(&node.settings, Scope::Broker, name).value);
            (is_affected && !is_met()).then(|| (name, target.to_string()))
        };
        // A controller that no file describes is taken to have the brokers' settings.
        let is_undescribed = |node: &Node| node.role == Role::Controller && node.settings == Settings::default();
        let (undescribed, changed): (Vec<_>, Vec<_>) = (cluster.nodes.iter())
            .filter_map(|node| Some((node, needed(node)?)))
            .partition(|(node, _)| is_undescribed(node));
        let Some((_, (name, value))) = changed.first().cloned() else { return self };
        if !undescribed.is_empty() && changed.iter().any(|(node, _)| node.origin.location().is_some()) {
            self = self.caveat(format!("The controllers read {name} too, and no file describes their settings."));
        }
        let changed_brokers = changed.iter().filter(|(node, _)| node.role.is_broker()).count();
        let owners = match changed_brokers {
            count if count < brokers(cluster).count() => list(&Vec::from_iter(changed.iter().map(|it| &it.0.name))),
            count if count < changed.len() => "all brokers and controllers".to_owned(),
            _ => "all brokers".to_owned(),
        };
        let edits: Vec<Edit> = (changed.iter())
            .filter_map(|(node, (name, value))| edit(&node.settings, name, value, &node.origin))
            .collect();
        let later_steps = (name == MIN_ISR).then(|| rollout::cluster_wide_min_isr(cluster, &edits, &value)).flatten();
        self = self.first_of_all(rollout::before_restart(changed.iter().map(|(node, _)| *node), &edits));
        self.after_deploying(later_steps).change(format!("{name}={value} on {owners}"), edits, move |cluster| {
            let is_heir = |topic: &Topic| replication_setting(topic) == name && inherits_replication(cluster, topic);
            let heirs: Vec<usize> = (0..cluster.topics.len()).filter(|it| is_heir(&cluster.topics[*it])).collect();
            for node in cluster.nodes.iter_mut().filter(|node| !is_undescribed(node)) {
                if let Some((name, value)) = needed(node) {
                    set(&mut node.settings, name, &value);
                }
            }
            for index in heirs {
                let replicas = u32::try_from(effective::lowest(cluster, name).value).unwrap_or(1);
                set_replicas(&mut cluster.topics[index], replicas);
            }
        })
    }

    /// Gives topics a value of their own.
    pub fn set_on_topics(self, topics: &[&Topic], name: &'static str, target: Target) -> Self {
        let topics = changed_topics(self.cluster, topics, name, target);
        if topics.is_empty() {
            return self;
        }
        let value = target.to_string();
        let edits: Vec<Edit> = topics.iter().filter_map(|it| edit(&it.settings, name, &value, &it.origin)).collect();
        let later_steps = rollout::alter_topics(self.cluster, &topics, &edits, name, &value);
        let summary = format!("{name}={value} for {}", names(&topics));
        let apply = for_each(&topics, move |topic| set(&mut topic.settings, name, &value));
        self.for_topics(&topics).after_deploying(later_steps).change(summary, edits, apply)
    }

    /// Changes a setting where the row's topics get it: in their own lines, or else by `on_brokers`.
    pub fn set_for_row(
        mut self,
        context: &Context<'a>,
        (name, target): (&'static str, Target),
        on_brokers: impl FnOnce(Self) -> Self,
    ) -> Self {
        let (owners, heirs) = context.owners_and_heirs(name);
        self = self.set_on_topics(&owners, name, target);
        match heirs.is_empty() {
            true => self,
            false if self.names_topics() => on_brokers(self.for_topics(&heirs)),
            false => on_brokers(self),
        }
    }

    /// Changes the replication factor where topics get it, and lets the cluster place the replicas. `topics` must
    /// include all that share a line with one of them: see [`with_same_replication`].
    pub fn set_replication(mut self, topics: &[&Topic], replicas: u32) -> Self {
        let cluster = self.cluster;
        let (heirs, owners): (Vec<&Topic>, Vec<&Topic>) =
            topics.iter().copied().partition(|topic| inherits_replication(cluster, topic));
        if !owners.is_empty() {
            let edits = owners.iter().filter_map(|topic| {
                let origins = [&topic.replication.origin, &topic.origin];
                let text = || format!("give {} the replication factor {replicas}", topic.name);
                replication_edit(topic, replicas).or_else(|| by_hand(origins, text()))
            });
            let summary = format!("replication factor {replicas} for {}", names(&owners));
            self = self.change(summary, edits, for_each(&owners, move |topic| set_replicas(topic, replicas)));
        }
        let defaults: BTreeSet<(&str, bool)> =
            heirs.iter().map(|topic| (replication_setting(topic), topic.replication.value < replicas)).collect();
        defaults.into_iter().fold(self, |draft, (name, is_raised)| {
            let bound = if is_raised { Target::AtLeast } else { Target::AtMost };
            draft.set_on_brokers(name, bound(replicas.into()))
        })
    }

    /// Changes a setting of the row's producer or consumer. The setting of an assumed client is optional.
    pub fn set_on_client(self, context: &Context<'a>, scope: Scope, name: &'static str, value: impl ToString) -> Self {
        let (client, index, value) = (context.client(scope), context.client_index(scope), value.to_string());
        let summary = format!("{name}={value} for the {} {}", scope.name(), client.name);
        let edit = edit(&client.settings, name, &value, &client.origin);
        self.for_client(&client.name).optional(index.is_none()).change(summary, edit.clone(), move |cluster| {
            let clients = if scope == Scope::Producer { &mut cluster.producers } else { &mut cluster.consumers };
            let index = index.or_else(|| clients.iter().rposition(|known| is_stand_in(known, &client.name)));
            let index = index.unwrap_or_else(|| {
                clients.push(client.clone());
                clients.len() - 1
            });
            for (position, other) in clients.iter_mut().enumerate() {
                if position == index || (edit.is_some() && other.settings.edit(name, &value) == edit) {
                    set(&mut other.settings, name, &value);
                }
            }
        })
    }
}

/// The topics whose setting [`Draft::set_on_topics`] changes.
pub(super) fn changed_topics<'a>(cluster: &'a Cluster, topics: &[&Topic], name: &str, to: Target) -> Vec<&'a Topic> {
    let unmet = topics.iter().copied().filter(|it| !it.settings.value(name).is_some_and(|own| to.is_met_by(own)));
    with_same_edit(cluster, unmet.collect(), |topic| topic.settings.edit(name, &to.to_string()))
}

/// `topics`, with all others that get their replication factor from the same lines.
pub(super) fn with_same_replication<'a>(cluster: &'a Cluster, topics: Vec<&Topic>) -> Vec<&'a Topic> {
    let default = |topic: &Topic| inherits_replication(cluster, topic).then(|| replication_setting(topic));
    with_same_edit(cluster, topics, |topic| default(topic).map(Ok).or_else(|| replication_edit(topic, 0).map(Err)))
}

/// `topics`, with all others that one of their edits changes too, in the order of the cluster.
fn with_same_edit<'a, E: Ord>(
    cluster: &'a Cluster,
    topics: Vec<&Topic>,
    edit: impl Fn(&Topic) -> Option<E>,
) -> Vec<&'a Topic> {
    let names: BTreeSet<&String> = topics.iter().map(|topic| &topic.name).collect();
    let edits: BTreeSet<E> = topics.iter().filter_map(|topic| edit(topic)).collect();
    let shares_edit = |topic: &Topic| !edits.is_empty() && edit(topic).is_some_and(|edit| edits.contains(&edit));
    cluster.topics.iter().filter(|topic| names.contains(&topic.name) || shares_edit(topic)).collect()
}

fn replication_edit(topic: &Topic, replicas: u32) -> Option<Edit> {
    Some(topic.replication.site.as_ref()?.edit("replication.factor", &replicas.to_string()))
}

/// The edit of a setting, or an instruction if it has no place. `owner` is the origin of the node, topic or client.
fn edit(settings: &Settings, name: &str, value: &str, owner: &Origin) -> Option<Edit> {
    let origins = settings.get(name).map(|entry| &entry.origin).into_iter().chain([owner]);
    settings.edit(name, value).or_else(|| by_hand(origins, format!("set {name}={value}")))
}

/// Sets a value, and keeps the place to edit it.
fn set(settings: &mut Settings, name: &str, value: &str) {
    let site = settings.get(name).and_then(|entry| entry.site.clone());
    settings.insert(name, Sourced::assumed(value.to_owned(), SET_BY_REMEDY).with_site(site));
}

fn set_replicas(topic: &mut Topic, replicas: u32) {
    if topic.replication.value != replicas {
        topic.replication = Sourced::assumed(replicas, SET_BY_REMEDY).with_site(topic.replication.site.take());
        topic.assignment.clear();
    }
}

fn for_each<F: Fn(&mut Topic)>(topics: &[&Topic], change: F) -> impl Fn(&mut Cluster) + use<F> {
    let names: BTreeSet<String> = topics.iter().map(|topic| topic.name.clone()).collect();
    move |cluster| cluster.topics.iter_mut().filter(|topic| names.contains(&topic.name)).for_each(&change)
}
