//! Writes variables and volumes so that no other service than the intended ones changes.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::declaration::{BlockId, Declaration, id_of, quoted};
use super::mounts::Source;
use super::project::Project;
use super::service::Service;
use super::variable::{Style, Variable};
use super::variables::{Provider, name_length};
use crate::edit::Operation;
use crate::{EditKind, EditSite, Input};

/// The services that an edit may change.
pub(super) type Audience<'a> = &'a [&'a Service];

pub(super) struct Editor<'a> {
    pub project: &'a Project,
    /// All services, including those of inactive profiles.
    pub services: Vec<&'a Service>,
    /// The services that each block contributes to.
    users: BTreeMap<&'a BlockId, Vec<&'a Service>>,
    /// The number of references to each variable in all files.
    references: BTreeMap<&'a str, usize>,
}

impl<'a> Editor<'a> {
    pub fn new(project: &'a Project, active: impl Iterator<Item = &'a Service>) -> Editor<'a> {
        let services: Vec<&Service> = active.chain(&project.inactive).collect();
        let mut users: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for service in &services {
            service.blocks.iter().for_each(|block| users.entry(block).or_default().push(*service));
        }
        let env_files = services.iter().flat_map(|service| service.environment.values()).map(|it| &it.file);
        let files: BTreeMap<&Path, &Input> =
            project.files.iter().chain(env_files).map(|it| (&*it.path, &**it)).collect();
        let mut references = BTreeMap::new();
        for rest in files.into_values().flat_map(|file| file.text.split('$').skip(1)) {
            let rest = rest.trim_start_matches('{');
            *references.entry(&rest[..name_length(rest)]).or_default() += 1;
        }
        Editor { project, services, users, references }
    }

    fn users(&self, block: &BlockId) -> &[&'a Service] {
        self.users.get(block).map_or(&[], Vec::as_slice)
    }

    /// Whether a change of a block reaches no service outside the audience.
    pub fn is_confined(&self, block: &BlockId, audience: Audience<'_>) -> bool {
        self.users(block).iter().all(|user| includes(audience, user))
    }

    /// The declaration in which the attribute `key` is to be changed, if that reaches only the audience.
    pub fn declaration<'b>(&self, service: &'b Service, key: &str, audience: Audience<'_>) -> Option<&'b Declaration> {
        let declaration = service.declaration_of(key)?;
        let block = declaration.own(key)?.filter(|it| !it.is_alias && it.text().is_none());
        self.is_confined(&id_of(block.unwrap_or(&declaration.node)), audience).then_some(declaration)
    }

    /// The place to write a variable: its own line, or else a line that overrides it.
    pub fn variable_site(&self, service: &Service, name: &str, audience: Audience<'_>) -> EditSite {
        let Some(variable) = service.environment.get(name) else { return self.own_site(service, name, audience) };
        let site = variable.site(name);
        let is_same = |other: &Service| other.environment.get(name).is_some_and(|it| it.block_id == variable.block_id);
        let template = match &variable.text.provider {
            Provider::Process(_) => return site,
            Provider::File(source, line) if self.is_only_use(source, name, audience) => {
                return site.edited_by([Operation::set_property(line, "{value}")]);
            }
            Provider::File(..) => "{value}",
            Provider::Line(template) => template,
        };
        let is_shared = self.users(&variable.block_id).iter().any(|user| is_same(user) && !includes(audience, user));
        if is_shared || variable.style == Style::File && self.references.contains_key(name) {
            let own = self.own_site(service, name, audience);
            return if own.operations.is_empty() { site } else { own };
        }
        if self.has_alias_under_other_name(name, variable) {
            return site;
        }
        let text = variable.style.prefix(name) + template;
        EditSite::new(variable.text.location.clone(), EditKind::Replace, text)
            .edited_by([variable.replace(name, template)])
    }

    /// Whether the variable `source` of `.env` is used only as the value of the audience's variable `name`.
    fn is_only_use(&self, source: &str, name: &str, audience: Audience<'_>) -> bool {
        let is_use = |variable: &&Variable| matches!(&variable.text.provider, Provider::File(it, _) if it == source);
        let uses = audience.iter().filter_map(|service| service.environment.get(name)).filter(is_use);
        let blocks: BTreeSet<&BlockId> = uses.map(|variable| &variable.block_id).collect();
        self.references.get(source).is_none_or(|count| *count <= blocks.len())
            && blocks.iter().all(|block| self.is_confined(block, audience))
    }

    fn has_alias_under_other_name(&self, name: &str, variable: &Variable) -> bool {
        let Some((node, _)) = variable.nodes.as_ref().filter(|(node, _)| node.is_shared && !node.is_alias) else {
            return false;
        };
        let mut all = self.services.iter().flat_map(|service| &service.environment);
        all.any(|(other_name, other)| {
            other_name != name
                && other.nodes.as_ref().is_some_and(|(it, _)| it.is_alias && it.location == node.location)
        })
    }

    /// The place for a new variable: the block of `siblings` that the most services of the audience share.
    pub fn shared_site<'b>(
        &self,
        service: &Service,
        name: &str,
        siblings: impl Iterator<Item = &'b Variable>,
        audience: Audience<'_>,
    ) -> EditSite {
        // A line cannot be added within a value of several lines.
        let siblings = siblings.filter(|it| it.style != Style::File || !it.text.raw.contains('\n'));
        let mut last_in_block: BTreeMap<&BlockId, &Variable> = BTreeMap::new();
        for sibling in siblings {
            let last = last_in_block.entry(&sibling.block_id).or_insert(sibling);
            *last = std::cmp::max_by_key(*last, sibling, |it| it.text.location.line);
        }
        let confined = last_in_block.into_values().filter(|it| self.is_confined(&it.block_id, audience));
        match confined.max_by_key(|it| (self.users(&it.block_id).len(), it.style != Style::File)) {
            Some(sibling) => sibling.sibling_site(name),
            None => self.own_site(service, name, audience),
        }
    }

    /// The place for a variable in the service's own `environment`.
    fn own_site(&self, service: &Service, name: &str, audience: Audience<'_>) -> EditSite {
        let entry = service.declaration_of("environment").and_then(|it| it.node.entry("environment"));
        let (location, template) = match entry {
            Some(entry) if entry.node.items().is_empty() => (&entry.location, Style::Map.prefix(name) + "{value}"),
            Some(entry) => (&entry.location, Style::List.prefix(name) + "{value}"),
            None => (&service.location, format!("environment: {{ {name}: {{value}} }}")),
        };
        let operation = self.declaration(service, "environment", audience).and_then(|declaration| {
            let (path, fragment) = declaration.variable_change(name, "{value}")?;
            Some(Operation::set(&declaration.node, &path.iter().map(String::as_str).collect::<Vec<_>>(), &fragment))
        });
        EditSite::new(location.clone(), EditKind::Add, template).edited_by(operation)
    }

    /// The operations that give a variable a value; `None` if a person has to do it.
    pub fn set_variable(
        &self,
        service: &Service,
        name: &str,
        value: &str,
        audience: Audience<'_>,
    ) -> Option<Vec<Operation>> {
        operations(&self.variable_site(service, name, audience).edit(name, value).operations)
    }

    /// The operations that mount a new named volume at `target`. Each service of the audience gets one of its own.
    pub fn mount_volume(&self, service: &Service, target: &Path, audience: Audience<'_>) -> Option<Vec<Operation>> {
        let declaration = self.declaration(service, "volumes", audience)?;
        declaration.own_list("volumes")?;
        let (item, declare) = self.new_volume(service, declaration, &service.name, target)?;
        let append = Operation::append(&declaration.node, &["volumes"], &item);
        let Some(mount) = service.mounts.by_target.get(target) else { return Some(vec![append, declare]) };
        let tmpfs = || self.declaration(service, "tmpfs", &[service]);
        match (&mount.source, declaration.path_of("volumes", &mount.item)) {
            (Source::Named(_) | Source::Bind(_), _) => None,
            (_, Some(_)) => Some(vec![Operation::set(&mount.item, &[], &item), declare]),
            (_, None) => {
                let (owner, list) = tmpfs().and_then(|owner| Some((owner, owner.own_list("tmpfs")??)))?;
                let remove = match list.items() {
                    [] | [_] if mount.attribute == "tmpfs" => Operation::remove(&owner.node, &["tmpfs"]),
                    _ => owner.path_of("tmpfs", &mount.item).map(|_| Operation::remove(&mount.item, &[]))?,
                };
                Some(vec![remove, append, declare])
            }
        }
    }

    /// The fragment that mounts a new volume of the service `owner`, and the operation that declares the volume.
    pub fn new_volume(
        &self,
        service: &Service,
        declaration: &Declaration,
        owner: &str,
        target: &Path,
    ) -> Option<(String, Operation)> {
        // A new volume belongs to the image's user, and the first version of the format declares no volumes.
        let is_root = |user: &str| matches!(user.split(':').next(), Some("root" | "0"));
        let is_writable = service.attribute("user").is_none_or(|user| is_root(&user.value));
        let is_single = service.replicas().is_ok_and(|count| count.value == 1);
        declaration.root.get("services").filter(|_| is_writable && is_single)?;
        let suffix = ["log", "datalog"].into_iter().find(|name| target.ends_with(name)).unwrap_or("data");
        let numbered = (2..).map(|number| format!("{owner}-{suffix}-{number}"));
        let mut names = std::iter::once(format!("{owner}-{suffix}")).chain(numbered);
        let name = names.find(|name| !self.project.volumes.contains(name))?;
        let item = quoted(&format!("{name}:{}", target.display()));
        Some((item, Operation::set(&declaration.root, &["volumes", &name], "{}")))
    }
}

fn includes(audience: Audience<'_>, service: &Service) -> bool {
    audience.iter().any(|it| it.name == service.name)
}

/// The operations of an edit; `None` if a person has to make it.
pub(super) fn operations(all: &crate::Operations) -> Option<Vec<Operation>> {
    (!all.is_empty()).then(|| all.0.clone())
}
