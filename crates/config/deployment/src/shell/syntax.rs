//! The syntax tree of a shell script.

use std::rc::Rc;

use crate::shell::text::{Position, Text};

#[derive(Clone)]
pub(super) enum Part {
    Text(Text),
    /// `$name`, or `${name:-argument}` with another operator.
    Parameter {
        name: String,
        operator: &'static str,
        argument: Vec<Part>,
    },
    /// `$(...)`
    Output(Rc<[Statement]>),
    /// `$((...))`
    Arithmetic(Vec<Part>),
    /// The value of `name=(...)`.
    Array(Vec<Word>),
    Unknown,
}

#[derive(Clone)]
pub(super) struct Word {
    pub parts: Vec<Part>,
    /// The word as it is written.
    pub raw: Rc<str>,
    pub position: Position,
}

pub(super) enum Redirect {
    Read(Word),
    /// A here-document or a here-string.
    Inline(Word),
    Write(Word),
    Append(Word),
}

pub(super) enum Command {
    Simple(Vec<Word>),
    /// Conditions with their bodies. The condition of `else` is empty.
    If(Vec<(Vec<Statement>, Vec<Statement>)>),
    Case(Word, Vec<(Vec<Word>, Vec<Statement>)>),
    For(String, Vec<Word>, Vec<Statement>),
    /// A loop whose number of rounds is not known, with the variables that it counts.
    Loop(Vec<String>, Vec<Statement>),
    Group(Vec<Statement>),
    Function(String, Rc<[Statement]>),
}

/// The operator before a statement.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Link {
    Next,
    And,
    Or,
}

pub(super) struct Statement {
    pub link: Link,
    pub is_negated: bool,
    pub pipeline: Vec<(Command, Vec<Redirect>)>,
}
