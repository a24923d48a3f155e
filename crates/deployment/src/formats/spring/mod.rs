//! Reads the Kafka clients of Spring Boot applications from application.yml and application.properties.

mod clients;
mod document;
mod environment;
mod profiles;
mod settings;
mod stream;
mod unbound;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use scenario::Scope;

use self::document::Document;
use self::environment::Environment;
use super::{File, Format};
use crate::kafka::Part;
use crate::reader::Reader;
use crate::{FileSummary, Input, Message};

pub(super) const FORMAT: Format = Format { name: "Spring Boot configuration", recognises, read };

/// The name of the files that Spring Boot loads, without a profile and an extension.
const BASE_NAME: &str = "application";
/// Of two files that differ only in their extension, the later one wins.
const EXTENSIONS: [&str; 3] = ["yaml", "yml", "properties"];

fn recognises(file: &File<'_>) -> bool {
    let input = file.input;
    let is_spring_key = |line: &str| {
        // Spring's serializers have settings that belong in any client's properties.
        let is_serializer = line.starts_with("spring.json.") || line.starts_with("spring.deserializer.");
        ["spring:", "spring.", "\"spring\":"].iter().any(|start| line.starts_with(start)) && !is_serializer
    };
    let has_spring_key = input.text.lines().any(|line| is_spring_key(&line.to_ascii_lowercase()));
    let has_extension = EXTENSIONS.iter().any(|extension| input.path.extension().is_some_and(|it| it == *extension));
    if has_spring_key && (has_extension || !input.is_from_folder) {
        return true;
    }
    // A file that Spring loads by its name may have only the application's own keys.
    let is_foreign = |key: &str| {
        matches!(key, "kind" | "bootstrap.servers")
            || [Scope::Producer, Scope::Consumer, Scope::Cluster].iter().any(|it| scenario::setting(*it, key).is_some())
    };
    let has_no_foreign_key = |document: &Document| !document.entries.iter().any(|entry| is_foreign(&entry.key));
    has_extension
        && profile_of(&input.path).is_some()
        && document::parse(input).is_ok_and(|documents| documents.iter().all(has_no_foreign_key))
}

/// The profile in the name of a file that Spring loads; empty for the file of all profiles.
fn profile_of(path: &Path) -> Option<&str> {
    let rest = path.file_stem()?.to_str()?.strip_prefix(BASE_NAME)?;
    if rest.is_empty() { Some(rest) } else { rest.strip_prefix('-') }
}

fn read(files: &[File<'_>], reader: &mut Reader<'_>) -> Result<(), Message> {
    let mut applications: BTreeMap<PathBuf, Vec<&Input>> = BTreeMap::new();
    for File { input, .. } in files {
        let path = &input.path;
        let stem = if profile_of(path).is_some() { path.with_file_name(BASE_NAME) } else { path.clone() };
        applications.entry(stem).or_default().push(input);
    }
    applications.into_iter().try_for_each(|(stem, inputs)| Application { stem, inputs }.read(reader))
}

/// The files of one application: those in one folder that Spring loads together, or one file with another name.
struct Application<'a> {
    stem: PathBuf,
    inputs: Vec<&'a Input>,
}

impl Application<'_> {
    fn read(&self, reader: &mut Reader<'_>) -> Result<(), Message> {
        let start = self.inputs[0].at(1);
        let has_standard_name = profile_of(&self.inputs[0].path).is_some();
        let mut documents = if has_standard_name { self.load("", reader)? } else { document::parse(self.inputs[0])? };
        let mentions_kafka = self.inputs.iter().any(|it| it.text.contains("kafka") || it.text.contains("stream"));
        let selection = match profiles::select(&documents, self.named_profile(), reader.options) {
            Err(_) if !mentions_kafka => profiles::Selection::default(),
            selection => selection?,
        };
        let mut known: Vec<String> = self.inputs.iter().filter_map(|it| profile_of(&it.path)).map(Into::into).collect();
        for profile in selection.active.iter().filter(|_| has_standard_name) {
            let own = self.load(profile, reader)?;
            known.extend(own.first().map(|_| profile.clone()));
            documents.extend(own);
        }
        known.extend(documents.iter().flat_map(profiles::mentioned));
        let mut active = Vec::new();
        for document in &documents {
            if profiles::is_active(document, &selection.active)? {
                active.push(document);
            }
        }
        let environment = Environment::new(active, reader.options);
        let name = environment.get("spring.application.name").and_then(|entry| environment.resolve(entry).ok());
        let name = name.map_or_else(|| self.fallback_name(), |name| name.value);
        let mut part = Part::default();
        if !stream::read(&environment, &name, &mut part, reader)? {
            clients::read(&environment, &name, &mut part, reader)?;
        }
        let has_own_prefix = unbound::report(&environment, reader);
        selection.report(&known, &start, reader);
        if part != Part::default() {
            reader.kafka.push(part);
        } else if let (Some(message), false) = (has_own_prefix, self.inputs[0].is_from_folder) {
            return Err(message);
        } else {
            reader.skipped.push(Message::new(start, "this application configures no Kafka producer or consumer"));
        }
        Ok(())
    }

    /// The profile of the only profile-specific file that the user named.
    fn named_profile(&self) -> Option<&str> {
        let named = self.inputs.iter().filter(|input| !input.is_from_folder);
        let mut profiles = named.filter_map(|input| profile_of(&input.path)).filter(|profile| !profile.is_empty());
        profiles.next().filter(|_| profiles.next().is_none())
    }

    /// The name of the project's folder, or else of the file.
    fn fallback_name(&self) -> String {
        let generic = [BASE_NAME, "resources", "main", "src", "config"];
        let mut names = self.stem.ancestors().filter_map(|path| path.file_stem()?.to_str());
        names.find(|name| !generic.contains(name)).unwrap_or(BASE_NAME).to_owned()
    }

    /// The documents of a profile's files, whether or not they are among the inputs.
    fn load(&self, profile: &str, reader: &mut Reader<'_>) -> Result<Vec<Document>, Message> {
        let separator = if profile.is_empty() { "" } else { "-" };
        let mut documents = Vec::new();
        for extension in EXTENSIONS {
            let path = self.stem.with_file_name(format!("{BASE_NAME}{separator}{profile}.{extension}"));
            if let Some(input) = self.inputs.iter().find(|input| input.path == path) {
                documents.extend(document::parse(input)?);
                continue;
            }
            let unreadable =
                |reason| Message::new(self.inputs[0].at(1), format!("cannot read {}: {reason}", path.display()));
            if let Some(text) = reader.files.read(&path).map_err(unreadable)? {
                reader.summaries.push(FileSummary { path: path.display().to_string(), format: FORMAT.name });
                documents.extend(document::parse(&Input { path, text, is_from_folder: true })?);
            }
        }
        Ok(documents)
    }
}
