//! Resolves `-f`, `include`, `extends` and `profiles` into the list of services that compose would start.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use super::FORMAT;
use super::choice::services_of;
use super::declaration::{Declaration, Document};
use super::service::Service;
use super::source::{self, folder};
use super::variables::{Text, Variables};
use crate::paths::join;
use crate::reader::Reader;
use crate::syntax::yaml::Node;
use crate::{Files, Input, Location, Message, Options};

const NAME_VARIABLE: &str = "COMPOSE_PROJECT_NAME";
const MAX_SERVICES: usize = 1000;
const MAX_INCLUDES: usize = 100;
/// The maximum length of a chain of `extends`.
const MAX_EXTENDS: usize = 20;

/// A file, with the folder and the variables against which its values are resolved.
#[derive(Clone)]
pub(super) struct Context {
    pub document: Rc<Document>,
    pub folder: PathBuf,
    pub variables: Rc<Variables>,
}

impl Context {
    /// Interpolates a scalar.
    pub fn text(&self, node: &Node) -> Option<Text> {
        node.text().map(|raw| self.variables.interpolate(raw, &node.location))
    }

    /// A value at the top level of the file, such as the `file` of a config.
    pub fn declared(&self, path: &[&str]) -> Option<Text> {
        self.text(self.document.roots.iter().find_map(|root| root.path(path))?)
    }

    /// The text of one of the `configs` or `secrets` that has no file.
    pub fn content_of(&self, section: &str, name: &str) -> Option<String> {
        let of_variable = || self.variables.get(&self.declared(&[section, name, "environment"])?.value).cloned();
        self.declared(&[section, name, "content"]).or_else(of_variable)?.or_empty()
    }

    /// Resolves a scalar that is a path.
    fn path(&self, node: &Node) -> Result<PathBuf, Message> {
        let text = self.text(node).ok_or_else(|| Message::new(node.location.clone(), "expected the path of a file"))?;
        Ok(join(&self.folder, text.resolved()?))
    }
}

/// The items of a list, or else the value itself.
pub(super) fn one_or_many(node: &Node) -> &[Node] {
    if node.text().is_some() { std::slice::from_ref(node) } else { node.items() }
}

/// The name of a project: that of the variable, of the last file with one, or of the folder.
fn project_name(documents: &[Rc<Document>], variables: &Variables, folder: &Path) -> String {
    let value = |name| variables.get(name).and_then(Text::or_empty).filter(|value| !value.is_empty());
    let declared = documents.iter().flat_map(|document| &document.roots).rev().find_map(|root| root.get("name"));
    let declared = declared.and_then(|node| variables.interpolate(node.text()?, &node.location).or_empty());
    let of_folder =
        join(value("PWD").unwrap_or_default().as_ref(), folder).file_name().unwrap_or_default().display().to_string();
    let mut name = value(NAME_VARIABLE).or(declared).unwrap_or(of_folder).to_lowercase();
    name.retain(|it| it.is_ascii_alphanumeric() || matches!(it, '-' | '_'));
    name.trim_start_matches(['-', '_']).to_owned()
}

/// The files that `COMPOSE_FILE` names for the project in a folder, in the environment or in its `.env`. Empty if it is not set.
pub fn listed_files(folder: &Path, files: &dyn Files, options: &Options) -> Vec<PathBuf> {
    let path = join(folder, ".env");
    // The project reports a file that cannot be read.
    let file = Input { text: files.read(&path).ok().flatten().unwrap_or_default(), path, is_from_folder: false };
    let variables = Variables::of_process(options, &file.at(1)).with_file(&file);
    let [list, separator] =
        ["${COMPOSE_FILE:-}", "${COMPOSE_PATH_SEPARATOR:-:}"].map(|it| variables.interpolate(it, &file.at(1)).value);
    list.split(&separator).filter(|name| !name.is_empty()).map(|name| join(folder, name)).collect()
}

/// The merged files.
#[derive(Default)]
pub(super) struct Project {
    /// The name with which compose tags the images that it builds.
    pub name: String,
    /// The services that start, in the order of their first declaration.
    pub services: Vec<Service>,
    /// The services that are in no active profile.
    pub inactive: Vec<Service>,
    /// The compose files and the files with their variables.
    pub files: Vec<Rc<Input>>,
    /// The names of the declared volumes.
    pub volumes: BTreeSet<String>,
    /// The named volumes that a `tmpfs` backs.
    pub memory_volumes: BTreeSet<String>,
    documents: BTreeMap<PathBuf, Rc<Document>>,
    includes: usize,
}

impl Project {
    /// Merges at least one file, as `docker compose -f` does.
    pub fn load(documents: Vec<Rc<Document>>, reader: &mut Reader<'_>) -> Result<Project, Message> {
        let mut project = Project::default();
        let (start, folder) = (documents[0].input.at(1), folder(&documents[0].input.path));
        let variables = project.with_dot_env(Variables::of_process(reader.options, &start), &folder, &start, reader)?;
        project.name = project_name(&documents, &variables, &folder);
        let variables =
            Rc::new(variables.with_defaults([(NAME_VARIABLE.to_owned(), Text::literal(&project.name, start.clone()))]));
        let mut profiles = reader.options.profiles.clone();
        if profiles.is_empty() {
            let listed = variables.interpolate("${COMPOSE_PROFILES:-}", &start).value;
            profiles.extend(listed.split(',').map(|profile| profile.trim().to_owned()));
        }
        for document in documents {
            project.files.push(document.input.clone());
            project.merge(&Context { document, folder: folder.clone(), variables: variables.clone() }, reader)?;
        }
        let is_active = |profile: &String| profiles.iter().any(|active| active == profile || active == "*");
        let is_inactive =
            |service: &mut Service| !service.profiles.is_empty() && !service.profiles.iter().any(is_active);
        project.inactive = project.services.extract_if(.., is_inactive).collect();
        for Service { name, location, profiles, .. } in &project.inactive {
            let message = Message::new(location.clone(), format!("the service `{name}` is in no active profile"));
            reader.skipped.push(message.help(format!("pass --profile {}", profiles[0])));
        }
        Ok(project)
    }

    /// Whether a file is part of the project.
    pub fn has_file(&self, path: &Path) -> bool {
        let normalized = |path: &Path| join(Path::new(""), path);
        self.files.iter().any(|file| normalized(&file.path) == normalized(path))
    }

    fn merge(&mut self, context: &Context, reader: &mut Reader<'_>) -> Result<(), Message> {
        for root in &context.document.roots {
            for include in root.get("include").map_or(&[][..], Node::items) {
                self.include(include, context, reader)?;
            }
            for volume in root.get("volumes").map_or(&[][..], Node::entries) {
                self.volumes.insert(volume.key.to_string());
                if volume.node.path(&["driver_opts", "type"]).and_then(Node::text) == Some("tmpfs") {
                    self.memory_volumes.insert(volume.key.to_string());
                }
            }
            for entry in
                services_of(root).into_iter().flat_map(Node::entries).filter(|entry| !entry.key.starts_with("x-"))
            {
                if entry.node.tag.is_some() {
                    self.services.retain(|service| service.name != *entry.key);
                }
                if entry.node.tag.as_deref() == Some("reset") {
                    continue;
                }
                let index = self.declare(&entry.key, &entry.location)?;
                for (node, context) in self.layers(&entry.node, context, reader)?.iter().rev() {
                    self.services[index].merge(node, context);
                }
                let (document, root, node) = (context.document.clone(), root.clone(), entry.node.clone());
                self.services[index].declarations.push(Declaration { document, root, node });
            }
        }
        Ok(())
    }

    /// Returns the index of a service, which is added if it is new.
    fn declare(&mut self, name: &str, location: &Location) -> Result<usize, Message> {
        if let Some(index) = self.services.iter().position(|service| service.name == name) {
            return Ok(index);
        }
        if self.services.len() == MAX_SERVICES {
            return Err(Message::new(location.clone(), format!("the services exceed the limit of {MAX_SERVICES}")));
        }
        self.services.push(Service::new(name, location.clone()));
        Ok(self.services.len() - 1)
    }

    /// An included file is a project of its own, with its own folder and `.env`.
    fn include(&mut self, include: &Node, parent: &Context, reader: &mut Reader<'_>) -> Result<(), Message> {
        let location = &include.location;
        self.includes += 1;
        if self.includes > MAX_INCLUDES {
            let text = format!("`include` forms a cycle, or exceeds the limit of {MAX_INCLUDES} files");
            return Err(Message::new(location.clone(), text));
        }
        let paths = one_or_many(include.get("path").unwrap_or(include)).iter().map(|path| parent.path(path));
        let paths: Vec<PathBuf> = paths.collect::<Result<_, _>>()?;
        let Some(first) = paths.first() else { return Ok(()) };
        let folder = include.get("project_directory").map_or_else(|| Ok(folder(first)), |node| parent.path(node))?;
        let mut variables = Variables::clone(&parent.variables);
        let variables = match include.get("env_file") {
            None => self.with_dot_env(variables, &folder, location, reader)?,
            Some(files) => {
                for file in one_or_many(files).iter().rev() {
                    let file = source::require(&parent.path(file)?, "environment file", location, reader)?;
                    variables = variables.with_file(&file);
                    self.files.push(file);
                }
                Rc::new(variables)
            }
        };
        for path in &paths {
            let document = self.document(path, location, reader)?;
            self.merge(&Context { document, folder: folder.clone(), variables: variables.clone() }, reader)?;
        }
        Ok(())
    }

    /// A service's declaration, followed by those that it extends.
    fn layers(
        &mut self,
        service: &Node,
        context: &Context,
        reader: &mut Reader<'_>,
    ) -> Result<Vec<(Node, Context)>, Message> {
        let mut layers = vec![(service.clone(), context.clone())];
        while let Some((extends, mut context)) =
            layers.last().and_then(|(node, context)| Some((node.get("extends")?.clone(), context.clone())))
        {
            let error = |text: String| Message::new(extends.location.clone(), text);
            if layers.len() > MAX_EXTENDS {
                return Err(error(format!("`extends` forms a cycle, or exceeds the limit of {MAX_EXTENDS} services")));
            }
            let name = context.text(extends.get("service").unwrap_or(&extends));
            let name = name.ok_or_else(|| error("`extends` names no service".to_owned()))?;
            let name = name.resolved()?;
            if let Some(file) = extends.get("file") {
                let path = context.path(file)?;
                context.document = self.document(&path, &file.location, reader)?;
                context.folder = folder(&path);
            }
            let base = context.document.roots.iter().find_map(|root| services_of(root)?.get(name)).cloned();
            let missing = || error(format!("{} has no service `{name}`", context.document.input.path.display()));
            layers.push((base.ok_or_else(missing)?, context));
        }
        Ok(layers)
    }

    fn document(&mut self, path: &Path, at: &Location, reader: &mut Reader<'_>) -> Result<Rc<Document>, Message> {
        if !self.documents.contains_key(path) {
            let input = source::require(path, FORMAT.name, at, reader)?;
            self.files.push(input.clone());
            self.documents.insert(path.to_owned(), Rc::new(Document::parse(input)?));
        }
        Ok(self.documents[path].clone())
    }

    fn with_dot_env(
        &mut self,
        variables: Variables,
        folder: &Path,
        reference: &Location,
        reader: &mut Reader<'_>,
    ) -> Result<Rc<Variables>, Message> {
        let file = source::load(&join(folder, ".env"), "environment file", reference, reader)?;
        self.files.extend(file.clone());
        Ok(Rc::new(file.map(|file| variables.with_file(&file)).unwrap_or(variables)))
    }
}
