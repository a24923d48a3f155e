//! Merges the declarations of one service.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::rc::Rc;

use plan::limits::NODES;

use super::declaration::{BlockId, Declaration, children, id_of};
use super::mounts::Mounts;
use super::project::{Context, one_or_many};
use super::source::{self};
use super::variable::{Style, Variable};
use super::variables::{Text, UNKNOWN, Variables};
use crate::formats::images::Reference;
use crate::paths::join;
use crate::reader::Reader;
use crate::syntax::yaml::{Entry, Node};
use crate::{Input, Location, Message, Sourced};

/// The attributes of a service that decide what runs in it.
pub(super) struct Service {
    pub name: String,
    pub location: Location,
    pub image: Option<Text>,
    pub has_hostname: bool,
    /// The names under which other services reach this one, in lower case.
    pub hosts: BTreeSet<String>,
    pub environment: BTreeMap<String, Variable>,
    pub mounts: Mounts,
    pub entrypoint: Option<CommandLine>,
    pub command: Option<CommandLine>,
    pub profiles: Vec<String>,
    /// The number of containers, with the key and the value that give it.
    replicas: Option<(Text, &'static str, Node)>,
    env_files: Vec<EnvFile>,
    /// The service's entries in the merged files, without those that it extends.
    pub declarations: Vec<Declaration>,
    /// The maps, lists and files that contribute to the service.
    pub blocks: BTreeSet<BlockId>,
    /// All attributes, in the order in which they are merged.
    attributes: Vec<(Entry, Context)>,
}

/// The value of `command` or `entrypoint`.
pub(super) struct CommandLine {
    pub words: Vec<String>,
    /// The words with each variable without a value as empty, and the warning for such a variable.
    pub completed: (Vec<String>, Option<Message>),
    /// Whether each word is an item of a list.
    pub is_list: bool,
    pub location: Location,
    pub file: Rc<Input>,
}

struct EnvFile {
    path: Text,
    folder: PathBuf,
    is_required: bool,
    is_raw: bool,
    variables: Rc<Variables>,
}

impl Service {
    pub fn new(name: &str, location: Location) -> Service {
        Service {
            name: name.to_owned(),
            location,
            image: None,
            has_hostname: false,
            hosts: BTreeSet::from([name.to_lowercase()]),
            environment: BTreeMap::new(),
            mounts: Mounts::default(),
            entrypoint: None,
            command: None,
            profiles: Vec::new(),
            replicas: None,
            env_files: Vec::new(),
            declarations: Vec::new(),
            blocks: BTreeSet::new(),
            attributes: Vec::new(),
        }
    }

    /// The reference to the service's image, which is empty if there is none.
    pub fn reference(&self) -> Reference<'_> {
        Reference::parse(self.image.as_ref().map_or("", |image| &image.value))
    }

    /// Applies a declaration on top of the earlier ones.
    pub fn merge(&mut self, declaration: &Node, context: &Context) {
        let texts = |node: &Node| one_or_many(node).iter().filter_map(|item| context.text(item)).collect::<Vec<_>>();
        self.blocks.insert(id_of(declaration));
        for entry @ Entry { key, node, .. } in declaration.entries() {
            if matches!(node.tag.as_deref(), Some("reset" | "override")) {
                self.reset(key);
            }
            if is_reset(node) {
                continue;
            }
            let parents = children(node).chain([node]).filter_map(|child| context.document.parent(child));
            self.blocks.extend(parents.map(|block| id_of(&block.node)));
            self.attributes.push((entry.clone(), context.clone()));
            match &**key {
                "image" => self.image = context.text(node),
                "hostname" | "container_name" => {
                    self.has_hostname |= &**key == "hostname";
                    self.hosts.extend(context.text(node).map(|host| host.value.to_lowercase()));
                }
                "networks" => {
                    let attributes = node.entries().iter().flat_map(|network| network.node.entries());
                    let names = attributes.filter(|it| matches!(&*it.key, "aliases" | "ipv4_address"));
                    self.hosts.extend(names.flat_map(|it| texts(&it.node)).map(|host| host.value.to_lowercase()));
                }
                "environment" => self.merge_environment(node, context),
                "env_file" => self.env_files.extend(one_or_many(node).iter().filter_map(|it| env_file(it, context))),
                "volumes" | "tmpfs" | "configs" | "secrets" | "volumes_from" => self.mounts.merge(key, node, context),
                // Docker reads `[""]` as no entry point.
                "entrypoint" => self.entrypoint = command_line(node, context).filter(|line| line.words != [""]),
                "command" => self.command = command_line(node, context),
                "profiles" => self.profiles = texts(node).into_iter().map(|profile| profile.value).collect(),
                "scale" => self.replicas = context.text(node).map(|count| (count, "scale: ", node.clone())),
                "deploy" => {
                    if let Some(replicas) = node.get("replicas") {
                        let count = context.text(replicas).filter(|_| !is_reset(replicas));
                        self.replicas = count.map(|count| (count, "replicas: ", replicas.clone()));
                    }
                }
                _ => {}
            }
        }
    }

    /// The values of an attribute, in the order in which they are merged.
    pub fn attributes<'a>(&'a self, key: &'a str) -> impl Iterator<Item = (&'a Node, &'a Context)> {
        self.attributes
            .iter()
            .filter(move |(entry, _)| &*entry.key == key)
            .map(|(entry, context)| (&entry.node, context))
    }

    /// All attributes, in the order in which they are merged.
    pub fn entries(&self) -> impl Iterator<Item = &(Entry, Context)> {
        self.attributes.iter()
    }

    /// The value of an attribute that is a scalar.
    pub fn attribute(&self, key: &str) -> Option<Text> {
        self.attributes(key).last().and_then(|(node, context)| context.text(node))
    }

    /// The items of an attribute that is a list.
    pub fn items<'a>(&'a self, key: &'a str) -> impl Iterator<Item = (&'a Node, &'a Context)> {
        self.attributes(key).flat_map(|(list, context)| list.items().iter().map(move |item| (item, context)))
    }

    /// Whether a word of `entrypoint` or `command` contains a text.
    pub fn mentions(&self, text: &str) -> bool {
        [&self.entrypoint, &self.command].into_iter().flatten().flat_map(|line| &line.words).any(|it| it.contains(text))
    }

    /// The last declaration that has an attribute, or else the first.
    pub fn declaration_of(&self, key: &str) -> Option<&Declaration> {
        self.declarations.iter().rfind(|it| it.node.get(key).is_some()).or(self.declarations.first())
    }

    fn reset(&mut self, key: &str) {
        self.attributes.retain(|(entry, _)| &*entry.key != key);
        match key {
            "image" => self.image = None,
            "hostname" => self.has_hostname = false,
            "environment" => self.environment.clear(),
            "env_file" => self.env_files.clear(),
            "entrypoint" => self.entrypoint = None,
            "command" => self.command = None,
            "profiles" => self.profiles.clear(),
            "scale" | "deploy" => self.replicas = None,
            _ => self.mounts.reset(key),
        }
    }

    fn merge_environment(&mut self, environment: &Node, context: &Context) {
        let mut set = |name: &str, value: Option<&str>, location: &Location, node: &Node, style| {
            let Some(parent) = context.document.parent(node) else { return };
            // A variable without a value takes that of compose's own environment.
            let mut text = context.variables.interpolate(value.unwrap_or(&format!("${{{name}}}")), location);
            text.is_absent |= value.is_none() && context.variables.get(name).is_none();
            let (file, nodes) = (context.document.input.clone(), Some((node.clone(), parent.node.clone())));
            let variable =
                Variable { text, style, file, block: parent.location.clone(), block_id: id_of(&parent.node), nodes };
            self.environment.insert(context.variables.interpolate(name, location).value, variable);
        };
        for item in environment.items() {
            let Some(raw) = item.text() else { continue };
            let (name, value) = raw.split_once('=').map_or((raw, None), |(name, value)| (name, Some(value)));
            set(name, value, &item.location, item, Style::List);
        }
        for Entry { key, location, node } in environment.entries() {
            set(key, node.text(), location, node, Style::Map);
        }
        for entry in environment.entries().iter().filter(|entry| is_reset(&entry.node)) {
            self.environment.remove(&*entry.key);
        }
    }

    /// Adds the variables of `env_file` that `environment` does not set. Returns the error of a file that is missing.
    pub fn load_env_files(&mut self, reader: &mut Reader<'_>) -> Option<Message> {
        let own = self.environment.iter().filter(|(_, it)| it.style != Style::File && !it.text.is_absent);
        let own = Vec::from_iter(own.map(|(name, it)| (name.clone(), it.text.clone())));
        let (mut problem, mut earlier) = (None, Vec::new());
        // A file that is named again keeps its first position.
        let mut seen = BTreeSet::new();
        for file in self.env_files.iter().filter(|file| seen.insert(join(&file.folder, &file.path.value))) {
            let loaded = file.path.resolved().and_then(|path| {
                let (path, reference) = (join(&file.folder, path), &file.path.location);
                match file.is_required {
                    true => source::require(&path, "environment file", reference, reader).map(Some),
                    false => source::load(&path, "environment file", reference, reader),
                }
            });
            let Ok(Some(input)) = loaded.map_err(|error| _ = problem.get_or_insert(error)) else { continue };
            self.blocks.insert((input.at(1).file, None));
            for (name, text) in file.variables.with_defaults(own.clone()).parse_file(&input, &earlier, file.is_raw) {
                if self.environment.get(&name).is_none_or(|variable| variable.style == Style::File) {
                    self.environment.insert(name.clone(), file_variable(text.clone(), &input));
                }
                earlier.push((name, text));
            }
        }
        problem
    }

    /// Gives the service the image and the variables of its Dockerfile.
    pub fn set_base(&mut self, image: &str, variables: &BTreeMap<String, String>) {
        let literal = |value: &str| Text::literal(value, self.location.clone());
        self.image = Some(literal(image));
        for (name, value) in variables {
            self.environment
                .entry(name.clone())
                .or_insert_with(|| file_variable(literal(value), &self.declarations[0].document.input));
        }
    }

    /// The value that gives the number of containers.
    pub fn replicas_node(&self) -> Option<&Node> {
        self.replicas.as_ref().map(|(.., node)| node)
    }

    /// The number of containers. The site is present if a line gives the number.
    pub fn replicas(&self) -> Result<Sourced<u32>, Message> {
        let Some((text, prefix, _)) = &self.replicas else { return Ok(Sourced::default_of(1, "compose")) };
        let count = text.resolved()?.trim().parse().ok().filter(|count| *count <= NODES).ok_or_else(|| {
            Message::new(text.location.clone(), format!("the number of replicas must be from 0 to {NODES}"))
        })?;
        Ok(text.sourced(prefix).map(|_| count))
    }
}

fn file_variable(text: Text, file: &Rc<Input>) -> Variable {
    Variable {
        text,
        style: Style::File,
        file: file.clone(),
        block: file.at(1),
        block_id: (file.at(1).file, None),
        nodes: None,
    }
}

fn is_reset(node: &Node) -> bool {
    node.tag.as_deref() == Some("reset")
}

fn env_file(node: &Node, context: &Context) -> Option<EnvFile> {
    let required = node.get("required").and_then(|required| context.text(required));
    Some(EnvFile {
        path: context.text(node.get("path").unwrap_or(node))?,
        folder: context.folder.clone(),
        is_required: required.is_none_or(|required| !required.value.eq_ignore_ascii_case("false")),
        is_raw: node.get("format").and_then(Node::text) == Some("raw"),
        variables: context.variables.clone(),
    })
}

fn command_line(node: &Node, context: &Context) -> Option<CommandLine> {
    let texts = Vec::from_iter(one_or_many(node).iter().filter_map(|item| context.text(item)));
    let split = |value: String| node.text().and_then(|_| super::words::split(&value)).unwrap_or_else(|| vec![value]);
    let words: Vec<String> = texts.iter().flat_map(|text| split(text.value.clone())).collect();
    let problem = texts.iter().filter(|text| text.value.contains(UNKNOWN)).find_map(|text| text.resolved().err());
    let completed = (texts.iter().flat_map(|text| split(text.value.replace(UNKNOWN, ""))).collect(), problem);
    let file = context.document.input.clone();
    (!words.is_empty()).then(|| CommandLine {
        words,
        completed,
        is_list: node.text().is_none(),
        location: node.location.clone(),
        file,
    })
}
