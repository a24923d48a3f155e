//! Reads the number of RabbitMQ's nodes, their version, their storage, and the files that they mount.

use std::path::{Path, PathBuf};

use super::container::Container;
use super::declaration::quoted;
use super::editor::{Audience, Editor};
use super::mounts::{Mount, Source};
use super::project::Project;
use super::service::Service;
use super::volumes::{Backing, Volumes};
use super::{evidence, policies, rabbitmq_clusters};
use crate::edit::Operation;
use crate::formats::rabbitmq::read_referenced;
use crate::kafka::Storage;
use crate::paths::join;
use crate::rabbitmq::{Definitions, Part, Policy};
use crate::reader::Reader;
use crate::{EditKind, EditSite, Message, Origin, Sourced};

/// The files that are looked for in a mounted folder.
const USUAL_FILES: [&str; 2] = ["rabbitmq.conf", "definitions.json"];
const CONFIGURATION_FOLDERS: [&str; 3] = ["/etc/rabbitmq", "/bitnami/rabbitmq/conf", "/opt/bitnami/rabbitmq/etc"];
/// The anonymous volume of the official image.
const OFFICIAL_HOME: &str = "/var/lib/rabbitmq";
const BITNAMI_DATA: &str = "/bitnami/rabbitmq/mnesia";

/// Whether a service runs RabbitMQ, by its image or else by its names, ports and variables.
pub(super) fn is_node(service: &Service) -> bool {
    let mentions = |texts: &[&str]| texts.iter().any(|text| service.mentions(text));
    if mentions(&["rabbitmqadmin", "rabbitmqctl"]) && !mentions(&["rabbitmq-server", "entrypoint", "run.sh"]) {
        return false;
    }
    if has_known_image(service) {
        return true;
    }
    let has = |name: &str| service.environment.contains_key(name);
    let is_named = service.labels().iter().any(|label| label.contains("rabbit"));
    let has_variable = ["RABBITMQ_DEFAULT_USER", "RABBITMQ_ERLANG_COOKIE", "RABBITMQ_NODENAME"].into_iter().any(has);
    let is_evident = service.listens_on(15672)
        || service.listens_on(5672) && (is_named || has_variable)
        || service.is_named_as(&["rabbitmq", "rabbit"]);
    is_evident && !service.is_named_as_client() && evidence::compatible(service).is_none()
}

fn has_known_image(service: &Service) -> bool {
    service.reference().is_rabbitmq()
}

/// The treatment of further clusters in the same project.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Unchosen {
    /// `--cluster` has to choose one.
    LeftOut,
    /// Their clients use the chosen cluster, which is by default the first.
    SharesFirst,
}

/// Reads one cluster of `nodes`, which are the containers that run RabbitMQ, and of which there is at least one.
pub(super) fn read(
    nodes: &[&Service],
    containers: &[Container],
    project: &Project,
    unchosen: Unchosen,
    editor: &Editor<'_>,
    reader: &mut Reader<'_>,
) -> Result<(), Message> {
    let mut all = Vec::from_iter(containers.iter().map(|container| &container.service));
    let groups = rabbitmq_clusters::groups(nodes, &all, reader);
    let has = |services: &[&Service], name: &String| services.iter().any(|it| it.name == *name);
    let named = nodes.iter().find(|it| Some(&it.name) == reader.options.cluster.as_ref());
    let chosen = named.and_then(|named| groups.iter().find(|group| has(&group.services, &named.name)));
    let chosen = chosen.or(groups.first().filter(|_| groups.len() == 1 || unchosen == Unchosen::SharesFirst));
    let services = chosen.map_or(nodes, |group| &group.services);
    reader.warnings.extend(chosen.and_then(|group| group.guess()));
    for other in groups.iter().flat_map(|group| &group.services).filter(|it| !has(services, &it.name)) {
        let (name, first, location) = (&other.name, &services[0].name, other.location.clone());
        match unchosen {
            Unchosen::LeftOut => {
                reader.skipped.push(Message::new(
                    location,
                    format!("`{name}` is left out, because --cluster names another cluster"),
                ));
            }
            Unchosen::SharesFirst => {
                let text = format!(
                    "nothing joins `{name}` to `{first}`, but a scenario has one cluster, so its clients get the queues and the login of `{first}`"
                );
                reader.warnings.push(
                    Message::new(location, text)
                        .help(format!("--cluster {name} simulates the settings of `{name}` instead")),
                );
            }
        }
    }
    all.retain(|it| has(services, &it.name) || !has(nodes, &it.name));
    let policies = policies::read(&all, project, reader);
    let cluster =
        named.map(|it| Sourced { value: it.name.clone(), origin: Origin::Line(it.location.clone()), site: None });
    let unjoined = if chosen.is_none() { rabbitmq_clusters::not_chosen(&groups, reader) } else { None };
    let part = read_nodes(services, policies, editor, reader)?;
    reader.rabbitmq.push(Part { cluster, unjoined, ..part });
    Ok(())
}

fn read_nodes(
    services: &[&Service],
    policies: Vec<Policy>,
    editor: &Editor<'_>,
    reader: &mut Reader<'_>,
) -> Result<Part, Message> {
    let first = services[0];
    let mut count = 0;
    for service in services {
        count += service.replicas()?.value;
        read_mounted_files(service, reader)?;
        if !has_known_image(service) || service.attributes("build").next().is_some() {
            let text = format!("`{}` is assumed to run RabbitMQ's official image, without further files", service.name);
            let help = "if the image has a rabbitmq.conf or definitions, name those files too";
            reader.warnings.push(Message::new(service.location.clone(), text).help(help));
        }
    }
    let origin = match count {
        1 => Origin::Line(first.location.clone()),
        _ => Origin::Assumed("the services that run RabbitMQ form one cluster".to_owned()),
    };
    let template = "run {value} nodes in all, each with its own hostname and volume and all with one Erlang cookie, \
                    and list them as cluster_formation.classic_config.nodes in rabbitmq.conf";
    let site = Some(EditSite::new(first.location.clone(), EditKind::Instruction, template));
    // A list of nodes in rabbitmq.conf says more than the number of services.
    let lists_nodes = reader.rabbitmq.iter().any(|part| part.nodes.is_some());
    let nodes = (count > 0 && !lists_nodes).then_some(Sourced { value: count, origin, site });
    let version = first.image.as_ref().and_then(|image| first.reference().rabbitmq_version(&image.location));
    let storage = storage(services, editor, reader);
    let definitions = Definitions { policies, ..Definitions::default() };
    Ok(Part { version, nodes, storage, definitions, ..Part::default() })
}

fn read_mounted_files(service: &Service, reader: &mut Reader<'_>) -> Result<(), Message> {
    for (target, mount) in &service.mounts.by_target {
        let Source::Bind(source) = &mount.source else { continue };
        if target.extension().is_some_and(|it| it == "conf" || it == "json" || it == "config") {
            if !read_referenced(source, reader)? {
                let text = format!("{} is missing, or is neither definitions nor rabbitmq.conf", source.display());
                reader.warnings.push(Message::new(mount.location.clone(), text));
            }
        } else if CONFIGURATION_FOLDERS.iter().any(|folder| target.starts_with(folder)) {
            for file in USUAL_FILES {
                read_referenced(&join(source, file), reader)?;
            }
        }
    }
    Ok(())
}

/// The least durable storage among the nodes, with the edit that makes all of them persistent.
fn storage(services: &[&Service], editor: &Editor<'_>, reader: &mut Reader<'_>) -> Option<Sourced<Storage>> {
    let running = services.iter().filter(|service| service.replicas().is_ok_and(|count| count.value > 0));
    let disks: Vec<Disk<'_>> = running.map(|service| Disk::new(service, editor)).collect();
    let worst = disks.iter().min_by_key(|disk| disk.backing().0)?;
    let owner = if worst.is_bitnami { "the image bitnami/rabbitmq" } else { "the image rabbitmq" };
    let storage = worst.volumes.storage(worst.backing(), owner.to_owned());
    let volatile: Vec<&Disk<'_>> = disks.iter().filter(|disk| disk.backing().0 < Backing::Volume).collect();
    if volatile.is_empty() {
        return Some(storage);
    }
    volatile.iter().for_each(|disk| disk.report(reader));
    let audience: Vec<&Service> = volatile.iter().map(|disk| disk.volumes.service).collect();
    let hostname = if volatile.iter().all(|disk| disk.has_fixed_name) { "" } else { "a fixed `hostname`, and " };
    let template = format!("give each node {hostname}a named volume of its own at {}", worst.mount_point().display());
    let operations = volatile.iter().map(|disk| disk.operations(&audience)).collect::<Option<Vec<_>>>();
    let site = EditSite::new(worst.volumes.service.location.clone(), EditKind::Instruction, template);
    Some(storage.with_site(Some(site.edited_by(operations.unwrap_or_default().concat()))))
}

/// The data of one node.
struct Disk<'a> {
    volumes: Volumes<'a>,
    directory: PathBuf,
    is_bitnami: bool,
    /// Whether the node keeps its name in a new container. The data is in a directory with that name.
    has_fixed_name: bool,
}

impl<'a> Disk<'a> {
    fn new(service: &'a Service, editor: &'a Editor<'a>) -> Disk<'a> {
        let given = |name: &str| service.environment.get(name).map(|it| &*it.text.value).filter(|it| !it.is_empty());
        let is_bitnami = service.reference().repository.contains("bitnami")
            || !has_known_image(service) && service.mounts.by_target.keys().any(|it| it.starts_with("/bitnami"));
        // Bitnami's node is rabbit@localhost by default.
        let name = given("RABBITMQ_NODENAME").or(given("RABBITMQ_NODE_NAME").filter(|_| is_bitnami));
        let has_fixed_name = name.map_or(is_bitnami, |name| name.contains('@'))
            || service.has_hostname
            || service.attribute("network_mode").is_some_and(|mode| mode.value == "host");
        let base = if is_bitnami { BITNAMI_DATA.to_owned() } else { format!("{OFFICIAL_HOME}/mnesia") };
        let base = join(Path::new("/"), given("RABBITMQ_MNESIA_BASE").unwrap_or(&base));
        // A volume may be mounted at the directory of the node itself.
        let is_of_node = |it: &&PathBuf| it.parent() == Some(&base) && it.to_string_lossy().contains('@');
        let own = service.mounts.by_target.keys().find(is_of_node).cloned();
        let directory = given("RABBITMQ_MNESIA_DIR").map(|it| join(Path::new("/"), it)).or(own).unwrap_or(base);
        let volumes = Volumes { service, of_image: if is_bitnami { &[] } else { &[OFFICIAL_HOME] }, editor };
        Disk { volumes, directory, is_bitnami, has_fixed_name }
    }

    fn backing(&self) -> (Backing, Option<&'a Mount>) {
        match self.volumes.backing(&self.directory) {
            (Backing::AnonymousVolume | Backing::Volume, _) if !self.has_fixed_name => (Backing::Container, None),
            backing => backing,
        }
    }

    fn mount_point(&self) -> &Path {
        let usual = Path::new(if self.is_bitnami { BITNAMI_DATA } else { OFFICIAL_HOME });
        if self.directory.starts_with(usual) { usual } else { &self.directory }
    }

    /// Reports the volumes that do not keep the data.
    fn report(&self, reader: &mut Reader<'_>) {
        let mounts = &self.volumes.service.mounts;
        reader.warnings.extend(mounts.unknown.iter().cloned());
        if let (Backing::Volume, Some(mount)) = self.volumes.backing(&self.directory) {
            let text = "this volume does not keep the data, because each new container has a new node name";
            reader.ineffective.push(
                Message::new(mount.location.clone(), text)
                    .about(Message::UNUSED_VOLUME)
                    .help("give the service a `hostname`"),
            );
            return;
        }
        for (target, mount) in mounts.by_target.iter().filter(|(target, _)| !target.starts_with("/etc")) {
            let is_for_data = ["data", "mnesia", "lib/rabbitmq", "bitnami"].iter().any(|name| target.ends_with(name));
            if is_for_data && matches!(mount.source, Source::Named(_) | Source::Bind(_)) && target != self.mount_point()
            {
                let text =
                    format!("this volume does not keep the data, which is written to {}", self.directory.display());
                let help = format!("mount it at {}", self.mount_point().display());
                reader
                    .ineffective
                    .push(Message::new(mount.location.clone(), text).about(Message::UNUSED_VOLUME).help(help));
            }
        }
    }

    fn operations(&self, audience: Audience<'_>) -> Option<Vec<Operation>> {
        let Volumes { service, editor, .. } = self.volumes;
        let point = Some(self.mount_point()).filter(|it| [OFFICIAL_HOME, BITNAMI_DATA].map(Path::new).contains(it))?;
        let mut operations = self.volumes.persist(&self.directory, point, audience)?;
        if !self.has_fixed_name {
            // Erlang's short names have no dot, and containers that share a network have one host name.
            let can_be_named = !service.name.contains('.')
                && service.attribute("network_mode").is_none_or(|mode| !mode.value.contains(':'))
                && service.replicas().is_ok_and(|count| count.value == 1);
            let declaration = editor.declaration(service, "hostname", audience).filter(|_| can_be_named)?;
            operations.insert(0, Operation::set(&declaration.node, &["hostname"], &quoted(&service.name)));
        }
        Some(operations)
    }
}
