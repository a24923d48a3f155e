//! Changes the arguments of a queue through policies where possible, because only a policy changes an existing queue.

use std::sync::Arc;

use super::additions::json_value;
use super::changes::{removal, set};
use super::{Additions, Changed, Cluster, Pattern, Policy, PolicyName, Queue, QueueType, policies};
use crate::{EditKind, EditSite, Settings};

const LENGTHS: [&str; 2] = ["max-length", "max-length-bytes"];

impl PolicyName {
    pub(super) fn of(policy: &Policy) -> PolicyName {
        PolicyName { vhost: policy.vhost.clone(), name: policy.name.clone(), is_operator: policy.is_operator }
    }
}

impl Cluster {
    /// The place for declarations that concern a queue. A queue that no file declares has none.
    pub(super) fn additions(&self, queue: &Queue) -> Option<Arc<Additions>> {
        queue.origin.location()?;
        queue.declaration.sites.additions.clone().or_else(|| self.topology.additions.clone())
    }

    /// Sets `overflow` in the policy that limits the length, unless the queue's own argument would override it.
    pub(super) fn set_overflow(&mut self, index: usize, value: &str, changed: &mut Changed) {
        let queue = &self.queues[index];
        if queue.arguments.value("x-overflow") == Some(value) {
            return;
        }
        let has_argument = queue.declaration.arguments.get("x-overflow").is_some();
        let decides = |policy: &Arc<Policy>| {
            let has = |key: &str| policy.definition.get(key).is_some();
            match has_argument {
                true => has("overflow") && queue.kind.value == QueueType::Quorum,
                false => has("overflow") || LENGTHS.into_iter().any(has),
            }
        };
        match policies::winner(queue, false).filter(decides) {
            Some(policy) => self.edit_policy(index, &policy, &[("overflow", value)], changed),
            None => self.set_keys(index, &[("overflow", value)], changed),
        }
    }

    /// Sets keys for one queue: in a policy of its own, or else as arguments. Policies are not merged, so a new one
    /// repeats the keys of the one that applies now, which is possible only if all their values were read.
    pub(super) fn set_keys(&mut self, index: usize, keys: &[(&str, &str)], changed: &mut Changed) {
        let queue = &self.queues[index];
        if keys.iter().all(|(key, _)| queue.declaration.arguments.get(&format!("x-{key}")).is_none()) {
            let current = policies::winner(queue, false);
            if let Some(own) = current.as_ref().filter(|policy| policy.pattern.name().is_some()) {
                return self.edit_policy(index, own, keys, changed);
            }
            let mut definition = current.as_ref().map(|policy| policy.definition.clone()).unwrap_or_default();
            keys.iter().for_each(|(key, value)| set(&mut definition, key, value));
            if definition.entries.keys().all(|key| policies::is_argument(key))
                && self.add_policy(index, definition, changed)
            {
                return changed.replaced_policies.extend(current.as_deref().map(PolicyName::of));
            }
        }
        for (key, value) in keys {
            changed.set_argument(&mut self.queues[index], &format!("x-{key}"), value);
        }
    }

    /// Gives a new queue a policy of its own, if another would drop its messages or pass them on.
    pub(super) fn exempt_from_limits(&mut self, index: usize, changed: &mut Changed) {
        let harmful = || LENGTHS.into_iter().chain(["message-ttl", "expires", "dead-letter-exchange"]);
        let current = policies::winner(&self.queues[index], false);
        if current.is_some_and(|policy| harmful().any(|key| policy.definition.get(key).is_some())) {
            // A policy needs a key, and this one has no effect without a limit.
            let mut definition = Settings::default();
            set(&mut definition, "overflow", "reject-publish");
            self.add_policy(index, definition, changed);
        }
    }

    /// Removes arguments from the policies that apply to a queue. RabbitMQ refuses a policy without keys, so such a
    /// policy is deleted, and the next one applies.
    pub(super) fn remove_keys(&mut self, index: usize, arguments: &[&str], changed: &mut Changed) {
        let is_removed = |key: &String| arguments.iter().any(|name| name.strip_prefix("x-") == Some(key));
        let with_key = |queue: &Queue| {
            let mut winners = [false, true].into_iter().filter_map(|is_operator| policies::winner(queue, is_operator));
            winners.find(|policy| policy.definition.entries.keys().any(is_removed))
        };
        while let Some(policy) = with_key(&self.queues[index]) {
            let (queue, mut new) = (&self.queues[index], Policy::clone(&policy));
            new.definition.entries.retain(|key, _| !is_removed(key));
            let is_deleted = new.definition.entries.is_empty();
            if is_deleted {
                let edit = policy.deletion.as_ref().map(|site| site.edit("", ""));
                changed.add(edit, queue, || format!("delete the policy {}", policy.name));
                changed.deleted_policies.insert(PolicyName::of(&policy));
            } else {
                for (key, entry) in policy.definition.entries.iter().filter(|(key, _)| is_removed(key)) {
                    let edit = removal(policy.removal.as_ref(), key, entry);
                    changed.add(edit, queue, || format!("remove {key} from the policy {}", policy.name));
                }
            }
            self.replace_policy(index, &policy, (!is_deleted).then_some(new), changed);
        }
    }

    fn edit_policy(&mut self, index: usize, policy: &Policy, keys: &[(&str, &str)], changed: &mut Changed) {
        let mut new = policy.clone();
        for (key, value) in keys {
            let edit = policy.definition.edit(key, &json_value(key, value));
            changed
                .add(edit, &self.queues[index], || format!("set {key} to \"{value}\" in the policy {}", policy.name));
            set(&mut new.definition, key, value);
        }
        self.replace_policy(index, policy, Some(new), changed);
    }

    /// Replaces or deletes a policy of the queue `index`, for all queues that it matches.
    fn replace_policy(&mut self, index: usize, old: &Policy, new: Option<Policy>, changed: &mut Changed) {
        let (new, has_mirrors) = (new.map(Arc::new), self.is_before_4());
        let is_shared = old.pattern.name().is_none();
        let candidates = if is_shared { &mut self.queues[..] } else { &mut self.queues[index..=index] };
        for queue in candidates {
            if let Some(position) = queue.policies.0.iter().position(|policy| policy.id() == old.id()) {
                queue.policies.0.splice(position..=position, new.clone());
                policies::apply(queue, has_mirrors);
            }
        }
        if is_shared {
            Arc::make_mut(&mut self.topology).policies.replace(old, new);
            changed.shared_policies.insert(PolicyName::of(old));
        }
    }

    /// Adds a policy for one queue, above all that match it. Returns whether a file has a place for it.
    fn add_policy(&mut self, index: usize, mut definition: Settings, changed: &mut Changed) -> bool {
        let Some(additions) = self.additions(&self.queues[index]) else { return false };
        let (has_mirrors, queue) = (self.is_before_4(), &mut self.queues[index]);
        let mut name = format!("queue-{}", queue.name);
        while self.topology.policies.has_name(&name) || queue.policies.0.iter().any(|policy| policy.name == name) {
            name += "-own";
        }
        // A further change can be made automatically only after the files are read again.
        let location = additions.policy.location.clone();
        let template = format!("set {{name}} to {{value}} in the policy {name}");
        definition.site = Some(EditSite::new(location.clone(), EditKind::Instruction, template));
        definition.entries.values_mut().for_each(|entry| entry.site = None);
        let highest = queue.policies.0.iter().find(|policy| !policy.is_operator);
        let policy = Policy {
            vhost: queue.vhost.clone(),
            name,
            location,
            pattern: Pattern::for_name(&queue.name),
            apply_to: "queues".into(),
            priority: highest.map_or(0, |policy| policy.priority.saturating_add(1)),
            is_operator: false,
            definition,
            removal: None,
            deletion: None,
        };
        changed.edits.push(additions.policy(&policy));
        queue.policies.0.insert(0, Arc::new(policy));
        policies::apply(queue, has_mirrors);
        true
    }
}
