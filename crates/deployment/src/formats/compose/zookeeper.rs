//! Collects the settings of a service that runs ZooKeeper.

use scenario::Scope;

use super::broker::{defaults, mounted_file};
use super::container::Container;
use super::images::Image;
use super::service::{Service, Variable};
use crate::reader::Reader;
use crate::{Message, Settings};

/// Reads a mounted `zoo.cfg`, or else the variables. The images write `tickTime` as `TICK_TIME`.
pub(super) fn settings(container: &Container, image: &Image, reader: &mut Reader<'_>) -> Result<Settings, Message> {
    if let Some(settings) = mounted_file(container, "zoo.cfg", reader)? {
        return Ok(settings);
    }
    let mut settings = defaults(image.defaults, &image.owner());
    for (name, variable) in &container.service.environment {
        let Some(rest) = name.strip_prefix(image.prefix).map(|rest| rest.replace('_', "")) else { continue };
        let mut known = scenario::settings().filter(|setting| setting.scope == Scope::ZooKeeper);
        if let Some(setting) = known.find(|setting| setting.name.eq_ignore_ascii_case(&rest)) {
            variable.text.resolved()?;
            settings.insert(setting.name, variable.sourced(name));
        }
    }
    Ok(settings)
}

/// The variable that lists the members of the ensemble.
pub(super) fn servers(service: &Service) -> Option<&Variable> {
    ["ZOOKEEPER_SERVERS", "ZOO_SERVERS"].iter().find_map(|name| service.environment.get(*name))
}
