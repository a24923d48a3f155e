//! Recognises the format of each input, has each format read its files, and combines the parts.

use std::collections::BTreeSet;
use std::path::{Component, Path, PathBuf};

use crate::formats::{FORMATS, File, unknown};
use crate::{Cluster, Deployment, FileSummary, Files, Input, Location, Message, Options, kafka, rabbitmq};

/// Collects the results of all formats.
pub(crate) struct Reader<'a> {
    pub files: &'a dyn Files,
    pub options: &'a Options,
    pub kafka: Vec<kafka::Part>,
    pub rabbitmq: Vec<rabbitmq::Part>,
    /// See [`Deployment::files`]. A format adds the files that it reads through [`Reader::files`].
    pub summaries: Vec<FileSummary>,
    /// See [`Deployment::ineffective`].
    pub ineffective: Vec<Message>,
    /// See [`Deployment::warnings`].
    pub warnings: Vec<Message>,
    /// See [`Deployment::skipped`].
    pub skipped: Vec<Message>,
}

/// Reads the cluster that the inputs describe together.
///
/// # Errors
/// If a file is invalid or has no known format, a value that matters is unresolved, or the files describe no cluster or
/// several.
pub fn read(inputs: &[Input], files: &dyn Files, options: &Options) -> Result<Deployment, Message> {
    let Some(first) = inputs.first() else {
        return Err(
            Message::new(Location { file: "".into(), line: 1 }, "no file was given").help(unknown::FORMATS_HELP)
        );
    };
    let mut reader = Reader {
        files,
        options,
        kafka: Vec::new(),
        rabbitmq: Vec::new(),
        summaries: Vec::new(),
        ineffective: Vec::new(),
        warnings: Vec::new(),
        skipped: Vec::new(),
    };
    let mut remaining: Vec<File<'_>> = inputs.iter().map(File::new).collect();
    for format in FORMATS {
        let own: Vec<File<'_>> = remaining.extract_if(.., |file| (format.recognises)(file)).collect();
        if own.is_empty() {
            continue;
        }
        let summary =
            |file: &File<'_>| FileSummary { path: file.input.path.display().to_string(), format: format.name };
        reader.summaries.extend(own.iter().map(summary));
        reader.read_unless_excluded(&own, format.read)?;
        // A file that another refers to, such as a mounted server.properties, is read once.
        let used: BTreeSet<PathBuf> = reader.summaries.iter().map(|it| normalized(Path::new(&it.path))).collect();
        remaining.retain(|file| !used.contains(&normalized(&file.input.path)));
    }
    for file in &remaining {
        reader.skipped.push(unknown::skip(file)?);
    }
    let cluster = reader.combine(first)?;
    let Reader { summaries, ineffective, warnings, skipped, .. } = reader;
    let [ineffective, warnings, skipped] = [ineffective, warnings, skipped].map(sorted);
    Ok(Deployment { files: summaries, cluster, ineffective, warnings, skipped })
}

impl Reader<'_> {
    /// The location of a message that concerns the files as a whole.
    pub fn first_location(&self) -> Location {
        Location { file: self.summaries.first().map_or("", |file| &file.path).into(), line: 1 }
    }

    /// Reads the files of one format. Their remarks are dropped if `--cluster` excludes their kind of broker.
    fn read_unless_excluded(
        &mut self,
        files: &[File<'_>],
        read: fn(&[File<'_>], &mut Reader<'_>) -> Result<(), Message>,
    ) -> Result<(), Message> {
        let (kafka, rabbitmq) = (self.kafka.len(), self.rabbitmq.len());
        let (ineffective, warnings) = (self.ineffective.len(), self.warnings.len());
        read(files, self)?;
        let is_excluded = match (self.kafka.len() > kafka, self.rabbitmq.len() > rabbitmq) {
            (true, false) => self.is_chosen("rabbitmq"),
            (false, true) => self.options.cluster.is_some() && !self.is_chosen("rabbitmq"),
            _ => false,
        };
        if is_excluded {
            self.ineffective.truncate(ineffective);
            self.warnings.truncate(warnings);
            let text = "this file is left out, because --cluster names another cluster";
            self.skipped.extend(files.iter().map(|file| Message::new(file.input.at(1), text)));
        }
        Ok(())
    }

    fn is_chosen(&self, name: &str) -> bool {
        self.options.cluster.as_ref().is_some_and(|chosen| chosen.eq_ignore_ascii_case(name))
    }

    fn combine(&mut self, first: &Input) -> Result<Cluster, Message> {
        let (kafka, rabbitmq) = (std::mem::take(&mut self.kafka), std::mem::take(&mut self.rabbitmq));
        let error = |text: &str, help: &str| Err(Message::new(self.first_location(), text).help(help));
        match (kafka.is_empty(), rabbitmq.is_empty(), &self.options.cluster) {
            (true, true, _) => Err(unknown::no_cluster(first, self)),
            (false, false, None) => error(
                "the files describe both Kafka and RabbitMQ",
                "choose one with --cluster kafka or --cluster rabbitmq",
            ),
            (_, false, chosen) if chosen.is_none() || self.is_chosen("rabbitmq") => {
                rabbitmq::combine(rabbitmq, self).map(Cluster::RabbitMq)
            }
            (true, _, _) => error("the files describe only a RabbitMQ cluster", "leave out --cluster"),
            (false, ..) => kafka::combine(kafka, self).map(Cluster::Kafka),
        }
    }
}

/// A path without its `.` components.
fn normalized(path: &Path) -> PathBuf {
    path.components().filter(|component| *component != Component::CurDir).collect()
}

/// Orders messages by line, and removes repetitions.
fn sorted(messages: Vec<Message>) -> Vec<Message> {
    BTreeSet::from_iter(messages).into_iter().collect()
}
