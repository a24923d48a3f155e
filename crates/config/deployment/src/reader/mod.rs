//! Recognises the format of each input, has each format read its files, and combines the parts.

mod brokers;
mod clients;
pub(crate) mod environment_names;
mod environments;
mod layers;
mod selection;
mod skipped;
mod unread;

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path, PathBuf};

pub(crate) use self::brokers::Broker;
pub(crate) use self::selection::ClusterPart;
use self::skipped::Leftovers;
pub(crate) use self::unread::Unread;
use crate::formats::manifests::{self, ObjectId};
use crate::formats::unknown::{Relation, detection};
use crate::formats::{FORMATS, File, unknown};
use crate::syntax::template;
use crate::syntax::yaml::Node;
use crate::{Deployment, FileSummary, Files, Input, Location, Message, Options, activemq, kafka, rabbitmq};

/// Collects the results of all formats.
pub(crate) struct Reader<'a> {
    pub files: &'a dyn Files,
    pub options: &'a Options,
    pub kafka: Vec<kafka::Part>,
    pub rabbitmq: Vec<rabbitmq::Part>,
    pub activemq: Vec<activemq::Part>,
    /// See [`Deployment::files`]. A format adds the files that it reads through [`Reader::files`].
    pub summaries: Vec<FileSummary>,
    /// See [`Deployment::ineffective`].
    pub ineffective: Vec<Message>,
    /// See [`Deployment::warnings`].
    pub warnings: Vec<Message>,
    /// See [`Deployment::skipped`].
    pub skipped: Vec<Message>,
    /// The objects that the current format has taken.
    pub taken: BTreeSet<ObjectId>,
    /// See [`Reader::report_unread`].
    pub unread: Vec<Unread>,
    pub leftovers: Leftovers,
    /// For each file, the kinds of broker of which its formats gave parts.
    file_brokers: BTreeMap<String, Vec<Broker>>,
    /// See [`Reader::read_clients`].
    client_remarks: Vec<clients::ClientRemarks>,
}

/// Reads the cluster that the inputs describe together.
///
/// # Errors
/// If a file is invalid or has no known format, a value that matters is unresolved, or the files describe no cluster or
/// several.
pub fn read(inputs: &[Input], files: &dyn Files, options: &Options) -> Result<Deployment, Message> {
    if inputs.is_empty() {
        let location = Location { file: "".into(), line: 1 };
        return Err(Message::new(location, "no file was given").help(unknown::FORMATS_HELP));
    }
    let (results, others): (Vec<&Input>, Vec<&Input>) = inputs.iter().partition(|input| unknown::is_result(input));
    let remark = |input: &Input| Message::new(input.at(1), "this is a diff or a report, and no configuration");
    if let Some(input) = results.iter().find(|input| !input.is_from_folder || others.is_empty()) {
        return Err(remark(input).help(unknown::FORMATS_HELP));
    }
    let others = if results.is_empty() { Cow::Borrowed(inputs) } else { others.into_iter().cloned().collect() };
    let mut deployment = environments::read(&others, files, options)?;
    deployment.skipped.extend(skipped::condensed(results.into_iter().map(remark).collect()));
    Ok(deployment)
}

/// Reads the inputs of one environment, of which there is at least one.
fn read_together(inputs: &[&Input], files: &dyn Files, options: &Options) -> Result<Deployment, Message> {
    let mut reader = Reader::new(files, options);
    if let Err(error) = reader.read_files(inputs) {
        // The tool that renders a template, such as an Ansible role, has the better way round.
        if error == template::unrendered(error.location.clone()) {
            reader.unread.retain(|unread| unread.relation == Relation::None);
            unread::check(inputs, &mut reader)?;
        }
        return Err(error);
    }
    unread::check(inputs, &mut reader)?;
    let broker = brokers::choose(&reader)?;
    clients::report(broker, &mut reader)?;
    let broker = broker.ok_or_else(|| unknown::no_cluster(inputs[0], &reader))?;
    brokers::leave_out_others(broker, &mut reader);
    let cluster = broker.combine(&mut reader)?;
    let Reader { summaries, ineffective, warnings, skipped, leftovers, .. } = reader;
    let skipped = leftovers.with(skipped);
    Ok(Deployment { files: summaries, cluster, ineffective: sorted(ineffective), warnings: sorted(warnings), skipped })
}

impl<'a> Reader<'a> {
    pub fn new(files: &'a dyn Files, options: &'a Options) -> Reader<'a> {
        Reader {
            files,
            options,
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

    /// Has each format read its files, and classifies the others.
    fn read_files(&mut self, inputs: &[&Input]) -> Result<(), Message> {
        let (mut remaining, mut prose) = (Vec::new(), Vec::new());
        for file in inputs.iter().map(|input| File::new(input)) {
            let unread = detection::before_formats(&file);
            if unread.is_empty() {
                if unknown::is_prose(&file) { &mut prose } else { &mut remaining }.push(file);
            }
            self.unread.extend(unread);
        }
        let mut files: Vec<File<'_>> = remaining.extract_if(.., |file| manifests::recognises(file)).collect();
        let taken = manifests::read(&files, self)?;
        for format in FORMATS {
            files.extend(self.extract_used(&mut remaining));
            let own: Vec<File<'_>> = remaining.extract_if(.., |file| (format.recognises)(file)).collect();
            let summary =
                |file: &File<'_>| FileSummary { path: file.input.path.display().to_string(), format: format.name };
            if !own.is_empty() {
                self.read_format(|reader| {
                    reader.summaries.extend(own.iter().map(summary));
                    (format.read)(&own, reader)
                })?;
            }
            files.extend(own);
        }
        files.extend(self.extract_used(&mut remaining));
        let first_unknown = files.len();
        files.extend(remaining);
        for (index, file) in files.iter().enumerate() {
            let is_read = self.file_brokers.contains_key(&*file.input.at(1).file);
            let mut unread = detection::among(file, &files, &taken);
            unread.extend(detection::after_formats(file, &files, is_read));
            if unread.is_empty() && index >= first_unknown {
                let remarks = match detection::name_of(file) {
                    Some(_) => &mut self.leftovers.harmless,
                    None if detection::mentions_broker(&file.input.text) => &mut self.leftovers.suspects,
                    None => &mut self.leftovers.unrelated,
                };
                remarks.push(unknown::skip(file)?);
            }
            self.unread.extend(unread);
        }
        self.extract_used(&mut prose);
        self.leftovers.unrelated.extend(unknown::skip_prose(&prose)?);
        Ok(())
    }

    /// The location of a message that concerns the files as a whole.
    pub fn first_location(&self) -> Location {
        Location { file: self.summaries.first().map_or("", |file| &file.path).into(), line: 1 }
    }

    /// Records that the current format uses a Kubernetes object; see [`manifests`].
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

    /// A file that another refers to, such as a mounted server.properties, is read once.
    fn extract_used<'f>(&self, files: &mut Vec<File<'f>>) -> Vec<File<'f>> {
        let used: BTreeSet<PathBuf> = self.summaries.iter().map(|it| normalized(Path::new(&it.path))).collect();
        files.extract_if(.., |file| used.contains(&normalized(&file.input.path))).collect()
    }
}

/// A path without its `.` components.
pub(crate) fn normalized(path: &Path) -> PathBuf {
    path.components().filter(|component| *component != Component::CurDir).collect()
}

/// Orders messages by line, and removes repetitions.
fn sorted(messages: Vec<Message>) -> Vec<Message> {
    BTreeSet::from_iter(messages).into_iter().collect()
}
