//! Divides files of Helm values among Bitnami's charts for RabbitMQ and for Kafka.

mod release;
mod values;

use std::collections::BTreeSet;

use self::values::{Layer, Values};
use crate::formats::{File, Format, helm};
use crate::reader::{Broker, Reader};
use crate::syntax::yaml::Node;
use crate::{Message, Origin, Sourced};

/// A file that only overrides another does not show its chart, so one format gets the files of both charts.
pub(crate) const FORMAT: Format =
    Format { recognises: |file| is_of_rabbitmq(file) || (helm::FORMAT.recognises)(file), read, ..helm::FORMAT };

fn documents<'a>(file: &'a File<'_>) -> &'a [Node] {
    file.yaml().unwrap_or_default()
}

fn is_of_rabbitmq(file: &File<'_>) -> bool {
    documents(file).iter().any(|document| Layer::new(document).has_signature())
}

fn is_of_kafka(file: &File<'_>) -> bool {
    let has_signature = |document: &Node| match document.get("kafka") {
        Some(values) => helm::has_signature(values, true),
        None => helm::has_signature(document, false),
    };
    documents(file).iter().any(has_signature) && (helm::FORMAT.recognises)(file)
}

fn read(files: &[File<'_>], reader: &mut Reader<'_>) -> Result<(), Message> {
    let Some(first) = files.iter().find(|file| is_of_rabbitmq(file)) else { return (helm::FORMAT.read)(files, reader) };
    let has_kafka = files.iter().any(is_of_kafka);
    let is_chosen = reader.options.cluster.as_deref().and_then(Broker::named) == Some(Broker::RabbitMq);
    if has_kafka && !is_chosen {
        let text = "the values of RabbitMQ are left out, because there are values of Kafka too";
        let help = format!("assess them with --cluster {}", reader.cluster_value("rabbitmq"));
        reader.skipped.push(Message::new(first.input.at(1), text).help(help));
        let others = files.iter().filter(|file| is_of_kafka(file) || !is_of_rabbitmq(file));
        return (helm::FORMAT.read)(&others.map(|file| File::new(file.input)).collect::<Vec<_>>(), reader);
    }
    let releases = releases(files.iter().filter(|file| !has_kafka || is_of_rabbitmq(file)))?;
    for files in &releases {
        let values = Values(files.iter().flat_map(|file| documents(file)).map(Layer::new).collect());
        values.check_nesting()?;
        if let Some(location) = values.switched_off("enabled")? {
            let message = Message::new(location.clone(), "RabbitMQ is not installed, because `enabled` is false");
            reader.skipped.push(message.help("also name the file of values that enables it"));
        } else if let Some(location) = values.0.iter().find_map(Layer::foreign_key) {
            let subject = "a chart for RabbitMQ other than Bitnami's from version 7";
            reader.report_unread(Broker::RabbitMq, location.clone(), subject, "assess the output of `helm template`");
        } else {
            let mut part = release::read(&values, reader)?;
            let location = values.location().clone();
            let name = Sourced { value: location.file.to_string(), origin: Origin::Line(location), site: None };
            part.cluster = (releases.len() > 1).then_some(name);
            reader.rabbitmq.push(part);
        }
    }
    Ok(())
}

/// The files of each release. Those that the user names are one release; those that are found in different folders are
/// one each.
fn releases<'a, 'f>(files: impl Iterator<Item = &'a File<'f>>) -> Result<Vec<Vec<&'a File<'f>>>, Message> {
    let files: Vec<_> = files.collect();
    let found = || files.iter().filter(|file| file.input.is_from_folder);
    if found().count() < 2 {
        return Ok(vec![files]);
    }
    let mut folders = BTreeSet::new();
    match files.iter().find(|file| !file.input.is_from_folder || !folders.insert(file.input.path.parent())) {
        Some(second) => {
            let text = "the folder has several files of Helm values, and their order is unknown";
            let help = "name those of one release, in the order in which Helm gets them with -f";
            Err(Message::new(second.input.at(1), text).help(help))
        }
        None => Ok(files.into_iter().map(|file| vec![file]).collect()),
    }
}
