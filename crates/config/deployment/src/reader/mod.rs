//! Collects the parts and the remarks that the formats find.

mod broker;
pub(crate) mod clients;
mod objects;
mod selection;
pub(crate) mod skipped;
mod unread;

use std::collections::{BTreeMap, BTreeSet};

pub(crate) use self::broker::Broker;
pub(crate) use self::objects::{ObjectId, kind_of};
use self::skipped::Leftovers;
pub(crate) use self::unread::{Relation, Unread};
use crate::part::Remarks;
use crate::syntax::yaml::Node;
use crate::{FileSummary, Files, Location, Message, Options, activemq, kafka, rabbitmq};

/// Collects the results of all formats.
pub(crate) struct Reader<'a> {
    pub files: &'a dyn Files,
    pub options: &'a Options,
    /// The environment whose files are read, if the folder has several.
    pub environment_name: Option<&'a str>,
    pub kafka: Vec<kafka::Part>,
    pub rabbitmq: Vec<rabbitmq::Part>,
    pub activemq: Vec<activemq::Part>,
    /// See [`Deployment::files`](crate::Deployment::files). A format adds the files that it reads through [`Reader::files`].
    pub summaries: Vec<FileSummary>,
    /// See [`Deployment::ineffective`](crate::Deployment::ineffective).
    pub ineffective: Vec<Message>,
    /// See [`Deployment::warnings`](crate::Deployment::warnings).
    pub warnings: Vec<Message>,
    /// See [`Deployment::skipped`](crate::Deployment::skipped).
    pub skipped: Vec<Message>,
    /// The objects that the current format has taken.
    pub taken: BTreeSet<ObjectId>,
    /// See [`Reader::report_unread`].
    pub unread: Vec<Unread>,
    pub leftovers: Leftovers,
    /// For each file, the kinds of broker of which its formats gave parts.
    pub file_brokers: BTreeMap<String, Vec<Broker>>,
    /// See [`Reader::read_clients`].
    client_remarks: Vec<clients::ClientRemarks>,
}

impl<'a> Reader<'a> {
    pub fn new(files: &'a dyn Files, options: &'a Options) -> Reader<'a> {
        Reader {
            files,
            options,
            environment_name: None,
            kafka: Vec::new(),
            rabbitmq: Vec::new(),
            activemq: Vec::new(),
            summaries: Vec::new(),
            ineffective: Vec::new(),
            warnings: Vec::new(),
            skipped: Vec::new(),
            taken: BTreeSet::new(),
            unread: Vec::new(),
            leftovers: Leftovers::default(),
            file_brokers: BTreeMap::new(),
            client_remarks: Vec::new(),
        }
    }

    /// The value of `--cluster` that chooses a cluster or a kind of broker in the files that are read.
    pub fn cluster_value(&self, name: &str) -> String {
        match self.environment_name {
            Some(environment) => format!("{environment}:{name}"),
            None => name.to_owned(),
        }
    }

    /// The help for a value of `--cluster` that names something where there is nothing to choose.
    pub fn without_cluster_value(&self) -> String {
        match self.environment_name {
            Some(environment) => format!("pass only --cluster {environment}"),
            None => "leave out --cluster".to_owned(),
        }
    }

    /// The location of a message that concerns the files as a whole.
    pub fn first_location(&self) -> Location {
        Location { file: self.summaries.first().map_or("", |file| &file.path).into(), line: 1 }
    }

    /// Lends the lists of remarks to the code that combines the parts.
    pub fn remarks(&mut self) -> Remarks<'_> {
        Remarks {
            first_location: self.first_location(),
            ineffective: &mut self.ineffective,
            warnings: &mut self.warnings,
        }
    }

    /// Records that the current format uses a Kubernetes object; see [`manifests`](crate::formats::manifests).
    pub fn take(&mut self, object: &Node) {
        self.taken.insert(ObjectId::of(object));
    }

    /// Reports something that evidently runs or configures a broker, and is not read. The result is an error, unless
    /// `--cluster` has chosen another cluster, so the format goes on with its other files.
    ///
    /// `subject` names the format and precedes "is not read": "a RabbitMQ image that is built by a Dockerfile".
    /// `way_round` is the help: "export the definitions with `rabbitmqctl export_definitions`, and name that file".
    pub fn report_unread(&mut self, broker: Broker, location: Location, subject: &str, way_round: &str) {
        let message = Message::new(location, format!("{subject} is not read")).help(way_round);
        self.unread.push(Unread { broker: Some(broker), relation: Relation::None, message });
    }

    /// Runs one format, and records the kinds of broker that its files describe.
    pub fn read_format(&mut self, read: impl FnOnce(&mut Self) -> Result<(), Message>) -> Result<(), Message> {
        let counts: Vec<usize> = Broker::ALL.iter().map(|broker| broker.parts(self).len()).collect();
        let first_file = self.summaries.len();
        read(self)?;
        for (broker, count) in Broker::ALL.iter().zip(counts) {
            if broker.parts(self).len() > count {
                for file in self.summaries.iter().skip(first_file) {
                    self.file_brokers.entry(file.path.clone()).or_default().push(*broker);
                }
            }
        }
        Ok(())
    }
}
