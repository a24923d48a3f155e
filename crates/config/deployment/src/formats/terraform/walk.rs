//! Visits the root modules, and the local modules that they call.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use hcl::edit::structure::Block;

use super::clusters::{Declared, Subject};
use super::edits::BlockEnd;
use super::evaluator::{Budget, Evaluator};
use super::module::{self, Folder, Module};
use super::source::Source;
use super::value::Value;
use super::{msk, providers, topics};
use crate::kafka::{Part, PartTopic};
use crate::paths::clean;
use crate::reader::Reader;
use crate::{Input, Location, Message};

/// The maximum nesting of local modules.
const MAX_MODULE_DEPTH: usize = 8;
/// The resources of services whose brokers are not published, with the name of each service.
const SERVICES: [(&str, &str); 2] =
    [("aws_msk_serverless_cluster", "MSK Serverless"), ("confluent_kafka_cluster", "Confluent Cloud")];

pub(super) struct Walk<'a, 'b> {
    /// The `.tf` files among the inputs, by folder.
    pub inputs: BTreeMap<PathBuf, Vec<&'a Input>>,
    pub folders: BTreeMap<PathBuf, Rc<Folder>>,
    pub budget: Budget,
    pub reader: &'a mut Reader<'b>,
    pub declared: Vec<Declared>,
}

/// The calls that lead from a root module to an instance of a module.
#[derive(Clone)]
pub(super) struct Calls<'a> {
    root: &'a Module,
    /// The input that is named in errors about files.
    cause: &'a Input,
    depth: usize,
    labels: Vec<String>,
    /// The call in the root module.
    location: Option<Location>,
    /// The alias of the provider that the calls pass on.
    target: String,
}

impl<'a> Calls<'a> {
    pub fn none(root: &'a Module, cause: &'a Input) -> Calls<'a> {
        Calls { root, cause, depth: 0, labels: Vec::new(), location: None, target: String::new() }
    }

    /// The calls with a further block, whose instance has `key`.
    fn with(&self, block: &Block, key: &str, location: &Location) -> Calls<'a> {
        let names = block.labels.last().map(|label| label.as_str()).into_iter().chain([key]);
        let labels = self.labels.iter().cloned().chain(names.filter(|name| !name.is_empty()).map(String::from));
        Calls {
            depth: self.depth + 1,
            labels: labels.collect(),
            location: self.location.clone().or(Some(location.clone())),
            target: providers::target(block).unwrap_or(&self.target).to_owned(),
            ..*self
        }
    }

    fn declared(&self, location: &Location, subject: Subject, part: Result<Part, Message>) -> Declared {
        let (root, location) = (self.root.root.clone(), self.location.as_ref().unwrap_or(location).clone());
        Declared { root, labels: self.labels.clone(), location, subject, part, warnings: Vec::new() }
    }
}

impl Walk<'_, '_> {
    /// Parses a folder's inputs. [`Files`](crate::Files) lists no folder, so other files are found by customary names.
    pub fn folder(&mut self, path: &Path, cause: &Input) -> Result<Rc<Folder>, Message> {
        if let Some(folder) = self.folders.get(path) {
            return Ok(folder.clone());
        }
        let inputs = self.inputs.get(path).cloned().unwrap_or_default();
        let mut sources = inputs.iter().map(|input| Source::parse(input)).collect::<Result<Vec<_>, _>>()?;
        let main = inputs.is_empty().then_some("main.tf");
        for name in main.into_iter().chain(["variables.tf", "locals.tf"]) {
            if !inputs.iter().any(|input| input.path.ends_with(name)) {
                sources.extend(Source::load(path.join(name), cause, self.reader)?);
            }
        }
        let folder = Rc::new(Folder::new(path.to_owned(), sources)?);
        self.folders.insert(path.to_owned(), folder.clone());
        Ok(folder)
    }

    pub fn read_module(&mut self, module: &Module, calls: &Calls<'_>) -> Result<(), Message> {
        let mut by_target: BTreeMap<&str, (Location, Result<Vec<PartTopic>, Message>)> = BTreeMap::new();
        for (source, block) in module.folder.blocks() {
            let (location, origin) = (source.location(block), module::source_of(block).unwrap_or_default());
            let kind = block.labels.first().filter(|_| block.has_ident("resource")).map_or("", |kind| kind.as_str());
            let resource = (kind == "aws_msk_cluster").then_some(msk::Declaration::Resource);
            if let Some(schema) = topics::schema(kind) {
                let target = providers::target(block).unwrap_or(&calls.target);
                let (_, all) = by_target.entry(target).or_insert((location.clone(), Ok(Vec::new())));
                let Ok(topics) = all else { continue };
                let added = self.instances(module, source, block).and_then(|instances| {
                    instances.iter().try_for_each(|(_, it)| schema.read(it, &location).map(|topic| topics.push(topic)))
                });
                *all = added.map(|()| std::mem::take(topics));
            } else if origin.starts_with('.') {
                self.read_call(module, source, block, calls)?;
            } else if let Some(declaration) = resource.or(msk::Declaration::of_module(origin)) {
                self.read_cluster(declaration, module, source, block, calls);
            } else if let Some((_, service)) = SERVICES.iter().find(|(resource, _)| *resource == kind) {
                let text = format!("{service} is not simulated, because its brokers are not published");
                self.reader.warnings.push(Message::new(location, text));
            } else if module::names_kafka(origin)
                || ["rabbitmq", "activemq", "mq-broker"].iter().any(|it| origin.contains(it))
            {
                let message = Message::new(location, "this remote module is not read");
                self.reader.warnings.push(message.help("copy the module, and make `source` its path"));
            }
        }
        for (target, (location, topics)) in by_target {
            if topics.as_ref().is_ok_and(Vec::is_empty) {
                continue;
            }
            let servers = self.servers(module, calls.root, target);
            let part = topics.map(|topics| Part { topics, ..Part::default() });
            let mut declared = calls.declared(&location, Subject::Topics { target: target.to_owned(), servers }, part);
            declared.labels.extend((!target.is_empty()).then(|| target.to_owned()));
            self.declared.push(declared);
        }
        Ok(())
    }

    /// The servers of the nearest provider. Root modules often share that of a parent folder through a link.
    fn servers(&self, module: &Module, root: &Module, alias: &str) -> BTreeSet<String> {
        let of = |module: &Module| providers::servers(module, alias, &self.budget, self.reader.files);
        let mut parents = root.root.ancestors().skip(1).filter_map(|path| self.folders.get(path));
        let of_parent =
            |folder: &Rc<Folder>| of(&Module::new(folder.clone(), root.root.clone(), root.arguments.clone(), true));
        of(module).or_else(|| of(root)).or_else(|| parents.find_map(of_parent)).unwrap_or_default()
    }

    fn read_cluster(
        &mut self,
        declaration: msk::Declaration,
        module: &Module,
        source: &Source,
        block: &Block,
        calls: &Calls<'_>,
    ) {
        let at = source.location(block);
        let instances = self.instances(module, source, block).unwrap_or_else(|error| {
            self.declared.push(calls.with(block, "", &at).declared(&at, Subject::Brokers(None), Err(error)));
            Vec::new()
        });
        for (key, instance) in instances {
            let mut warnings = Vec::new();
            if let Some(part) = declaration.read(&instance, &at, &mut warnings).transpose() {
                let subject = Subject::Brokers(declaration.name(&instance, &at));
                self.declared.push(Declared { warnings, ..calls.with(block, &key, &at).declared(&at, subject, part) });
            }
        }
    }

    /// Reads the instances of a local module, if it can concern Kafka.
    fn read_call(&mut self, caller: &Module, source: &Source, block: &Block, calls: &Calls<'_>) -> Result<(), Message> {
        let origin = module::source_of(block).unwrap_or_default();
        let path = clean(&caller.folder.path.join(origin));
        // The folders of all inputs are parsed before any module is read.
        let is_first_guess = !self.folders.contains_key(&path);
        let folder = self.folder(&path, calls.cause)?;
        let (location, is_relevant) = (source.location(block), folder.may_concern_kafka());
        if is_first_guess
            && (is_relevant || module::names_kafka(origin) || !folder.blocks().any(|(_, it)| it.has_ident("resource")))
        {
            let text = "only main.tf, variables.tf and locals.tf of this module are read";
            self.reader.warnings.push(Message::new(location.clone(), text).help("pass the module's folder too"));
        }
        if !is_relevant {
            return Ok(());
        }
        if calls.depth == MAX_MODULE_DEPTH {
            return Err(Message::new(location, format!("modules nest beyond the limit of {MAX_MODULE_DEPTH} levels")));
        }
        let instances = self.instances(caller, source, block).unwrap_or_else(|error| {
            let inner = calls.with(block, "", &location);
            let subject = Subject::Topics { target: inner.target.clone(), servers: BTreeSet::new() };
            self.declared.push(inner.declared(&location, subject, Err(error)));
            Vec::new()
        });
        let overrides = BlockEnd::of(block, source).map(|end| end.addition("{name} = {value}"));
        for (key, instance) in instances {
            self.budget.spend(100 + folder.blocks().count(), &location)?;
            let arguments = instance.entries().cloned().unwrap_or_default();
            let module = Module::new(folder.clone(), caller.root.clone(), arguments, false);
            self.read_module(&Module { overrides: overrides.clone(), ..module }, &calls.with(block, &key, &location))?;
        }
        Ok(())
    }

    fn instances(&self, module: &Module, source: &Source, block: &Block) -> Result<Vec<(String, Value)>, Message> {
        let instances = Evaluator::new(module, source, &self.budget, self.reader.files).instances(block)?;
        self.budget.spend(0, &source.location(block))?;
        Ok(instances)
    }
}
