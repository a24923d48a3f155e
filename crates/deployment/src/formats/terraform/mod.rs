//! Reads Amazon MSK clusters and Kafka topics from Terraform files.
//!
//! hcl-rs parses the files. Its evaluator is not used: it has no unknown values, no lines and no bound on its work.

mod blocks;
mod evaluator;
mod files;
mod functions;
mod module;
mod msk;
mod nesting;
mod operators;
mod settings;
mod source;
mod template;
mod text;
mod topics;
mod value;
mod variables;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::LazyLock;

use hcl::edit::structure::Block;
use regex_lite::Regex;

use self::evaluator::{Budget, Evaluator};
use self::module::{Folder, Module};
use self::source::{Source, normalise};
use self::value::Value;
use super::{File, Format};
use crate::kafka::Part;
use crate::reader::Reader;
use crate::{Input, Message};

pub(super) const FORMAT: Format = Format { name: "Terraform", recognises, read };

/// The maximum nesting of local modules.
const MAX_MODULE_DEPTH: usize = 8;

fn recognises(file: &File<'_>) -> bool {
    static BLOCK: LazyLock<Regex> = LazyLock::new(|| {
        let pattern = r#"(?m)^((resource|data|variable|module|provider|output)( +"[\w-]+"){1,2}|locals|terraform) *\{"#;
        Regex::new(pattern).expect("the pattern is valid")
    });
    let input = file.input;
    // Other files in a folder, such as a README, may quote Terraform.
    input.path.extension().is_some_and(|extension| extension == "tf" || extension == "tfvars")
        || (!input.is_from_folder && BLOCK.is_match(&input.text))
}

fn read(files: &[File<'_>], reader: &mut Reader<'_>) -> Result<(), Message> {
    let (values, code): (Vec<&Input>, Vec<&Input>) =
        files.iter().map(|file| file.input).partition(|it| it.path.extension().is_some_and(|it| it == "tfvars"));
    let mut walk = Walk { inputs: BTreeMap::new(), folders: BTreeMap::new(), budget: Budget::default(), reader };
    for input in code {
        walk.inputs.entry(normalise(input.path.parent().unwrap_or(Path::new("")))).or_default().push(input);
    }
    let mut roots = BTreeMap::new();
    for (path, inputs) in walk.inputs.clone() {
        roots.insert(path.clone(), (walk.folder(&path, inputs[0])?, inputs[0]));
    }
    let called: BTreeSet<PathBuf> = roots.values().flat_map(|(folder, _)| folder.called_folders()).collect();
    let mut names = BTreeSet::new();
    for (path, (folder, first)) in roots.iter().filter(|(path, _)| !called.contains(*path)) {
        let applies = |input: &&Input| {
            let own = normalise(input.path.parent().unwrap_or(Path::new("")));
            own == *path || (!input.is_from_folder && !roots.contains_key(&own))
        };
        let value_files: Vec<&Input> = values.iter().copied().filter(applies).collect();
        let arguments = variables::root_arguments(folder, first, &value_files, &walk.budget, walk.reader)?;
        let mut parts = Vec::new();
        walk.read_module(&Module::new(folder.clone(), path.clone(), arguments, true), first, 0, &mut parts)?;
        if parts.is_empty() {
            let text = "this Terraform module has no MSK cluster and no Kafka topic";
            walk.reader.skipped.push(Message::new(first.at(1), text));
        }
        // Parts with one name would be merged, and two folders may give their clusters the same name.
        let mut clusters = parts.iter_mut().filter_map(|part| part.cluster.as_mut()).collect::<Vec<_>>();
        for name in &mut clusters {
            if !names.insert(name.value.clone()) {
                name.value = format!("{}-{}", name.value, names.len() + 1);
                names.insert(name.value.clone());
            }
        }
        // The topics beside a single cluster are its own.
        let only = if let [name] = &*clusters { Some((**name).clone()) } else { None };
        walk.reader.kafka.extend(parts.into_iter().map(|part| Part { cluster: part.cluster.or(only.clone()), ..part }));
    }
    Ok(())
}

/// Visits the root modules, and the local modules that they call.
struct Walk<'a, 'b> {
    /// The `.tf` files among the inputs, by folder.
    inputs: BTreeMap<PathBuf, Vec<&'a Input>>,
    folders: BTreeMap<PathBuf, Rc<Folder>>,
    budget: Budget,
    reader: &'a mut Reader<'b>,
}

impl Walk<'_, '_> {
    /// Parses a folder's inputs. [`Files`](crate::Files) lists no folder, so other files are found by customary names.
    fn folder(&mut self, path: &Path, cause: &Input) -> Result<Rc<Folder>, Message> {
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

    fn read_module(
        &mut self,
        module: &Module,
        cause: &Input,
        depth: usize,
        parts: &mut Vec<Part>,
    ) -> Result<(), Message> {
        let mut topics = Vec::new();
        for (source, block) in module.folder.blocks() {
            let labels: Vec<&str> = block.labels.iter().map(|label| label.as_str()).collect();
            let location = source.location(block);
            let origin = module::source_of(block).unwrap_or_default();
            let declaration = match (block.ident.as_str(), &*labels) {
                ("resource", ["aws_msk_cluster", _]) => msk::Declaration::Resource,
                ("resource", ["aws_msk_serverless_cluster", _]) => {
                    let text = "MSK Serverless is not simulated, because AWS does not publish its brokers";
                    self.reader.warnings.push(Message::new(location, text));
                    continue;
                }
                ("resource", [kind, _]) => {
                    if let Some(schema) = topics::schema(kind) {
                        for instance in self.instances(module, source, block)? {
                            topics.push(schema.read(&instance, &location)?);
                        }
                    }
                    continue;
                }
                ("module", _) if origin.starts_with('.') => {
                    self.read_call(module, source, block, cause, depth, parts)?;
                    continue;
                }
                ("module", _) => match msk::Declaration::of_module(origin) {
                    Some(declaration) => declaration,
                    None => {
                        if module::names_kafka(origin) {
                            let message = Message::new(location, "this remote module is not read");
                            self.reader.warnings.push(message.help("copy the module, and make `source` its path"));
                        }
                        continue;
                    }
                },
                _ => continue,
            };
            for instance in self.instances(module, source, block)? {
                let label = labels.last().copied().unwrap_or_default();
                parts.extend(declaration.read(&instance, label, &location, self.reader)?);
            }
        }
        if !topics.is_empty() {
            parts.push(Part { topics, ..Part::default() });
        }
        Ok(())
    }

    /// Reads the instances of a local module, if it can concern Kafka.
    fn read_call(
        &mut self,
        caller: &Module,
        source: &Source,
        block: &Block,
        cause: &Input,
        depth: usize,
        parts: &mut Vec<Part>,
    ) -> Result<(), Message> {
        let origin = module::source_of(block).unwrap_or_default();
        let path = normalise(&caller.folder.path.join(origin));
        // The folders of all inputs are parsed before any module is read.
        let is_first_guess = !self.folders.contains_key(&path);
        let folder = self.folder(&path, cause)?;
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
        if depth == MAX_MODULE_DEPTH {
            return Err(Message::new(location, format!("modules nest beyond the limit of {MAX_MODULE_DEPTH} levels")));
        }
        for instance in self.instances(caller, source, block)? {
            self.budget.spend(100 + folder.blocks().count(), &location)?;
            let arguments = instance.entries().cloned().unwrap_or_default();
            let module = Module::new(folder.clone(), caller.root.clone(), arguments, false);
            self.read_module(&module, cause, depth + 1, parts)?;
        }
        Ok(())
    }

    fn instances(&self, module: &Module, source: &Source, block: &Block) -> Result<Vec<Value>, Message> {
        let evaluator = Evaluator::new(module, source, &self.budget, self.reader.files);
        let instances = evaluator.instances(block)?;
        self.budget.spend(0, &source.location(block))?;
        Ok(instances.into_iter().map(|(_, instance)| instance).collect())
    }
}
