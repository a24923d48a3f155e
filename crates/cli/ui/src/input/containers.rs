//! Resolves the images of a scenario once for each command, so that all its plans name them by their digests.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Mutex;

use images::{Cache, Image, ImageError};
use plan::Plan;
use runner::error::CliError;
use scenario::Scenario;

/// Returns an image, and prints the progress if it has to be unpacked. It stays in the cache until the command ends.
pub fn image(name: &str, dir: &Path, digest: Option<&str>) -> Result<Image, ImageError> {
    static RESOLVED: Mutex<BTreeMap<String, Image>> = Mutex::new(BTreeMap::new());
    let (key, mut resolved) =
        (format!("{name} {dir:?} {digest:?}"), RESOLVED.lock().expect("the lock is not poisoned"));
    if !resolved.contains_key(&key) {
        let mut progress = |step: &str| errln!("image {}: {step}", state::one_line(name));
        resolved.insert(key.clone(), Cache::of_user()?.get(name, dir, digest, &mut progress)?);
    }
    Ok(resolved[&key].clone())
}

/// Gives all plans of a scenario the digests of its images.
pub fn resolve_scenario(scenario: &mut Scenario) -> Result<(), CliError> {
    if scenario.has_images() {
        let mut plan = crate::input::resolve(scenario, None, None)?;
        resolve(&mut plan, scenario.is_plan())?
            .iter()
            .for_each(|change| runner::progress::print_warning(&state::one_line(change)));
        for program in plan.all_programs() {
            program
                .container
                .iter()
                .flat_map(|it| &it.digest)
                .for_each(|digest| scenario.set_digest(&program.service, digest));
        }
    }
    Ok(())
}

/// Sets the digests of a plan's images. If `is_recorded`, it runs their current versions, as it does those of its programs, and the
/// result names those that have changed. Otherwise a digest that it has must match.
pub fn resolve(plan: &mut Plan, is_recorded: bool) -> Result<Option<String>, CliError> {
    let mut changed = Vec::new();
    for program in plan.all_programs_mut().filter(|_| cfg!(target_os = "linux")) {
        let Some(keys) = &mut program.container else { continue };
        let (get, recorded) = (|digest| image(&keys.image, Path::new(&program.dir), digest), keys.digest.as_deref());
        // The name is resolved first, because the cache may still have a digest that it no longer stands for.
        let found = match get(None) {
            Ok(image) if !is_recorded => images::check_digest(&image.digest, recorded).map(|()| image),
            Err(error) if recorded.is_some() => get(recorded).inspect(|_| {
                let (name, error) = (state::one_line(&keys.image), error.to_string());
                runner::progress::print_warning(&format!(
                    "image `{name}`: {}; the recorded version runs from the cache",
                    error.lines().next().unwrap_or_default()
                ));
            }),
            other => other,
        };
        let found = found.map_err(|error| {
            CliError::input(format!("error: image `{}` of `{}`: {error}", keys.image, program.service))
        })?;
        changed.extend(
            recorded.filter(|digest| *digest != found.digest).map(|digest| format!("{} was {digest}", keys.image)),
        );
        keys.digest = Some(found.digest);
    }
    changed.dedup();
    Ok((!changed.is_empty())
        .then(|| format!("an image has changed since this run was recorded: {}", changed.join(", "))))
}
