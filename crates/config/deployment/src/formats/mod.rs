//! The formats of files. Each is recognised by a file's content, never by its name.

mod activemq;
mod application;
mod changes;
pub(crate) mod compose;
mod confluent;
mod helm;
mod images;
mod kubernetes;
pub(crate) mod manifests;
mod properties;
mod quarkus;
mod rabbitmq;
mod spring;
mod strimzi;
mod terraform;
mod tool_output;
pub(crate) mod unknown;

use std::cell::OnceCell;

use crate::reader::Reader;
use crate::syntax::template;
use crate::syntax::yaml::{self, Node};
use crate::{Input, Message};

/// A format of files.
pub(crate) struct Format {
    /// The name in [`FileSummary::format`](crate::FileSummary::format).
    pub name: &'static str,
    /// Whether a file has this format, even if it has errors.
    pub recognises: fn(&File<'_>) -> bool,
    /// Reads all inputs of this format, in the order in which the user gave them.
    pub read: fn(&[File<'_>], &mut Reader<'_>) -> Result<(), Message>,
}

/// The formats that share the files of Kubernetes objects, as [`manifests`] describes. They come before [`FORMATS`].
pub(crate) const KUBERNETES_FORMATS: &[Format] = &[
    // Operators come before plain workloads.
    strimzi::FORMAT,
    rabbitmq::OPERATOR,
    confluent::FORMAT,
    kubernetes::FORMAT,
];

/// The first format that recognises a file reads it. Properties come last, because their grammar accepts any text.
pub(crate) const FORMATS: &[Format] = &[
    terraform::FORMAT,
    compose::FORMAT,
    activemq::FORMAT,
    rabbitmq::DEFINITIONS,
    application::FORMAT,
    // The values of RabbitMQ's chart, and those of `helm::FORMAT`.
    rabbitmq::HELM_VALUES,
    tool_output::FORMAT,
    rabbitmq::CONFIGURATION,
    properties::FORMAT,
];

pub(crate) fn is_compose(file: &File<'_>) -> bool {
    (compose::FORMAT.recognises)(file)
}

pub(crate) fn is_helm_values(file: &File<'_>) -> bool {
    (rabbitmq::HELM_VALUES.recognises)(file)
}

pub(crate) fn is_spring(file: &File<'_>) -> bool {
    (application::FORMAT.recognises)(file)
}

/// The kind of a file's syntax.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Syntax {
    /// YAML, JSON, HCL, or another syntax with nesting.
    Structured,
    /// The output of `kafka-topics` or `kafka-configs`.
    ToolOutput,
    /// Java's properties, whose grammar accepts any other text.
    Properties,
}

/// Recognises a file's syntax, for commands that read some syntaxes themselves.
pub fn syntax_of(input: &Input) -> Syntax {
    let file = File::new(input);
    let is_declarative =
        manifests::recognises(&file) || [terraform::FORMAT, compose::FORMAT].iter().any(|it| (it.recognises)(&file));
    match is_declarative {
        false if (tool_output::FORMAT.recognises)(&file) => Syntax::ToolOutput,
        false if unknown::other_syntax(input).is_none() => Syntax::Properties,
        _ => Syntax::Structured,
    }
}

/// An input, which is parsed as YAML at most once.
pub(crate) struct File<'a> {
    pub input: &'a Input,
    yaml: OnceCell<Result<Vec<Node>, Message>>,
}

impl<'a> File<'a> {
    pub fn new(input: &'a Input) -> File<'a> {
        File { input, yaml: OnceCell::new() }
    }

    /// The file's documents, as YAML or JSON.
    pub fn yaml(&self) -> Result<&[Node], Message> {
        let parse = || yaml::parse(self.input).map_err(|error| template::find(self.input).unwrap_or(error));
        self.yaml.get_or_init(parse).as_deref().map_err(Clone::clone)
    }
}
