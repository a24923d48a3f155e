//! Explains why a file was not recognised, or describes no cluster.

mod catalog;
mod chart;
pub(crate) mod detection;
mod kustomize;
pub(crate) mod misspelling;
mod product;
mod prose;
mod results;
mod signs;

pub(crate) use self::prose::{is_document_or_script, is_prose};
pub(crate) use self::results::is_result;
use super::File;
use crate::reader::Reader;
use crate::syntax::template;
use crate::{Input, Message};

pub(crate) const FORMATS_HELP: &str = "name a compose file, Kubernetes manifests (plain, or for the operators of \
    Strimzi, Confluent or RabbitMQ), the values of Bitnami's chart for Kafka or RabbitMQ, Terraform, the configuration \
    of Spring Boot or Quarkus, Kafka's properties, the output of `kafka-topics --describe`, RabbitMQ's definitions or \
    rabbitmq.conf, or activemq.xml";

/// The start of a line, and a word anywhere in the file, that together show a known format even in invalid YAML.
const SIGNS: [(&str, &str); 5] = [
    ("apiVersion:", "kafka.strimzi.io/"),
    ("services:", "KAFKA_"),
    ("spring:", "kafka:"),
    ("{", "\"rabbit_version\""),
    ("{", "\"vhosts\""),
];

/// Returns the remark about a file of a folder that no format recognised.
///
/// # Errors
/// If the user named the file, or it seems to be a known format with an error.
pub(crate) fn skip(file: &File<'_>) -> Result<Message, Message> {
    let input = file.input;
    let has_sign = |(start, word): &(&str, &str)| {
        input.text.contains(word) && input.text.lines().any(|line| line.starts_with(start))
    };
    if SIGNS.iter().any(has_sign) && !signs::is_helm_template(file) {
        file.yaml()?;
    }
    if input.text.to_ascii_lowercase().contains("apiversion") {
        file.yaml().unwrap_or_default().iter().try_for_each(misspelling::check)?;
    }
    if let Some(name) = detection::name_of(file) {
        let message = Message::new(input.at(1), format!("{name} is not read"));
        return if input.is_from_folder { Ok(message) } else { Err(message.help(FORMATS_HELP)) };
    }
    if input.is_from_folder {
        return Ok(Message::new(input.at(1), "this file has no known format"));
    }
    let mut content = input.text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'));
    let Some(first) = content.next() else {
        return Err(Message::new(input.at(1), "this file is empty, or has only comments").help(FORMATS_HELP));
    };
    if let Some(error) = template::find(input) {
        return Err(error);
    }
    let key = first.split_once(':').filter(|(key, _)| !key.contains([' ', '=']));
    if key.is_some() || first.starts_with(['{', '-']) {
        file.yaml()?;
    }
    let subject = scenario::Properties::other_format(&input.text)
        .map_or("this file".to_owned(), |syntax| format!("this looks like {syntax}, but"));
    Err(Message::new(input.at(1), format!("{subject} describes no cluster, topic or client")).help(FORMATS_HELP))
}

/// Returns one remark for all documents, scripts and source files.
///
/// # Errors
/// If the user named one.
pub(crate) fn skip_prose(files: &[File<'_>]) -> Result<Option<Message>, Message> {
    if let Some(file) = files.iter().find(|file| !file.input.is_from_folder) {
        let text = "this is a document, a script or source code, which is not read as configuration";
        return Err(Message::new(file.input.at(1), text).help(FORMATS_HELP));
    }
    let text = match files.len() {
        0 | 1 => "this is a document, a script or source code".to_owned(),
        count => format!("this is the first of {count} documents, scripts and files of source code"),
    };
    Ok(files.first().map(|file| Message::new(file.input.at(1), text)))
}

/// The error if no file gave a part of a cluster. It repeats a reason that a format gave.
pub(crate) fn no_cluster(first: &Input, reader: &Reader<'_>) -> Message {
    let Some(recognised) = reader.summaries.first() else {
        // A named file that no format has read is an error of its own, unless it has Kubernetes objects.
        let text = match first.is_from_folder {
            true => "no file in this folder describes a cluster",
            false => "none of these Kubernetes objects runs or configures a broker",
        };
        return Message::new(first.at(1), text).help(FORMATS_HELP);
    };
    let mut remarks = reader.ineffective.iter().chain(&reader.warnings).chain(&reader.skipped);
    match remarks.find(|remark| *remark.location.file == recognised.path) {
        Some(remark) => {
            Message::new(remark.location.clone(), format!("the files describe no cluster: {}", remark.text))
                .help(remark.help.as_deref().unwrap_or(FORMATS_HELP))
        }
        None => Message::new(reader.first_location(), "the files describe no cluster").help(FORMATS_HELP),
    }
}
