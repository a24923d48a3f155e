//! Reads properties files: those of brokers, controllers, ZooKeeper, clients and topics.

mod kind;
pub(super) mod lines;
mod servers;

use plan::{ClientLibrary, Scope};

use self::kind::Kind;
use super::{File, Format};
use crate::kafka::{Client, Part, PartTopic};
use crate::reader::Reader;
use crate::{Input, Message, Origin, Settings, Sourced};

pub(super) const FORMAT: Format =
    Format { name: "properties", recognises: |file| Kind::of(file.input).is_some(), read };

fn read(files: &[File<'_>], reader: &mut Reader<'_>) -> Result<(), Message> {
    let (mut servers, mut members, mut others) = (Vec::new(), Vec::new(), Part::default());
    for (input, kind) in files.iter().filter_map(|file| Some((file.input, Kind::of(file.input)?))) {
        let settings = lines::settings(input)?;
        match kind {
            Kind::Server => servers.push((input, settings)),
            Kind::ZooKeeper => members.push((input, settings)),
            Kind::Topic => others.topics.push(topic(input, settings)),
            Kind::Client(scopes) => {
                for scope in scopes {
                    let clients = if *scope == Scope::Producer { &mut others.producers } else { &mut others.consumers };
                    clients.push(client(input, settings.clone(), *scope));
                }
            }
        }
    }
    // Clients and topics are a part of their own, because they belong to whichever cluster is chosen.
    reader.kafka.extend([servers::part(servers, &members, &mut reader.warnings)?, others]);
    Ok(())
}

/// The file's name without its extension.
fn stem(input: &Input) -> String {
    input.path.file_stem().unwrap_or_default().to_string_lossy().into_owned()
}

fn topic(input: &Input, settings: Settings) -> PartTopic {
    let name = stem(input).replace(|c: char| !c.is_ascii_alphanumeric() && !"._".contains(c), "-");
    PartTopic { name, location: input.at(1), partitions: None, replication: None, assignment: Vec::new(), settings }
}

fn client(input: &Input, mut settings: Settings, scope: Scope) -> Client {
    if scope == Scope::Consumer && settings.get("enable.auto.commit").is_none() {
        settings.insert("enable.auto.commit", Sourced::default_of("true".into(), "Kafka"));
    }
    let library = Sourced::assumed(ClientLibrary::Java, "the file has no name that only librdkafka has");
    Client {
        name: stem(input),
        origin: Origin::Line(input.at(1)),
        library,
        topics: Vec::new(),
        settings,
        members: None,
    }
}
