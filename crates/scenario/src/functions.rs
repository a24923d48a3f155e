//! The functions that conditions may use.

/// A function of the cluster's true state.
#[derive(Debug, PartialEq, Eq)]
pub struct Function {
    /// Its name, as written in a condition.
    pub name: &'static str,
    /// What it is applied to.
    pub argument: Argument,
    /// Whether the name of an error may follow: one of [`crate::WRITE_ERRORS`].
    pub by_error: bool,
    /// What its value counts.
    pub unit: Unit,
    /// What it means.
    pub meaning: &'static str,
    /// A condition that uses it.
    pub example: &'static str,
}

/// What a function is applied to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Argument {
    /// Nothing: the whole cluster.
    None,
    /// `TOPIC/PARTITION` or `TOPIC/*`.
    Partition,
    /// `TOPIC`, `TOPIC/PARTITION` or `TOPIC/*`.
    TopicOrPartition,
    /// `TOPIC`, `TOPIC/PARTITION`, `TOPIC/*`, or a client's name.
    Records,
    /// A consumer group.
    Group,
    /// A consumer group, or the name of a consumer without a group.
    Reader,
    /// The id of a fault.
    Fault,
    /// Nothing (the whole cluster), `TOPIC`, `TOPIC/PARTITION` or `TOPIC/*`.
    Replicas,
    /// A mark: one of [`crate::MARKS`] or [`crate::BUGGIFY`].
    Mark,
}

/// What a function's value counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    /// A whole number.
    Count,
    /// A duration, compared in nanoseconds.
    Duration,
    /// 1 or 0.
    Truth,
}

pub(crate) const fn function(
    name: &'static str,
    argument: Argument,
    unit: Unit,
    example: &'static str,
    meaning: &'static str,
) -> Function {
    Function { name, argument, by_error: false, unit, meaning, example }
}

/// One that counts errors: all of them, or those of one name.
pub(crate) const fn errors(
    name: &'static str,
    argument: Argument,
    example: &'static str,
    meaning: &'static str,
) -> Function {
    Function { name, argument, by_error: true, unit: Unit::Count, meaning, example }
}
