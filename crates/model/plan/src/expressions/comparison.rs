//! Parses and evaluates one comparison of a condition, such as `isr(orders/1) == 1`.

use std::fmt;

use super::call::{Call, quote_name};
use super::function::{Argument, Function, Unit};
use super::vocabulary::{NameKind, Vocabulary};
use crate::diagnostics::diagnostic::unknown;
use crate::{Duration, Problem};

/// `FUNCTION(ARGUMENT) OPERATOR VALUE`, evaluated by [`Comparison::holds`].
#[derive(Clone, Debug, PartialEq)]
pub struct Comparison {
    /// The function on the left-hand side.
    pub function: &'static Function,
    /// The function's argument.
    pub target: Target,
    /// The relation between the function's result and `value`.
    pub operator: Operator,
    /// The right-hand side: a count, or nanoseconds (see [`Function::unit`]).
    pub value: i64,
}

/// The argument of a function in a condition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Target {
    /// The whole cluster: a function without an argument.
    Cluster,
    /// A topic's partition.
    Partition(String, u32),
    /// Each partition of a topic separately: `orders/*`.
    EveryPartition(String),
    /// A topic, client, group, fault or mark, by name.
    Name(String),
    /// Only the errors with this name, of a topic, partition or client: `orders, NOT_ENOUGH_REPLICAS`.
    Error(Box<Target>, String),
    /// The protocol events of a kind, from a time after the start of chaos on: `vote` or `vote, 12s`.
    Events(String, Duration),
}

/// A comparison operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operator {
    /// `==`
    Equal,
    /// `!=`
    NotEqual,
    /// `<`
    Less,
    /// `<=`
    LessOrEqual,
    /// `>`
    Greater,
    /// `>=`
    GreaterOrEqual,
}

/// The view of the running cluster on which conditions are evaluated.
pub trait Metrics {
    /// The function's current value: a count, or nanoseconds. `None` while it is unknown, as for a partition that does
    /// not exist yet. `target` is never `T/*`: [`Comparison::holds`] queries each partition.
    fn value(&self, function: &Function, target: &Target) -> Option<i64>;
    /// The topic's current number of partitions.
    fn partitions(&self, topic: &str) -> Option<u32>;
}

const OPERATORS: [(&str, Operator); 6] = [
    ("==", Operator::Equal),
    ("!=", Operator::NotEqual),
    ("<=", Operator::LessOrEqual),
    (">=", Operator::GreaterOrEqual),
    ("<", Operator::Less),
    (">", Operator::Greater),
];

impl Operator {
    /// Whether `left OPERATOR right`.
    pub fn compare(self, left: i64, right: i64) -> bool {
        match self {
            Operator::Equal => left == right,
            Operator::NotEqual => left != right,
            Operator::Less => left < right,
            Operator::LessOrEqual => left <= right,
            Operator::Greater => left > right,
            Operator::GreaterOrEqual => left >= right,
        }
    }

    /// The logical negation of this operator.
    fn negated(self) -> Operator {
        match self {
            Operator::Equal => Operator::NotEqual,
            Operator::NotEqual => Operator::Equal,
            Operator::Less => Operator::GreaterOrEqual,
            Operator::LessOrEqual => Operator::Greater,
            Operator::Greater => Operator::LessOrEqual,
            Operator::GreaterOrEqual => Operator::Less,
        }
    }
}

impl Target {
    /// The topic `T`, if the target is `T/*`.
    fn every_partition_of(&self) -> Option<&str> {
        match self {
            Target::EveryPartition(topic) => Some(topic),
            Target::Error(inner, _) => inner.every_partition_of(),
            _ => None,
        }
    }

    /// Replaces the `*` of `T/*` with `partition`.
    fn with_partition(&self, partition: u32) -> Target {
        match self {
            Target::EveryPartition(topic) => Target::Partition(topic.clone(), partition),
            Target::Error(inner, error) => Target::Error(Box::new(inner.with_partition(partition)), error.clone()),
            other => other.clone(),
        }
    }
}

impl Comparison {
    /// Evaluates the comparison. Returns `None` while a value is unknown. With `T/*`, every partition must satisfy it.
    pub fn holds(&self, metrics: &dyn Metrics) -> Option<bool> {
        self.for_all_targets(|topic| metrics.partitions(topic), |target| self.holds_for(metrics, target))
    }

    /// Whether `holds` is true for each partition of `T/*`, or for the single target.
    pub(crate) fn for_all_targets(
        &self,
        partitions: impl Fn(&str) -> Option<u32>,
        holds: impl Fn(&Target) -> Option<bool>,
    ) -> Option<bool> {
        let Some(topic) = self.target.every_partition_of() else {
            return holds(&self.target);
        };
        let mut result = Some(true);
        for partition in 0..partitions(topic)? {
            match holds(&self.target.with_partition(partition)) {
                Some(false) => return Some(false),
                Some(true) => {}
                None => result = None,
            }
        }
        result
    }

    /// Each partition of `T/*`, or the single target.
    pub(crate) fn targets(&self, partitions: impl Fn(&str) -> Option<u32>) -> Option<Vec<Target>> {
        let count = self.target.every_partition_of().map_or(Some(1), partitions)?;
        Some((0..count).map(|partition| self.target.with_partition(partition)).collect())
    }

    /// For `T/*`, the comparison that is true if no partition satisfies this one.
    pub(crate) fn for_no_partition(&self) -> Option<Comparison> {
        self.target.every_partition_of().map(|_| Comparison { operator: self.operator.negated(), ..self.clone() })
    }

    fn holds_for(&self, metrics: &dyn Metrics, target: &Target) -> Option<bool> {
        metrics.value(self.function, target).map(|value| self.operator.compare(value, self.value))
    }

    /// Parses the operator and value in `rest`, which follow `call`. `text` is the whole comparison, for error
    /// messages.
    pub(crate) fn parse(vocabulary: &dyn Vocabulary, call: &Call, rest: &str, text: &str) -> Result<Self, Problem> {
        let (function, target) = parse_operand(vocabulary, call)?;
        let rest = rest.trim();
        if rest.is_empty() && function.unit == Unit::Truth {
            return Ok(Comparison { function, target, operator: Operator::Equal, value: 1 });
        }
        let (sign, operator) = OPERATORS.iter().find(|(sign, _)| rest.starts_with(sign)).ok_or_else(|| {
            Problem::with_help(
                format!("a comparison is missing after `{}`", text.trim_end_matches(rest).trim()),
                format!("write for example `{}`", function.example),
            )
        })?;
        let value = function.unit.parse(rest[sign.len()..].trim(), function)?;
        Ok(Comparison { function, target, operator: *operator, value })
    }
}

/// Parses the function and its target. A bare mark is short for `reached(MARK)`.
fn parse_operand(vocabulary: &dyn Vocabulary, call: &Call) -> Result<(&'static Function, Target), Problem> {
    let name = &call.name;
    // `redelivered` is a mark, and with an argument a function.
    let is_mark = !call.has_parentheses && vocabulary.has_mark(name);
    if let Some(function) = vocabulary.functions().iter().find(|function| function.name == *name && !is_mark) {
        return Ok((function, parse_target(function, call)?));
    }
    let functions = vocabulary.functions().iter().map(|function| function.name);
    if call.has_parentheses {
        return Err(vocabulary.explain(NameKind::Function, name, unknown("function", name, functions)));
    }
    if !is_mark {
        let known = functions.chain(vocabulary.marks().iter().map(|mark| mark.slug));
        return Err(vocabulary.explain(NameKind::Mark, name, unknown("function or mark", name, known)));
    }
    let reached = vocabulary.functions().iter().find(|function| function.argument == Argument::Mark);
    Ok((reached.expect("the catalogue has a function for marks"), Target::Name(name.clone())))
}

fn parse_target(function: &'static Function, call: &Call) -> Result<Target, Problem> {
    let arity_error = |expected: &str| {
        Problem::with_help(
            format!("`{}` takes {expected}", function.name),
            format!("write for example `{}`", function.example),
        )
    };
    let argument = match (function.argument, call.arguments.as_slice()) {
        (Argument::None | Argument::Replicas | Argument::QueueOrCluster, []) => return Ok(Target::Cluster),
        (Argument::None, _) => return Err(Problem::new(format!("`{}` does not accept arguments", function.name))),
        (Argument::Event, [kind]) => return Ok(Target::Events(kind.word()?, Duration::ZERO)),
        (Argument::Event, [kind, since]) => return Ok(Target::Events(kind.word()?, Duration::parse(&since.word()?)?)),
        (Argument::Event, _) => return Err(arity_error("a kind of event, and optionally a time")),
        (_, [argument]) => argument,
        (_, [argument, error]) if function.by_error => {
            return Ok(Target::Error(Box::new(parse_argument(function, argument)?), error.word()?));
        }
        (Argument::Replicas | Argument::QueueOrCluster, _) => return Err(arity_error("one argument, or none")),
        _ if function.by_error => return Err(arity_error("one argument, or two")),
        _ => return Err(arity_error("one argument")),
    };
    parse_argument(function, argument)
}

fn parse_argument(function: &'static Function, argument: &Call) -> Result<Target, Problem> {
    let word = argument.word()?;
    let names_partitions = match function.argument {
        Argument::Partition => true,
        Argument::TopicOrPartition | Argument::Records | Argument::Replicas => word.contains('/'),
        _ => false,
    };
    match word.strip_suffix("/*") {
        _ if !names_partitions => Ok(Target::Name(word)),
        Some(topic) if !topic.is_empty() => Ok(Target::EveryPartition(topic.into())),
        _ => argument.partition().map(|(topic, partition)| Target::Partition(topic, partition)),
    }
}

impl Unit {
    fn parse(self, text: &str, function: &Function) -> Result<i64, Problem> {
        match self {
            Unit::Duration => match i64::try_from(Duration::parse(text)?.nanos()) {
                Ok(nanos) => Ok(nanos),
                Err(_) => Err(Problem::new(format!("`{text}` is too long"))),
            },
            Unit::Percent => match text.strip_suffix('%').and_then(|number| number.trim().parse().ok()) {
                Some(percent @ 0..=100) => Ok(percent),
                _ => Err(Problem::with_help(
                    format!(
                        "`{text}` is not a whole percentage up to 100%, which `{}` is compared with",
                        function.name
                    ),
                    format!("write for example `{}`", function.example),
                )),
            },
            Unit::Truth if text == "true" => Ok(1),
            Unit::Truth if text == "false" => Ok(0),
            Unit::Count | Unit::Truth => text.replace('_', "").parse().map_err(|_| {
                Problem::with_help(
                    format!("`{text}` is not a whole number, which `{}` is compared with", function.name),
                    format!("write for example `{}`", function.example),
                )
            }),
        }
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Target::Cluster => Ok(()),
            other => write!(f, "({})", BareTarget(other)),
        }
    }
}

/// Formats a target without the parentheses.
struct BareTarget<'t>(&'t Target);

impl fmt::Display for BareTarget<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Target::Cluster => Ok(()),
            Target::Partition(topic, partition) => write!(f, "{topic}/{partition}"),
            Target::EveryPartition(topic) => write!(f, "{topic}/*"),
            Target::Name(name) | Target::Events(name, Duration::ZERO) => f.write_str(&quote_name(name)),
            Target::Events(kind, since) => write!(f, "{kind}, {since}"),
            Target::Error(inner, error) => write!(f, "{}, {error}", BareTarget(inner)),
        }
    }
}

impl fmt::Display for Operator {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (sign, _) = OPERATORS.iter().find(|(_, operator)| operator == self).expect("every operator has a sign");
        f.write_str(sign)
    }
}

impl fmt::Display for Comparison {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (&self.target, self.operator, self.value) {
            (Target::Name(mark), Operator::Equal, 1) if self.function.argument == Argument::Mark => f.write_str(mark),
            _ => {
                write!(f, "{}{} {} ", self.function.name, self.target, self.operator)?;
                match (self.function.unit, u64::try_from(self.value)) {
                    (Unit::Duration, Ok(nanos)) => write!(f, "{}", Duration::from_nanos(nanos)),
                    (Unit::Percent, _) => write!(f, "{}%", self.value),
                    _ => write!(f, "{}", self.value),
                }
            }
        }
    }
}
