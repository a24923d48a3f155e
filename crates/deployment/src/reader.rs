//! Recognises the format of each input, has each format read its files, and combines the parts.

use crate::formats::{FORMATS, File};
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

impl Reader<'_> {
    /// The location of a message that concerns the files as a whole.
    pub fn first_location(&self) -> Location {
        Location { file: self.summaries.first().map_or("", |file| &file.path).into(), line: 1 }
    }
}

/// Reads the cluster that the inputs describe together.
///
/// # Errors
/// If a file is invalid or has no known format, a value that matters is unresolved, or the files describe no cluster or
/// several.
pub fn read(inputs: &[Input], files: &dyn Files, options: &Options) -> Result<Deployment, Message> {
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
        for file in &own {
            reader.summaries.push(FileSummary { path: file.input.path.display().to_string(), format: format.name });
        }
        if !own.is_empty() {
            (format.read)(&own, &mut reader)?;
        }
    }
    if let Some(file) = remaining.iter().find(|file| !file.input.is_from_folder) {
        file.yaml()?;
        return Err(Message::new(file.input.at(1), "this file describes no cluster"));
    }
    let cluster = match (std::mem::take(&mut reader.kafka), std::mem::take(&mut reader.rabbitmq)) {
        (parts, _) if !parts.is_empty() => Cluster::Kafka(kafka::combine(parts, &mut reader)?),
        (_, parts) if !parts.is_empty() => Cluster::RabbitMq(rabbitmq::combine(parts, &mut reader)?),
        _ => return Err(Message::new(Location { file: "".into(), line: 1 }, "the files describe no cluster")),
    };
    let Reader { summaries, ineffective, warnings, skipped, .. } = reader;
    Ok(Deployment { files: summaries, cluster, ineffective, warnings, skipped })
}
