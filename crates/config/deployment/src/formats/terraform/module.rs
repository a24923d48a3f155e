//! The declarations of a folder, and the values that they have in one instance of its module.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::rc::Rc;

use hcl::edit::structure::{Block, Structure};

use super::source::Source;
use super::value::{Entries, Outcome};
use crate::paths::clean;
use crate::{EditSite, Message};

/// The files of a module.
pub(super) struct Folder {
    pub path: PathBuf,
    sources: Vec<Source>,
    /// The indexes of each declaration's file, block and attribute, by a name such as `var.size` or `local.topics`.
    declarations: BTreeMap<String, (usize, usize, usize)>,
}

impl Folder {
    pub fn new(path: PathBuf, sources: Vec<Source>) -> Result<Folder, Message> {
        let mut declarations = BTreeMap::new();
        for (file, source) in sources.iter().enumerate() {
            for (index, block) in source.body.iter().enumerate().filter_map(|(at, it)| Some((at, it.as_block()?))) {
                let names: Vec<(usize, String)> = match (block.ident.as_str(), &*block.labels) {
                    ("variable", [name]) => vec![(0, format!("var.{}", name.as_str()))],
                    ("resource", [kind, name]) => vec![(0, format!("{}.{}", kind.as_str(), name.as_str()))],
                    ("locals", _) => {
                        let attributes = block.body.iter().map(Structure::as_attribute).enumerate();
                        attributes.filter_map(|(at, it)| Some((at, format!("local.{}", it?.key.as_str())))).collect()
                    }
                    _ => continue,
                };
                for (attribute, name) in names {
                    if declarations.insert(name.clone(), (file, index, attribute)).is_some() {
                        return Err(Message::new(source.location(block), format!("`{name}` is declared twice"))
                            .help("pass the files of one module; override files are not merged"));
                    }
                }
            }
        }
        Ok(Folder { path, sources, declarations })
    }

    pub fn blocks(&self) -> impl Iterator<Item = (&Source, &Block)> {
        self.sources.iter().flat_map(|source| source.body.blocks().map(move |block| (source, block)))
    }

    /// The block that declares a name, and for a local the index of its attribute.
    pub fn declaration(&self, name: &str) -> Option<(&Source, &Block, usize)> {
        let &(file, block, attribute) = self.declarations.get(name)?;
        let source = &self.sources[file];
        Some((source, source.body.get(block)?.as_block()?, attribute))
    }

    /// The folders of the other local modules that this one calls.
    pub fn called_folders(&self) -> impl Iterator<Item = PathBuf> {
        let sources = self.blocks().filter_map(|(_, block)| source_of(block)).filter(|source| source.starts_with('.'));
        sources.map(|source| clean(&self.path.join(source))).filter(|path| *path != self.path)
    }

    /// Whether the module has a resource of Kafka, or calls a module that may have one.
    pub fn may_concern_kafka(&self) -> bool {
        self.blocks().any(|(_, block)| match source_of(block) {
            Some(source) => source.starts_with('.') || names_kafka(source),
            None => block.has_ident("resource") && block.labels.first().is_some_and(|kind| names_kafka(kind)),
        })
    }
}

/// Whether a type of resource or the source of a module mentions Kafka.
pub(super) fn names_kafka(name: &str) -> bool {
    name.contains("kafka") || name.contains("msk")
}

/// The `source` of a `module` block.
pub(super) fn source_of(block: &Block) -> Option<&str> {
    block.body.get_attribute("source").filter(|_| block.has_ident("module"))?.value.as_str()
}

/// An instance of a module.
pub(super) struct Module {
    pub folder: Rc<Folder>,
    /// The folder of the root module, in which Terraform runs.
    pub root: PathBuf,
    /// The values of the variables, from the caller or else from the user.
    pub arguments: Entries,
    pub is_root: bool,
    /// The place to give the variable `{name}` a value for this instance alone.
    pub overrides: Option<EditSite>,
    /// The declarations that were needed so far. Each is evaluated once.
    pub evaluated: RefCell<BTreeMap<String, Outcome>>,
}

impl Module {
    pub fn new(folder: Rc<Folder>, root: PathBuf, arguments: Entries, is_root: bool) -> Module {
        Module { folder, root, arguments, is_root, overrides: None, evaluated: RefCell::default() }
    }
}
