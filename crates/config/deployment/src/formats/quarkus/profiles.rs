//! Decides which profiles are active, and which keys they select.

use std::collections::BTreeMap;

use crate::Message;
use crate::formats::application::document::{Document, Entry};
use crate::formats::application::environment::Environment;
use crate::formats::application::{Application, Framework};
use crate::reader::Reader;

const PROFILE: &str = "quarkus.profile";
/// The maximum number of active profiles.
const MAX_PROFILES: usize = 20;

/// The keys that are in effect, without their `%profile.`. A later document overrides an earlier one.
pub(super) fn active_documents(
    application: &Application<'_>,
    reader: &mut Reader<'_>,
) -> Result<Vec<Document>, Message> {
    let mut files = application.load("", reader)?;
    let environment = Environment::new(Framework::Quarkus, files.iter().collect(), reader.options);
    let mut active = match (application.named_profile(), environment.variable(PROFILE)) {
        _ if !reader.options.profiles.is_empty() => reader.options.profiles.clone(),
        (Some(profile), _) => vec![profile.to_owned()],
        (None, Some(profiles)) => profiles.split(',').map(|profile| profile.trim().to_owned()).collect(),
        (None, None) => environment.list(PROFILE).map_err(|error| error.help("pass --profile NAME"))?,
    };
    if active.is_empty() {
        active.push("prod".to_owned());
    }
    let parent = "quarkus.config.profile.parent";
    let own_parent = environment.list(&format!("%{}.{parent}", active[0]))?;
    active.splice(..0, if own_parent.is_empty() { environment.list(parent)? } else { own_parent });
    active.retain(|profile| !profile.is_empty() && !profile.contains(['/', '\\']));
    if active.len() > MAX_PROFILES {
        return Err(Message::new(application.start(), format!("more than {MAX_PROFILES} profiles are active")));
    }
    let mut known = application.profiles_of_inputs();
    for profile in &active {
        let own = application.load(profile, reader)?;
        known.extend(own.first().map(|_| profile.clone()));
        files.extend(own);
    }
    let prefixes = files.iter().flat_map(|file| &file.entries).filter_map(|entry| split(&entry.key).0);
    known.extend(prefixes.flat_map(|profiles| profiles.split(',')).map(String::from));
    // The profile `prod` exists in every application.
    known.push("prod".to_owned());
    application.report_profiles(&active, &known, application.start(), reader);
    // A profile overrides the other keys of its own file, and not those of a file of higher precedence.
    let profiles = || [None].into_iter().chain(active.iter().map(|profile| Some(profile.as_str())));
    Ok(files.iter().flat_map(|file| profiles().map(|profile| select(file, profile))).collect())
}

/// The profiles at the start of a key, and its rest.
fn split(key: &str) -> (Option<&str>, &str) {
    let Some(key) = key.strip_prefix('%') else { return (None, key) };
    let (profiles, rest) = key.split_once('.').unwrap_or((key, ""));
    (Some(profiles), rest)
}

/// The keys of one profile, or those without any.
fn select(file: &Document, profile: Option<&str>) -> Document {
    let rest = |key: &str| match split(key) {
        (Some(profiles), rest) => profiles.split(',').any(|it| Some(it) == profile).then(|| rest.to_owned()),
        (None, rest) => profile.is_none().then(|| rest.to_owned()),
    };
    let entry = |entry: &Entry| rest(&entry.key).map(|key| Entry { canonical: key.clone(), key, ..entry.clone() });
    let maps: BTreeMap<_, _> = file.maps.iter().filter_map(|(key, map)| Some((rest(key)?, map.clone()))).collect();
    Document { entries: file.entries.iter().filter_map(entry).collect(), maps }
}
