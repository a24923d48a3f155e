//! Defines policies, and selects the one that applies to a queue or an exchange.

use amqp::v091::FieldTable;

use crate::{Queue, QueueKind, VirtualHost};

/// The kinds of entity that a policy applies to.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ApplyTo {
    /// Exchanges and queues.
    All,
    /// Exchanges.
    Exchanges,
    /// Queues of any type.
    Queues,
    /// Classic queues.
    ClassicQueues,
    /// Quorum queues.
    QuorumQueues,
}

/// Settings for the queues or exchanges whose names match a pattern.
#[derive(Clone, PartialEq, Debug)]
pub struct Policy {
    /// The virtual host.
    pub vhost: String,
    /// The policy's name, unique in the virtual host.
    pub name: String,
    /// The pattern for names.
    pub pattern: Pattern,
    /// Only the matching policy with the highest priority applies. Among equals, the first by name applies.
    pub priority: i32,
    /// The kinds of entity.
    pub apply_to: ApplyTo,
    /// The settings, such as `max-length` or `alternate-exchange`.
    pub definition: FieldTable,
}

impl VirtualHost {
    /// Returns the policy that applies to a queue.
    pub fn queue_policy(&self, queue: &Queue) -> Option<&Policy> {
        let of_type = match queue.kind {
            QueueKind::Classic => ApplyTo::ClassicQueues,
            QueueKind::Quorum => ApplyTo::QuorumQueues,
        };
        self.select_policy(&queue.name, &[ApplyTo::All, ApplyTo::Queues, of_type])
    }

    /// Returns the policy that applies to an exchange. The default exchange has none.
    pub fn exchange_policy(&self, name: &str) -> Option<&Policy> {
        self.select_policy(name, &[ApplyTo::All, ApplyTo::Exchanges]).filter(|_| !name.is_empty())
    }

    fn select_policy(&self, name: &str, kinds: &[ApplyTo]) -> Option<&Policy> {
        let applies = |policy: &&Policy| kinds.contains(&policy.apply_to) && policy.pattern.matches(name);
        self.policies.values().rev().filter(applies).max_by_key(|policy| policy.priority)
    }
}

/// The error for a regular expression that [`Pattern`] cannot represent.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("unsupported '{character}' in the pattern '{pattern}': use only text, escaped punctuation and . * + ? ^ $ |")]
pub struct UnsupportedPattern {
    /// The whole pattern.
    pub pattern: String,
    /// The first character that is not supported at its position.
    pub character: char,
}

/// One step of a pattern. `None` stands for any character.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Step {
    Start,
    End,
    One(Option<char>),
    Optional(Option<char>),
    Repeated(Option<char>),
}

/// A regular expression without groups, classes and counts. As in RabbitMQ, a match anywhere in the name is enough.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Pattern {
    source: String,
    alternatives: Vec<Vec<Step>>,
}

impl Pattern {
    /// Parses text, escaped punctuation and `.`, `*`, `+`, `?`, `^`, `$` and `|`.
    pub fn parse(source: &str) -> Result<Pattern, UnsupportedPattern> {
        let (mut alternatives, mut steps) = (Vec::new(), Vec::new());
        let mut characters = source.chars();
        while let Some(character) = characters.next() {
            let unsupported = || UnsupportedPattern { pattern: source.to_owned(), character };
            match character {
                '|' => alternatives.push(std::mem::take(&mut steps)),
                '^' => steps.push(Step::Start),
                '$' => steps.push(Step::End),
                '.' => steps.push(Step::One(None)),
                '*' | '+' | '?' => {
                    let Some(Step::One(expected)) = steps.pop() else { return Err(unsupported()) };
                    steps.extend((character == '+').then_some(Step::One(expected)));
                    steps.push(if character == '?' { Step::Optional(expected) } else { Step::Repeated(expected) });
                }
                '\\' => {
                    let escaped = characters.next().filter(char::is_ascii_punctuation).ok_or_else(unsupported)?;
                    steps.push(Step::One(Some(escaped)));
                }
                '(' | ')' | '[' | ']' | '{' | '}' => return Err(unsupported()),
                _ => steps.push(Step::One(Some(character))),
            }
        }
        alternatives.push(steps);
        Ok(Pattern { source: source.to_owned(), alternatives })
    }

    /// The pattern as it was given.
    pub fn as_str(&self) -> &str {
        &self.source
    }

    /// Returns whether the pattern matches a part of `name`.
    pub fn matches(&self, name: &str) -> bool {
        let name: Vec<char> = name.chars().collect();
        self.alternatives.iter().any(|steps| {
            let everywhere = vec![true; name.len() + 1];
            steps.iter().fold(everywhere, |before, step| step.advance(&before, &name)).contains(&true)
        })
    }
}

impl Step {
    /// Returns the positions in `name` at which a match can be after this step, given those before it.
    fn advance(self, before: &[bool], name: &[char]) -> Vec<bool> {
        let mut after = Vec::with_capacity(before.len());
        for (at, &stays) in before.iter().enumerate() {
            let consumes = |from: &[bool], expected: Option<char>| {
                at > 0 && from[at - 1] && expected.is_none_or(|expected| expected == name[at - 1])
            };
            let is_reached = match self {
                Step::Start => stays && at == 0,
                Step::End => stays && at == name.len(),
                Step::One(expected) => consumes(before, expected),
                Step::Optional(expected) => stays || consumes(before, expected),
                Step::Repeated(expected) => stays || consumes(&after, expected),
            };
            after.push(is_reached);
        }
        after
    }
}
