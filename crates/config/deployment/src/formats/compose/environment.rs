//! Turns a broker's variables into settings as its image does, and reports the variables that have no effect.

use super::service::Service;
use super::variable::Variable;
use crate::formats::images::{CREATE_TOPICS, HOST_LISTS, Image, Vendor, matters};
use crate::kafka::quorum::VOTERS;
use crate::{Message, Settings};

/// The variables that become settings, each after its setting and its name. A later one overrides an earlier one.
pub(super) fn settings_of<'a>(service: &'a Service, image: &Image) -> Vec<(String, &'a str, &'a Variable)> {
    let mut variables: Vec<(&String, &Variable)> = service.environment.iter().collect();
    variables.sort_by_key(|(name, _)| !name.starts_with(image.prefix));
    variables
        .into_iter()
        .filter_map(|(name, variable)| Some((image.setting_name(name)?, name.as_str(), variable)))
        .collect()
}

/// Applies a service's variables on top of `settings`.
pub(super) fn apply(service: &Service, image: &Image, settings: &mut Settings) -> Result<(), Message> {
    for (setting, name, variable) in settings_of(service, image) {
        match variable.text.resolved() {
            Ok("") if image.vendor == Vendor::Bitnami => {}
            Err(error) if matters(&setting) => return Err(error),
            Err(error) if setting == VOTERS && !variable.text.value.contains('@') => return Err(error),
            Err(_) if !HOST_LISTS.contains(&setting.as_str()) => {}
            _ => settings.insert(setting, variable.sourced(name)),
        }
    }
    Ok(())
}

/// The variables that are meant as settings, and that the image does not turn into `settings`.
pub(super) fn misnamed(service: &Service, image: &Image, settings: &Settings) -> Vec<Message> {
    let owner = image.owner();
    let check = |(name, variable): (&String, &Variable)| {
        let ignored = || {
            Message::new(variable.text.location.clone(), format!("{owner} ignores {name}"))
                .about_words(&[&owner, "ignores", name])
        };
        if name == CREATE_TOPICS && !matches!(image.vendor, Vendor::Wurstmeister | Vendor::Unknown) {
            return Some(ignored().help("create the topics with kafka-topics --create in another service"));
        }
        let correct = image.correct_name(name, &variable.text.value, settings)?;
        Some(ignored().help(format!("write {correct}")))
    };
    service.environment.iter().filter_map(check).collect()
}
