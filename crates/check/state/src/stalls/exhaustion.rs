//! Finds the times in which a machine's network card or disk is exhausted, and names their largest users.

use plan::Plan;
use sorted::Map;
use trace::{Name, NodeName, Resource, Usage};

use super::{Key, SECOND};
use crate::describe::resources::{describe_amount, describe_exhaustion, describe_user, limiting_key};
use crate::fold::ClusterState;
use crate::obstacles::Diagnosis;
use crate::story::Statement;

/// A shorter saturation is a burst, and gets no line.
const MIN_SATURATION_NS: u64 = 5 * SECOND;
/// A saturation continues over a pause that is shorter than this.
const MAX_PAUSE_NS: u64 = 3 * SECOND;
/// A disk gets a line when it first becomes this full.
const FILLING_PERCENT: u64 = 80;

/// A time in which a rate was at its limit, in nanoseconds.
struct Saturation {
    node: Name,
    from: u64,
    /// `None` while it lasts.
    to: Option<u64>,
    /// The first measurement.
    first: Usage,
    /// The sum of each user over the measurements in which it was the largest, and the sum of those measurements.
    users: Map<Name, (u64, u64)>,
}

#[derive(Default)]
pub(super) struct Exhaustion {
    saturations: Vec<Saturation>,
    /// The line of each disk that has been filling or, with `true`, full, with its time.
    disks: Map<(Name, bool), (u64, Statement)>,
}

impl Exhaustion {
    pub fn observe(&mut self, node: Name, usage: &Usage, at: u64) {
        if usage.resource == Resource::DiskSpace {
            return self.observe_space(node, usage, at);
        }
        // A measurement describes the second before it.
        let at = at.saturating_sub(SECOND);
        let latest = self.saturations.iter().rposition(|it| it.node == node && it.first.resource == usage.resource);
        let open = latest.filter(|index| self.saturations[*index].to.is_none_or(|to| at - to < MAX_PAUSE_NS));
        if !usage.is_exhausted() {
            if let Some(index) = open {
                self.saturations[index].to.get_or_insert(at);
            }
            return;
        }
        let index = open.unwrap_or_else(|| {
            self.saturations.push(Saturation { node, from: at, to: None, first: *usage, users: Map::new() });
            self.saturations.len() - 1
        });
        let saturation = &mut self.saturations[index];
        saturation.to = None;
        if let Some((user, amount)) = usage.largest_user {
            let (of_user, of_all) = saturation.users.entry(user).or_default();
            *of_user += amount;
            *of_all += usage.used;
        }
    }

    fn observe_space(&mut self, node: Name, usage: &Usage, at: u64) {
        if usage.percent() < FILLING_PERCENT {
            return;
        }
        self.disks.entry((node, usage.is_exhausted())).or_insert_with(|| {
            let state = if usage.is_exhausted() {
                describe_exhaustion(usage.resource).to_owned()
            } else {
                format!("has filled {}% of its disk", usage.percent())
            };
            (at, statement(node, &state, usage))
        });
    }

    /// The lines of the story, with their times. `end` is the time of the last event.
    pub fn finish(self, end: u64) -> impl Iterator<Item = (u64, Statement)> {
        let saturations = self.saturations.into_iter().filter_map(move |saturation| {
            let duration = saturation.to.unwrap_or(end).saturating_sub(saturation.from);
            if duration < MIN_SATURATION_NS {
                return None;
            }
            let mut usage = saturation.first;
            if let Some((user, (of_user, of_all))) = saturation.users.iter().max_by_key(|(_, (of_user, _))| *of_user) {
                (usage.largest_user, usage.used) = (Some((*user, *of_user)), *of_all);
            }
            let state = format!("{} for {} s", describe_exhaustion(usage.resource), duration / SECOND);
            Some((saturation.from, statement(saturation.node, &state, &usage)))
        });
        saturations.chain(self.disks.into_values())
    }
}

fn statement(node: Name, state: &str, usage: &Usage) -> Statement {
    let user = describe_user(usage).map(|user| format!(": {user}")).unwrap_or_default();
    Statement::Sentence { subject: node.to_string(), predicate: format!("{state}{user} ({})", describe_limit(usage)) }
}

fn describe_limit(usage: &Usage) -> String {
    format!("{} is {}", limiting_key(usage.resource), describe_amount(usage.resource, usage.capacity))
}

/// Completes the diagnosis of a stall. A full disk is behind whatever else stops the client, and a saturation explains a stall
/// without another cause.
pub(super) fn add_to(diagnosis: Option<Diagnosis>, key: &Key, plan: &Plan, state: &ClusterState) -> Option<Diagnosis> {
    let Some(diagnosis) = diagnosis else { return diagnose(key, plan, state) };
    match find(key, plan, state, |resource| resource == Resource::DiskSpace) {
        Some(full_disk) => Some(diagnosis.held_by(Some(full_disk.describe()))),
        None => Some(diagnosis),
    }
}

/// An exhausted resource of the client, or of a node that has its topic or queue.
pub(super) fn diagnose(key: &Key, plan: &Plan, state: &ClusterState) -> Option<Diagnosis> {
    find(key, plan, state, |_| true)
}

fn find(key: &Key, plan: &Plan, state: &ClusterState, is_wanted: fn(Resource) -> bool) -> Option<Diagnosis> {
    let is_involved = |node: Name| {
        let group = NodeName::of(node).group();
        if plan.producers.iter().any(|it| it.name == group) || plan.consumers.iter().any(|it| it.name == group) {
            let is_member = |it: &plan::Consumer| it.name == group && it.group.as_deref() == Some(key.subject.as_str());
            return group == key.subject.as_str() || plan.consumers.iter().any(is_member);
        }
        let partitions = state.partitions.iter().filter(|(partition, _)| partition.topic == key.target);
        let mut replicas = partitions.flat_map(|(_, partition)| partition.replicas.keys()).peekable();
        replicas.peek().is_none() || replicas.any(|replica| trace::broker_name(*replica) == node)
    };
    let mut exhausted =
        state.resources.iter().filter(|((_, resource), state)| is_wanted(*resource) && state.usage.is_exhausted());
    let ((node, _), resource) = exhausted.find(|((node, _), _)| is_involved(*node))?;
    let usage = &resource.usage;
    let words = format!("{node} {} ({})", describe_exhaustion(usage.resource), describe_limit(usage));
    Some(Diagnosis::new(resource.event, words).held_by(describe_user(usage)))
}
