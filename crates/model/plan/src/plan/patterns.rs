//! Matches the names of topics and queues against patterns such as `orders-*`, also in a condition such as `blocked(*) > 45s`.

use crate::{Bounds, Condition, Plan, Problem, Target};

/// A condition with one name in place of its pattern.
#[derive(Clone, Debug, PartialEq)]
pub struct Instance {
    /// The topic or queue. `None` if the condition had no pattern.
    pub name: Option<String>,
    /// The condition on that name.
    pub condition: Condition,
}

impl Plan {
    /// The conditions for which an entry of `never` stands.
    pub fn instances_of_never(&self, entry: &Condition) -> Vec<Instance> {
        self.instances(entry, |bounds, it| bounds.always_false(it).is_none())
    }

    /// The conditions for which an entry of `eventually` stands.
    pub fn instances_of_eventually(&self, entry: &Condition) -> Vec<Instance> {
        self.instances(entry, |bounds, it| bounds.always_true(it).is_none())
    }

    /// A pattern skips the names for which its condition cannot fail, such as a topic without a producer, unless that leaves none.
    fn instances(&self, entry: &Condition, can_fail: fn(&Bounds<'_>, &Condition) -> bool) -> Vec<Instance> {
        let Some(pattern) = entry.patterns().pop() else {
            return vec![Instance { name: None, condition: entry.clone() }];
        };
        let topics = self.topics().iter().map(|topic| topic.name.as_str());
        let names = topics.chain(self.queueing().queues.iter().map(|queue| queue.name.as_str()));
        let instance = |name: &str| Instance { name: Some(name.to_owned()), condition: entry.with_name(name) };
        let mut all: Vec<Instance> = select(&pattern, &Vec::from_iter(names)).into_iter().map(instance).collect();
        let bounds = Bounds { plan: self, is_written: &|topic, _| self.has_writer(topic) };
        if all.iter().any(|it| can_fail(&bounds, &it.condition)) {
            all.retain(|it| can_fail(&bounds, &it.condition));
        }
        all
    }
}

impl Condition {
    /// The different patterns in the condition. A valid one has at most one.
    pub fn patterns(&self) -> Vec<String> {
        let mut patterns = Vec::new();
        self.clone().for_each_pattern(&mut |pattern| patterns.push(pattern.clone()));
        patterns.dedup();
        patterns
    }

    /// The condition with this name in place of its pattern.
    pub fn with_name(&self, name: &str) -> Condition {
        let mut instance = self.clone();
        instance.for_each_pattern(&mut |pattern| name.clone_into(pattern));
        instance
    }

    fn for_each_pattern(&mut self, visit: &mut dyn FnMut(&mut String)) {
        match self {
            Condition::Compare(comparison) => {
                name_in(&mut comparison.target).filter(|it| is_pattern(it)).into_iter().for_each(visit)
            }
            Condition::Not(inner) => inner.for_each_pattern(visit),
            Condition::All(parts) | Condition::Any(parts) => parts.iter_mut().for_each(|it| it.for_each_pattern(visit)),
        }
    }
}

fn name_in(target: &mut Target) -> Option<&mut String> {
    match target {
        Target::Name(name) | Target::Partition(name, _) | Target::EveryPartition(name) => Some(name),
        Target::Error(inner, _) => name_in(inner),
        Target::Cluster | Target::Events(..) => None,
    }
}

/// Whether a name has a `*`.
pub fn is_pattern(text: &str) -> bool {
    text.contains('*')
}

/// Whether a name has these literal parts in this order, with any text between them.
pub fn has_parts(name: &str, parts: &[&str]) -> bool {
    let [first, middle @ .., last] = parts else { return parts == [name] };
    let Some(mut rest) = name.strip_prefix(first).and_then(|rest| rest.strip_suffix(last)) else { return false };
    for part in middle {
        let Some(found) = rest.find(part) else { return false };
        rest = &rest[found + part.len()..];
    }
    true
}

/// The topics of Kafka and its tools begin with `_`, so a leading `*` skips those.
fn matches(pattern: &str, name: &str) -> bool {
    let is_hidden = name.starts_with('_') && pattern.starts_with('*');
    !is_hidden && has_parts(name, &Vec::from_iter(pattern.split('*')))
}

/// The names that match. A queue's name may have a `*`, and then stands only for that queue.
fn select<'n>(pattern: &str, names: &[&'n str]) -> Vec<&'n str> {
    if let Some(name) = names.iter().find(|name| **name == pattern) {
        return vec![name];
    }
    names.iter().copied().filter(|name| matches(pattern, name)).collect()
}

/// The names that match.
///
/// # Errors
/// If there is none. `kind` is the word for them in the message.
pub fn matching<'n>(pattern: &str, kind: &str, names: &[&'n str]) -> Result<Vec<&'n str>, Problem> {
    let found = select(pattern, names);
    if !found.is_empty() {
        return Ok(found);
    }
    let help = match names.first() {
        Some(name) => format!("`*` matches any text, except a leading `_`; the first {kind} is `{name}`"),
        None => format!("the scenario has no {kind}"),
    };
    Err(Problem::with_help(format!("no {kind} matches `{pattern}`"), help))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_star_matches_any_text_except_a_leading_underscore() {
        let names = ["mail", "mail-eu", "email", "_schemas", "__consumer_offsets"];
        let found = |pattern| matching(pattern, "topic", &names).unwrap_or_default();
        assert_eq!(found("*"), ["mail", "mail-eu", "email"]);
        assert_eq!(found("mail*"), ["mail", "mail-eu"]);
        assert_eq!(found("*ai*u"), ["mail-eu"]);
        assert_eq!(found("_s*"), ["_schemas"]);
        assert!(found("mail*l").is_empty());
    }
}
