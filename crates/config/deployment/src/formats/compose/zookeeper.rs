//! Collects the settings of a service that runs ZooKeeper.

use super::broker::mounted_file;
use super::container::Container;
use super::service::Service;
use super::variable::Variable;
use crate::formats::images::{Image, ZOOKEEPER_SERVERS, defaults};
use crate::reader::Reader;
use crate::{Message, Settings};

/// Reads a mounted `zoo.cfg`, or else the variables.
pub(super) fn settings(container: &Container, image: &Image, reader: &mut Reader<'_>) -> Result<Settings, Message> {
    if let Some(settings) = mounted_file(container, "zoo.cfg", reader)? {
        return Ok(settings);
    }
    let mut settings = defaults(image.defaults, &image.owner());
    for (name, variable) in &container.service.environment {
        if let Some(setting) = image.zookeeper_setting_name(name) {
            variable.text.resolved()?;
            settings.insert(setting, variable.sourced(name));
        }
    }
    Ok(settings)
}

/// The variable that lists the members of the ensemble.
pub(super) fn servers(service: &Service) -> Option<&Variable> {
    ZOOKEEPER_SERVERS.iter().find_map(|name| service.environment.get(*name))
}
