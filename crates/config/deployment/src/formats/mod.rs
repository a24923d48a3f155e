//! The formats of files. Each is recognised by a file's content, never by its name.

mod activemq;
mod application;
mod changes;
pub(crate) mod compose;
mod confluent;
mod format;
mod helm;
mod images;
mod kubernetes;
pub(crate) mod kubernetes_values;
pub(crate) mod manifests;
mod properties;
mod quarkus;
mod rabbitmq;
mod spring;
mod strimzi;
mod terraform;
mod tool_output;
pub(crate) mod unknown;
mod zones;

pub use self::application::charset_of;
pub(crate) use self::format::{File, Format};
use crate::Input;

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
        false if scenario::Properties::other_format(&input.text).is_none() => Syntax::Properties,
        _ => Syntax::Structured,
    }
}
