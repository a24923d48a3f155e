//! Finds the files of Java applications, and has the framework of each read them.
//!
//! Spring Boot and Quarkus load files of the same names, with flat keys and the same placeholders.

pub(super) mod document;
pub(super) mod environment;
pub(super) mod queues;
pub(super) mod section;
mod sites;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use encoding::Charset;
use plan::Scope;

use self::document::Document;
use super::{File, Format, quarkus, spring};
use crate::reader::{Broker, Reader};
use crate::{FileSummary, Files, Input, Location, Message, kafka, rabbitmq};

/// Most applications are Spring Boot's. The summary of any other file gets the name of its own framework.
pub(super) const FORMAT: Format = Format { name: Framework::Spring.format_name(), recognises, read };

/// The name of the files that a framework loads, without a profile and an extension.
const BASE_NAME: &str = "application";

/// The framework that loads an application's files.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Framework {
    Spring,
    Quarkus,
}

impl Framework {
    const fn format_name(self) -> &'static str {
        match self {
            Framework::Spring => "Spring Boot configuration",
            Framework::Quarkus => "Quarkus configuration",
        }
    }

    /// Of two files that differ only in their extension, the later one wins.
    fn extensions(self) -> [&'static str; 3] {
        match self {
            Framework::Spring => ["yaml", "yml", "properties"],
            Framework::Quarkus => ["properties", "yml", "yaml"],
        }
    }

    /// The form in which keys are compared.
    pub fn canonical(self, key: &str) -> String {
        match self {
            Framework::Spring => document::relaxed(key),
            Framework::Quarkus => key.to_owned(),
        }
    }
}

fn recognises(file: &File<'_>) -> bool {
    let input = file.input;
    let extension = input.path.extension().and_then(|extension| extension.to_str());
    let has_extension = extension.is_some_and(|extension| Framework::Spring.extensions().contains(&extension));
    if (spring::has_key(&input.text) || quarkus::has_channel(&input.text)) && (has_extension || !input.is_from_folder) {
        return true;
    }
    // A file that a framework loads by its name may have only the application's own keys.
    let is_foreign = |key: &str| {
        matches!(key, "kind" | "bootstrap.servers")
            || [Scope::Producer, Scope::Consumer, Scope::Cluster]
                .iter()
                .any(|it| plan::kafka::setting(*it, key).is_some())
    };
    let has_no_foreign_key = |document: &Document| !document.entries.iter().any(|entry| is_foreign(&entry.key));
    has_extension
        && profile_of(&input.path).is_some()
        && document::parse(input, Framework::Spring).is_ok_and(|documents| documents.iter().all(has_no_foreign_key))
}

/// The profile in the name of a file that a framework loads; empty for the file of all profiles.
fn profile_of(path: &Path) -> Option<&str> {
    let rest = path.file_stem()?.to_str()?.strip_prefix(BASE_NAME)?;
    if rest.is_empty() { Some(rest) } else { rest.strip_prefix('-') }
}

/// Whether Quarkus, and not Spring Boot, loads the files of an application.
fn are_of_quarkus(texts: &[&str]) -> bool {
    let has = |sign: fn(&str) -> bool| texts.iter().copied().any(sign);
    has(quarkus::has_channel) || (has(quarkus::has_key) && !has(spring::has_key))
}

/// The encoding in which a file's own program reads it. Quarkus reads properties as UTF-8 (SmallRye Config's
/// `PropertiesConfigSource`), unlike Kafka and Spring Boot.
pub fn charset_of(path: &Path, bytes: &[u8], files: &dyn Files) -> Charset {
    let by_name = Charset::of_file(path);
    if by_name == Charset::Utf8 {
        return by_name;
    }
    // The keys are ASCII, so either encoding shows them.
    let text = encoding::decode_lossy(bytes);
    let is_of_quarkus = match profile_of(path) {
        None => quarkus::has_channel(&text),
        Some("") => are_of_quarkus(&[&text]),
        // The file of a profile may have only the application's own keys.
        Some(_) => {
            let read_base = |extension| files.read(&path.with_file_name(format!("{BASE_NAME}.{extension}"))).ok()?;
            let bases = Framework::Quarkus.extensions().map(read_base);
            are_of_quarkus(&Vec::from_iter(bases.iter().flatten().map(String::as_str).chain([&*text])))
        }
    };
    if is_of_quarkus { Charset::Utf8 } else { by_name }
}

fn read(files: &[File<'_>], reader: &mut Reader<'_>) -> Result<(), Message> {
    let mut applications: BTreeMap<PathBuf, Vec<&Input>> = BTreeMap::new();
    for File { input, .. } in files {
        let path = &input.path;
        let stem = if profile_of(path).is_some() { path.with_file_name(BASE_NAME) } else { path.clone() };
        applications.entry(stem).or_default().push(input);
    }
    let first_part = reader.rabbitmq.len();
    for (stem, inputs) in applications {
        let mut application = Application { stem, inputs, framework: Framework::Spring };
        let base = application.files("", reader)?;
        let texts = Vec::from_iter(base.iter().chain(application.inputs.iter().copied()).map(|input| &*input.text));
        if are_of_quarkus(&texts) {
            application.framework = Framework::Quarkus;
            let paths: BTreeSet<_> = application.inputs.iter().map(|input| input.path.display().to_string()).collect();
            for summary in reader.summaries.iter_mut().filter(|summary| paths.contains(&summary.path)) {
                summary.format = application.framework.format_name();
            }
            quarkus::read(&application, reader)?;
        } else {
            spring::read(&application, reader)?;
        }
    }
    queues::edit_declarations_together(&mut reader.rabbitmq[first_part..]);
    Ok(())
}

/// The files of one application: those in one folder that are loaded together, or one file with another name.
pub(super) struct Application<'a> {
    stem: PathBuf,
    pub inputs: Vec<&'a Input>,
    framework: Framework,
}

impl Application<'_> {
    /// The location of a message about the whole application.
    pub fn start(&self) -> Location {
        self.inputs[0].at(1)
    }

    /// The profiles in the names of the inputs.
    pub fn profiles_of_inputs(&self) -> Vec<String> {
        self.inputs.iter().filter_map(|input| profile_of(&input.path)).map(Into::into).collect()
    }

    /// The profile of the only profile-specific file that the user named.
    pub fn named_profile(&self) -> Option<&str> {
        let named = self.inputs.iter().filter(|input| !input.is_from_folder);
        let mut profiles = named.filter_map(|input| profile_of(&input.path)).filter(|profile| !profile.is_empty());
        profiles.next().filter(|_| profiles.next().is_none())
    }

    /// The name of the project's folder, or else of the file.
    pub fn fallback_name(&self) -> String {
        let generic = [BASE_NAME, "resources", "main", "src", "config"];
        let mut names = self.stem.ancestors().filter_map(|path| path.file_stem()?.to_str());
        names.find(|name| !generic.contains(name)).unwrap_or(BASE_NAME).to_owned()
    }

    /// The documents of a profile's files, or for an empty name those of the base files.
    pub fn load(&self, profile: &str, reader: &mut Reader<'_>) -> Result<Vec<Document>, Message> {
        let mut documents = Vec::new();
        for file in self.files(profile, reader)? {
            if self.inputs.iter().all(|input| input.path != file.path) {
                let (path, format) = (file.path.display().to_string(), self.framework.format_name());
                reader.summaries.push(FileSummary { path, format });
            }
            documents.extend(document::parse(&file, self.framework)?);
        }
        Ok(documents)
    }

    /// A profile's files in rising precedence, whether or not they are among the inputs.
    fn files(&self, profile: &str, reader: &Reader<'_>) -> Result<Vec<Input>, Message> {
        if profile_of(&self.inputs[0].path).is_none() {
            return Ok(Vec::from_iter(profile.is_empty().then(|| self.inputs[0].clone())));
        }
        let separator = if profile.is_empty() { "" } else { "-" };
        let mut files = Vec::new();
        for extension in self.framework.extensions() {
            let path = self.stem.with_file_name(format!("{BASE_NAME}{separator}{profile}.{extension}"));
            let unreadable = |reason| Message::new(self.start(), format!("cannot read {}: {reason}", path.display()));
            files.extend(match self.inputs.iter().find(|input| input.path == path) {
                Some(&input) => Some(input.clone()),
                None => {
                    let text = reader.files.read(&path).map_err(unreadable)?;
                    text.map(|text| Input { path, text, is_from_folder: true })
                }
            });
        }
        Ok(files)
    }

    /// Says which profiles are active, and which others the files have.
    pub fn report_profiles(&self, active: &[String], known: &[String], location: Location, reader: &mut Reader<'_>) {
        let known: BTreeSet<&str> = known.iter().map(String::as_str).filter(|it| !it.is_empty()).collect();
        let others: Vec<&str> = known.iter().copied().filter(|it| !active.iter().any(|on| on == it)).collect();
        if others.is_empty() {
            return;
        }
        let framework = if self.framework == Framework::Spring { "Spring" } else { "Quarkus" };
        let text = format!("active {framework} profiles: {}; not active: {}", active.join(", "), others.join(", "));
        let message = Message::new(location, text).help("pass --profile NAME to assess another profile");
        // A profile that selects nothing is probably misspelled.
        let is_unknown = !reader.options.profiles.is_empty() && !active.iter().any(|it| known.contains(&**it));
        if is_unknown { &mut reader.warnings } else { &mut reader.skipped }.push(message);
    }
}

/// Adds an application's clients of each kind of broker. Returns whether it has any.
pub(super) fn add_clients(
    reader: &mut Reader<'_>,
    of_kafka: impl FnOnce(&mut kafka::Part, &mut Reader<'_>) -> Result<(), Message>,
    of_rabbitmq: impl FnOnce(&mut rabbitmq::Part, &mut Reader<'_>) -> Result<(), Message>,
) -> bool {
    let (mut kafka, mut rabbitmq) = (kafka::Part::default(), rabbitmq::Part::default());
    let is_kafka_valid = reader.read_clients(Broker::Kafka, |reader| of_kafka(&mut kafka, reader));
    let is_rabbitmq_valid = reader.read_clients(Broker::RabbitMq, |reader| of_rabbitmq(&mut rabbitmq, reader));
    let has_kafka = !kafka.producers.is_empty() || !kafka.consumers.is_empty();
    let has_rabbitmq = !rabbitmq.publishers.is_empty() || !rabbitmq.consumers.is_empty();
    reader.kafka.extend(has_kafka.then_some(kafka));
    reader.rabbitmq.extend(has_rabbitmq.then_some(rabbitmq));
    has_kafka || has_rabbitmq || !is_kafka_valid || !is_rabbitmq_valid
}
