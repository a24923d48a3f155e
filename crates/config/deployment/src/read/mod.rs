//! Recognises the format of each input, has each format read its files, and combines the parts.

mod brokers;
mod environments;
mod layers;
mod sources;
mod unread;

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

pub use self::sources::{EditedFile, Sources};
use crate::formats::unknown::detection;
use crate::formats::{FORMATS, File, manifests, unknown};
use crate::paths::normalized;
use crate::reader::skipped::{self, sorted};
use crate::reader::{Reader, Relation, clients};
use crate::syntax::template;
use crate::{Deployment, FileSummary, Files, Input, Location, Message, Options};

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
fn read_together(
    inputs: &[&Input],
    files: &dyn Files,
    options: &Options,
    environment_name: Option<&str>,
) -> Result<Deployment, Message> {
    let mut reader = Reader::new(files, options);
    reader.environment_name = environment_name;
    if let Err(error) = read_files(inputs, &mut reader) {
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

/// Has each format read its files, and classifies the others.
fn read_files(inputs: &[&Input], reader: &mut Reader<'_>) -> Result<(), Message> {
    let (mut remaining, mut prose) = (Vec::new(), Vec::new());
    for file in inputs.iter().map(|input| File::new(input)) {
        let unread = detection::before_formats(&file);
        if unread.is_empty() {
            if unknown::is_prose(&file) { &mut prose } else { &mut remaining }.push(file);
        }
        reader.unread.extend(unread);
    }
    let mut files: Vec<File<'_>> = remaining.extract_if(.., |file| manifests::recognises(file)).collect();
    let taken = manifests::read(&files, reader)?;
    for format in FORMATS {
        files.extend(extract_used(&mut remaining, reader));
        let own: Vec<File<'_>> = remaining.extract_if(.., |file| (format.recognises)(file)).collect();
        let summary =
            |file: &File<'_>| FileSummary { path: file.input.path.display().to_string(), format: format.name };
        if !own.is_empty() {
            reader.read_format(|reader| {
                reader.summaries.extend(own.iter().map(summary));
                (format.read)(&own, reader)
            })?;
        }
        files.extend(own);
    }
    files.extend(extract_used(&mut remaining, reader));
    let first_unknown = files.len();
    files.extend(remaining);
    for (index, file) in files.iter().enumerate() {
        let is_read = reader.file_brokers.contains_key(&*file.input.at(1).file);
        let mut unread = detection::among(file, &files, &taken);
        unread.extend(detection::after_formats(file, &files, is_read));
        if unread.is_empty() && index >= first_unknown {
            let remarks = match detection::name_of(file) {
                Some(_) => &mut reader.leftovers.harmless,
                None if detection::mentions_broker(&file.input.text) => &mut reader.leftovers.suspects,
                None => &mut reader.leftovers.unrelated,
            };
            remarks.push(unknown::skip(file)?);
        }
        reader.unread.extend(unread);
    }
    extract_used(&mut prose, reader);
    reader.leftovers.unrelated.extend(unknown::skip_prose(&prose)?);
    Ok(())
}

/// A file that another refers to, such as a mounted server.properties, is read once.
fn extract_used<'f>(files: &mut Vec<File<'f>>, reader: &Reader<'_>) -> Vec<File<'f>> {
    let used: BTreeSet<PathBuf> = reader.summaries.iter().map(|it| normalized(Path::new(&it.path))).collect();
    files.extract_if(.., |file| used.contains(&normalized(&file.input.path))).collect()
}
