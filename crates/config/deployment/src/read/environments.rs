//! Treats the environments of a folder, such as `dev/` and `prod/`, as clusters of their own, for all formats.
//!
//! An environment consists of its own files and the shared ones. `--cluster prod` chooses it, and
//! `--cluster prod:NAME` one of its clusters.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::layers::{self, as_named, is_values, is_variables};
use super::{read_files, read_together};
use crate::environment_names::{self as names, canonical};
use crate::formats::kubernetes_values::quote;
use crate::formats::unknown::detection::mentions_broker;
use crate::formats::{File, is_compose, is_spring};
use crate::reader::{Broker, Reader};
use crate::{Deployment, Files, Input, Location, Message, Options};

/// Each environment is read once to see whether it describes anything.
const MAX_ENVIRONMENTS: usize = 100;

struct Environment<'a> {
    name: String,
    own: Vec<&'a Input>,
    /// The result of [`layers::find`].
    layers: Result<Vec<&'a Input>, Message>,
    /// The line that shows a cluster, a topic or a client; `None` if the files have none.
    location: Option<Location>,
}

/// The inputs, divided among environments.
struct Division<'a> {
    inputs: &'a [Input],
    shared: Vec<&'a Input>,
    environments: Vec<Environment<'a>>,
    files: &'a dyn Files,
    options: &'a Options,
}

/// Reads the chosen environment, or all inputs if they have no environments to choose from.
pub(super) fn read(inputs: &[Input], files: &dyn Files, options: &Options) -> Result<Deployment, Message> {
    let division = Division::new(inputs, files, options)?;
    let described: Vec<&Environment<'_>> = division.environments.iter().filter(|it| it.location.is_some()).collect();
    let chosen = options.cluster.as_deref();
    let (name, cluster) = chosen.map_or(("", None), |it| it.split_once(':').map_or((it, None), |(a, b)| (a, Some(b))));
    let named = division.environments.iter().find(|it| canonical(&it.name) == canonical(name));
    if let Some(environment) = named.filter(|_| !described.is_empty()) {
        // One of the environment's clusters may have the environment's name.
        return division.read(environment, cluster).or_else(|error| division.read(environment, chosen).or(Err(error)));
    }
    if described.len() < 2 && described.iter().all(|it| it.layers.as_ref().is_ok_and(Vec::is_empty)) {
        return read_together(&Vec::from_iter(inputs), files, options, None);
    }
    // The name of a cluster is enough if only one environment has it.
    if chosen.is_some_and(|name| Broker::named(name).is_none()) {
        let mut results = described.iter().filter_map(|environment| division.read(environment, chosen).ok());
        if let (Some(only), None) = (results.next(), results.next()) {
            return Ok(only);
        }
    }
    let choices: Vec<(&str, &Location)> =
        described.iter().filter_map(|it| Some((&*it.name, it.location.as_ref()?))).collect();
    let list = choices.iter().map(|(name, at)| format!("{} ({at})", quote(name))).collect::<Vec<_>>().join(", ");
    let (example, location) = choices[choices.len() - 1];
    let text = match choices.len() {
        1 => format!("the files describe a cluster, and its variant for the environment {list}"),
        count => format!("the files describe {count} clusters, one for each environment: {list}"),
    };
    let kind = chosen.filter(|name| Broker::named(name).is_some()).map(|name| format!(":{name}")).unwrap_or_default();
    let help =
        format!("choose one with --cluster NAME, as in --cluster {example}{kind}, or name the files of one cluster");
    Err(Message::new(location.clone(), text).help(help))
}

impl<'a> Division<'a> {
    fn new(inputs: &'a [Input], files: &'a dyn Files, options: &'a Options) -> Result<Division<'a>, Message> {
        let (mut shared, mut by_name) = (Vec::new(), BTreeMap::new());
        for (input, name) in inputs.iter().zip(environment_of_each(inputs)) {
            let Some(name) = name else {
                shared.push(input);
                continue;
            };
            let new = Environment { name, own: Vec::new(), layers: Ok(Vec::new()), location: None };
            by_name.entry(canonical(&new.name)).or_insert(new).own.push(input);
            if by_name.len() > MAX_ENVIRONMENTS {
                let text = format!("the files have more than the limit of {MAX_ENVIRONMENTS} environments");
                return Err(Message::new(input.at(1), text).help("name the folders of one environment"));
            }
        }
        let mut environments: Vec<Environment<'a>> = by_name.into_values().collect();
        let bases: Vec<File<'a>> = shared.iter().map(|input| File::new(input)).collect();
        for environment in &mut environments {
            environment.layers = layers::find(&environment.own, &bases);
            let layer = match &environment.layers {
                Ok(layers) => layers.last().map(|input| input.at(1)),
                Err(error) => Some(error.location.clone()),
            };
            environment.location = layer.or_else(|| first_description(&environment.own, files, options));
        }
        Ok(Division { inputs, shared, environments, files, options })
    }

    /// Reads one environment, with `cluster` as the value of `--cluster`.
    fn read(&self, environment: &Environment<'_>, cluster: Option<&str>) -> Result<Deployment, Message> {
        let layers = environment.layers.clone()?;
        let is_layer = |input: &Input| layers.iter().any(|layer| layer.path == input.path);
        let named: Vec<Input> = layers.iter().map(|input| as_named(input)).collect();
        // An environment's own description of a topic overrides the shared one.
        let others = self.shared.iter().chain(&environment.own).copied().filter(|input| !is_layer(input));
        let inputs: Vec<&Input> = named.iter().chain(others).collect();
        let mut options = Options { cluster: cluster.map(str::to_owned), ..self.options.clone() };
        if options.profiles.is_empty() {
            let stems = self.inputs.iter().filter_map(|input| input.path.file_stem()?.to_str());
            let mut profiles = stems.filter_map(|stem| stem.strip_prefix("application-"));
            options.profiles.extend(profiles.find(|it| canonical(it) == canonical(&environment.name)).map(Into::into));
        }
        let mut deployment = read_together(&inputs, self.files, &options, Some(&environment.name))?;
        let others = self.environments.iter().filter(|other| other.name != environment.name).map(|other| {
            let text = format!("the environment {} is left out, because --cluster names another", quote(&other.name));
            Message::new(other.location.clone().unwrap_or_else(|| other.own[0].at(1)), text)
        });
        deployment.skipped.splice(..0, others);
        Ok(deployment)
    }
}

/// The environment of each input. A file that the user named is always read, and so has none.
fn environment_of_each(inputs: &[Input]) -> Vec<Option<String>> {
    let found = || inputs.iter().filter(|input| input.is_from_folder);
    let mut folders = found().next().into_iter().flat_map(|first| first.path.ancestors().skip(1));
    let root = folders.find(|folder| found().all(|input| input.path.starts_with(folder))).unwrap_or(Path::new(""));
    let lookalikes = names::lookalikes(found().filter(|it| mentions_broker(&it.text)).map(|it| &*it.path));
    let mention = |input: &Input| names::find(&input.path, root, &lookalikes).filter(|_| input.is_from_folder);
    let mentions: Vec<_> = inputs.iter().map(mention).collect();
    let mut namesakes: BTreeMap<&PathBuf, usize> = BTreeMap::new();
    for rest in mentions.iter().flatten().filter_map(|mention| mention.rest.as_ref()) {
        *namesakes.entry(rest).or_default() += 1;
    }
    let is_in_environment = |mention: &Option<names::Mention>| mention.as_ref().is_some_and(|it| it.rest.is_none());
    let has_main_compose_file = mentions.iter().any(Option::is_some)
        && inputs.iter().zip(&mentions).any(|(input, it)| !is_in_environment(it) && is_compose(&File::new(input)));
    let environment = |(input, mention): (&Input, &Option<names::Mention>)| {
        let (mention, file) = (mention.as_ref()?, File::new(input));
        // Compose and Spring Boot have rules of their own for the variants of a file. `test-topic.yaml` alone is none.
        let is_own = match &mention.rest {
            None => !(has_main_compose_file && is_compose(&file)),
            Some(rest) => {
                (namesakes[rest] > 1 || is_variables(input) || is_values(input))
                    && !is_compose(&file)
                    && !is_spring(&file)
            }
        };
        is_own.then(|| mention.name.clone())
    };
    inputs.iter().zip(&mentions).map(environment).collect()
}

/// The first line of some files that shows a cluster, a topic or a client, or that prevents reading them.
fn first_description(inputs: &[&Input], files: &dyn Files, options: &Options) -> Option<Location> {
    let options = Options { cluster: None, ..options.clone() };
    let mut reader = Reader::new(files, &options);
    if let Err(error) = read_files(inputs, &mut reader) {
        return inputs.iter().any(|input| mentions_broker(&input.text)).then_some(error.location);
    }
    let parts: Vec<_> = Broker::ALL.iter().flat_map(|broker| broker.parts(&reader)).collect();
    let line = parts.iter().find_map(|part| part.first_broker().or_else(|| part.name()?.origin.location()));
    let file = reader.file_brokers.keys().next().map(|path| Location { file: path.as_str().into(), line: 1 });
    line.cloned().or(file).or_else(|| Some(reader.unread.first()?.message.location.clone()))
}
