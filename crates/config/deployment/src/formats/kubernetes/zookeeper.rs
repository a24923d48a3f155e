//! Collects the settings of one pod that runs ZooKeeper.

use std::path::PathBuf;

use super::program::ZOOKEEPER_START;
use super::workload::{Container, Process};
use super::{Remarks, properties, samples};
use crate::formats::images::{self, Image, ZOOKEEPER_SERVERS};
use crate::shell::text::UNKNOWN;
use crate::syntax::template::has_placeholder;
use crate::{Message, Settings};

/// The settings that name directories, with the endings of their variables.
const DIRECTORIES: [(&str, &str); 2] = [("dataDir", "DATA_DIR"), ("dataLogDir", "DATA_LOG_DIR")];

pub(super) struct Configuration {
    pub settings: Settings,
    /// The directories that receive the data; empty if they are not known.
    pub directories: Vec<PathBuf>,
    /// The addresses of the ensemble's members, as far as they are known.
    pub servers: Vec<String>,
}

/// Reads the file that the command names or a mounted `zoo.cfg`, or else the variables.
pub(super) fn configuration(
    container: &Container<'_>,
    process: &Process,
    image: &Image,
    remarks: &mut Remarks,
) -> Result<Configuration, Message> {
    remarks.warnings.extend(process.unread.iter().cloned());
    let arguments = process.call_of(ZOOKEEPER_START).map_or(&[][..], |(_, arguments)| arguments);
    let named = arguments.iter().map(|it| it.as_str().to_owned()).find(|it| !it.starts_with('-'));
    let path = named.or(process.files.list("/", container.budget)?.into_iter().find(|it| it.ends_with("/zoo.cfg")));
    let path = path.unwrap_or_default();
    let file = process.files.read(&path, container.budget)?.or_else(|| samples::file(&path, false));
    let variables = process.variables(None);
    let mut settings = images::defaults(image.defaults, &image.owner());
    let mut directories: Vec<String> = image.directories.iter().map(|it| (*it).to_owned()).collect();
    let mut servers: Vec<String> = Vec::new();
    if let Some(text) = file {
        settings = properties::read(&text, &container.node.location, &mut remarks.warnings)?;
        directories = DIRECTORIES.iter().filter_map(|(name, _)| settings.value(name)).map(str::to_owned).collect();
        let members = settings.entries.iter().filter(|(name, _)| name.starts_with("server."));
        servers.extend(members.map(|(_, address)| address.value.clone()));
    } else {
        remarks.warnings.extend(process.environment.missing.iter().cloned());
        for (name, variable) in variables.iter() {
            image.zookeeper_setting_name(name).into_iter().for_each(|it| settings.insert(it, variable.clone()));
        }
        for (index, (_, ending)) in DIRECTORIES.iter().enumerate() {
            let variable = variables.get(&format!("{}{ending}", image.prefix)).filter(|it| !it.value.is_empty());
            match (variable, directories.get_mut(index)) {
                (Some(variable), Some(directory)) => directory.clone_from(&variable.value),
                (variable, _) => directories.extend(variable.map(|it| it.value.clone())),
            }
        }
        // A script may change the list, to replace the pod's own address.
        let list = ZOOKEEPER_SERVERS.iter().find_map(|name| process.environment.variables.get(*name));
        let addresses =
            list.iter().flat_map(|list| list.value.split([',', ';', ' ', '\n'])).filter(|it| it.contains(':'));
        servers.extend(addresses.map(|address| address.rsplit('=').next().unwrap_or(address).to_owned()));
    }
    let is_simulated = |name: &str| plan::kafka::setting(plan::Scope::ZooKeeper, name).is_some();
    let is_unresolved = |value: &str| value.contains(UNKNOWN) || has_placeholder(value);
    if let Some((name, entry)) =
        settings.entries.iter().find(|(name, it)| is_simulated(name) && is_unresolved(&it.value))
    {
        let location = entry.origin.location().unwrap_or(&container.node.location).clone();
        return Err(Message::new(location, format!("the value of {name} is not in the files")).help("write the value"));
    }
    Ok(Configuration {
        settings,
        directories: directories.iter().map(|it| process.files.absolute(it)).collect(),
        servers,
    })
}
