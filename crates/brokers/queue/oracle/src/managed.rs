//! Records the orders that an operator gives over a broker's management API, and the removals that each has caused.

use plan::{Queue, Value};
use sorted::{Map, Set};
use trace::{Event, EventId, EventKind, Name, RemovalReason};

use super::{BrokerContext, MessageLife, MessageStep, StepKind};

/// The time for which a queue may keep its earlier arguments, since its broker learns of a policy after the metadata's
/// leader. In nanoseconds.
const POLICY_LAG: u64 = 5_000_000_000;

#[derive(Default)]
pub(crate) struct Managed {
    published: Set<u64>,
    /// Each fetch without a requeue, by queue and message, with the reason of the removal that it causes.
    fetches: Map<(Name, u64), Vec<(EventId, RemovalReason)>>,
    /// The requests that have neither had their effect nor ended.
    pending: Vec<Request>,
    /// The queue, broker and time of each ordered purge. A purge removes its messages in one step.
    purges: Set<(Name, Name, u64)>,
    /// The event of each ordered deletion.
    deletions: Set<EventId>,
    /// The successors of each queue's declaration in the plan.
    revisions: Map<Name, Vec<Revision>>,
    /// The highest index of a change of the metadata. A new leader may repeat earlier ones.
    index: u64,
}

/// A request to purge or delete a queue.
struct Request {
    operation: Name,
    queue: Name,
    /// The broker and its client.
    origin: (Name, Name),
}

/// A queue with the arguments that one change of the metadata has given it.
struct Revision {
    event: EventId,
    at: u64,
    index: u64,
    spec: Queue,
}

impl Managed {
    pub fn observe(&mut self, event: &Event, context: &BrokerContext) {
        match event.kind {
            EventKind::ManagementRequested { peer, operation, queue, message } => {
                let origin = (event.node, peer);
                let mut fetch = |reason| self.fetches.entry((queue, message)).or_default().push((event.id, reason));
                match operation.as_str() {
                    "get" => fetch(RemovalReason::Acked),
                    "reject" => fetch(RemovalReason::Rejected),
                    "publish" => _ = self.published.insert(message),
                    "end" => _ = self.take_pending(&|it| (it.queue, it.origin) == (queue, origin)),
                    _ => self.pending.push(Request { operation, queue, origin }),
                }
            }
            EventKind::MessageRemoved { queue, reason: RemovalReason::Purged, .. } => {
                let purge = (queue, event.node, event.at);
                if !self.purges.contains(&purge) && self.fulfil("purge", queue) {
                    self.purges.insert(purge);
                }
            }
            EventKind::QueueDeleted { queue, reason, index } => {
                if reason.as_str() == "client" && self.fulfil("delete", queue) {
                    self.deletions.insert(event.id);
                }
                self.pending.retain(|request| request.queue != queue);
                self.index = self.index.max(index);
            }
            EventKind::QueueDeclared { queue, index, .. } if self.revisions.contains_key(&queue) => {
                context.queue(queue).into_iter().for_each(|planned| _ = self.revise(queue, planned, event, index));
            }
            // Only a program can change a policy.
            EventKind::QueueArgumentChanged { .. } if !context.programs.is_empty() => self.on_argument(event, context),
            _ => {}
        }
    }

    /// Removes the oldest pending request that matches, and returns whether there was one.
    fn take_pending(&mut self, matches: &dyn Fn(&Request) -> bool) -> bool {
        self.pending.iter().position(matches).map(|index| self.pending.remove(index)).is_some()
    }

    fn fulfil(&mut self, operation: &str, queue: Name) -> bool {
        self.take_pending(&|request| request.queue == queue && request.operation.as_str() == operation)
    }

    fn on_argument(&mut self, event: &Event, context: &BrokerContext) {
        let EventKind::QueueArgumentChanged { queue, argument, is_set, value, index } = event.kind else { return };
        let Some(current) = self.specs(queue, context, event.at, event.id).first().map(|it| (*it).clone()) else {
            return;
        };
        let Some(spec) = self.revise(queue, &current, event, index) else { return };
        let is_name = argument.as_str().starts_with("x-dead-letter-");
        let number = value.as_str().parse().ok().filter(|_| !is_name);
        let value = number.map_or_else(|| Value::Text(value.to_string()), Value::Integer);
        spec.arguments.remove(argument.as_str());
        spec.arguments.extend(is_set.then(|| (argument.to_string(), value)));
    }

    /// The queue's revision for the change at `index`, which begins as `base`; `None` if a later change is known.
    fn revise(&mut self, queue: Name, base: &Queue, event: &Event, index: u64) -> Option<&mut Queue> {
        if index < self.index {
            return None;
        }
        self.index = index;
        let revisions = self.revisions.entry(queue).or_default();
        if revisions.last().is_none_or(|last| last.index != index) {
            revisions.push(Revision { event: event.id, at: event.at, index, spec: base.clone() });
        }
        revisions.last_mut().map(|last| &mut last.spec)
    }

    /// The declarations under which a queue of the plan may have acted from the time `from` to the event, latest first.
    pub fn specs<'a>(&'a self, queue: Name, context: &'a BrokerContext, from: u64, until: EventId) -> Vec<&'a Queue> {
        let mut specs = Vec::new();
        for revision in self.revisions.get(&queue).into_iter().flatten().rev().filter(|it| it.event < until) {
            specs.push(&revision.spec);
            if revision.at.saturating_add(POLICY_LAG) < from {
                return specs;
            }
        }
        specs.extend(context.queue(queue));
        specs
    }

    /// Whether the API has published a message with this id. No oracle follows such a message.
    pub fn has_published(&self, message: u64) -> bool {
        self.published.contains(&message)
    }

    /// Whether a request has caused this `QueueDeleted`.
    pub fn has_deleted(&self, deletion: EventId) -> bool {
        self.deletions.contains(&deletion)
    }

    /// Whether a purge or a fetch over the API has caused this step, which is a removal.
    pub fn has_removed(&self, life: &MessageLife, removal: &MessageStep) -> bool {
        let (Some(queue), StepKind::Removed(reason, _)) = (removal.queue, removal.kind) else { return false };
        if reason == RemovalReason::Purged {
            return self.purges.contains(&(queue, removal.node, removal.at));
        }
        // A classic queue removes a message before the API has it, so the two events of a delivery have either order.
        let is_same_delivery = |fetch: EventId| {
            let between = fetch.min(removal.event)..fetch.max(removal.event);
            let mut steps = life.steps_in(queue).filter(|step| between.contains(&step.event));
            !steps.any(|step| matches!(step.kind, StepKind::Assigned | StepKind::Requeued))
        };
        let mut fetches = self.fetches.get(&(queue, life.id)).into_iter().flatten();
        fetches.any(|(fetch, caused)| *caused == reason && is_same_delivery(*fetch))
    }
}
