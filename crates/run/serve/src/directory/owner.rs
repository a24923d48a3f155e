//! Detects the kind of broker that a data directory belongs to.

use std::path::Path;

use plan::System;

use super::entries::list;
use super::manifest::MANIFEST;
use crate::ServeError;
use crate::profile::Profile;

/// Refuses a directory that belongs to another system than `wanted`.
pub(crate) fn check_system(root: &Path, wanted: System) -> Result<(), ServeError> {
    let stored = match system_of_manifest(root) {
        Some(system) => Some(system),
        None => list(root)?.iter().find_map(|name| system_of_folder(root, name)),
    };
    let Some(stored) = stored.filter(|stored| *stored != wanted) else { return Ok(()) };
    let problem = format!(
        "contains {} cluster, and these options start {} cluster\n\
         help: open it with `--system {stored}`, or choose another --data",
        Profile::of(stored).title_with_article,
        Profile::of(wanted).title_with_article
    );
    Err(ServeError::Data { path: root.to_owned(), problem })
}

/// Returns `None` for a manifest that is missing or damaged. The system's own reader reports the damage.
fn system_of_manifest(root: &Path) -> Option<System> {
    let manifest: serde_json::Value = serde_json::from_slice(&std::fs::read(root.join(MANIFEST)).ok()?).ok()?;
    let kind = manifest["kind"].as_str()?;
    System::ALL.iter().copied().find(|system| Profile::of(*system).manifest_kinds.contains(&kind))
}

/// The system whose node has written its data into the entry `name`.
pub(crate) fn system_of_folder(root: &Path, name: &str) -> Option<System> {
    // The last match decides, because the first system's folder has the least specific name, `data`.
    System::ALL.iter().copied().rfind(|system| (Profile::of(*system).owns_folder)(root, name))
}
