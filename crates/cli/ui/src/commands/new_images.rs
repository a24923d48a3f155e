//! Finds the images for `odradek new --from`, and words the command that builds or pulls the others.

use std::path::Path;

use deployment::Input;
use deployment::application::{Application, FoundImage, WantedImage};
use images::{ImageError, Tool};
use runner::shell_quote;

use crate::arguments::New;
use crate::input::containers;

/// Lets the services run from the images that can be had. Returns the advice for getting the others, if there are any.
pub(super) fn use_images(application: &mut Application, arguments: &New, files: &[Input]) -> Option<String> {
    let tool = Tool::find().filter(|_| cfg!(target_os = "linux"));
    let mut reason = None;
    let missing = application.use_images(&mut |wanted| match find(wanted, tool?)? {
        Ok(found) => Some(found),
        Err(ImageError::Tool { output, .. }) => {
            reason.get_or_insert(output);
            None
        }
        Err(error) => {
            errln!("warning: image `{}`: {error}", wanted.name);
            None
        }
    });
    let files = files.iter().map(|file| format!(" -f {}", shell_quote(&file.path.display().to_string())));
    let options = String::from_iter(
        files.chain(arguments.profile.iter().map(|name| format!(" --profile {}", shell_quote(name)))),
    );
    let variables =
        String::from_iter(arguments.var.iter().map(|(name, value)| format!("{name}={} ", shell_quote(value))));
    let engine = tool.filter(|tool| *tool != Tool::Skopeo).unwrap_or(Tool::Docker).name();
    let command = |(verb, is_built)| {
        let services =
            Vec::from_iter(missing.iter().filter(|it| it.is_built == is_built).map(|it| shell_quote(&it.service)));
        (!services.is_empty()).then(|| format!("{variables}{engine} compose{options} {verb} {}", services.join(" ")))
    };
    let commands = Vec::from_iter([("pull", false), ("build", true)].into_iter().filter_map(command));
    let reason = reason.map(|output| format!(" ({output})")).unwrap_or_default();
    (!missing.is_empty())
        .then(|| format!("some images are missing{reason}; to use them, first run:\n  {}", commands.join(" && ")))
}

/// `None` for an image that this tool cannot have.
fn find(wanted: &WantedImage, tool: Tool) -> Option<Result<FoundImage, ImageError>> {
    let get = |name: &str| {
        let (config, mut found) = (containers::image(name, Path::new("."), None)?.config, FoundImage::default());
        (found.name, found.ports, found.health_test) = (name.to_owned(), config.ports(), config.health_test());
        Ok(found)
    };
    // podman-compose and version 1 of compose join the project and the service with an underscore.
    let service = wanted.service.to_lowercase();
    let older = wanted
        .name
        .strip_suffix(&format!("-{service}"))
        .filter(|_| wanted.is_local)
        .map(|project| format!("{project}_{service}"));
    (tool != Tool::Skopeo || !wanted.is_local)
        .then(|| get(&wanted.name).or_else(|error| older.and_then(|name| get(&name).ok()).ok_or(error)))
}
