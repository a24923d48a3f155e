//! Finds the file from which each secret has come, so that a stored plan or a new scenario can refer to it.

use std::path::{Path, PathBuf};

use plan::secrets::Masker;
use plan::{Plan, Secret, limits};
use scenario::SecretPlace;

use crate::files::input;

/// The plan as a run's folder has it. `source` is the file of its scenario.
pub fn stored_plan(plan: &Plan, source: Option<&Path>) -> String {
    plan.to_stored_toml(&|secret, masker| locate(secret, masker, source))
}

/// Gives a secret that has no file the one among `first` and the other inputs of this command that has its value.
pub fn locate(secret: &mut Secret, masker: &Masker, first: Option<&Path>) {
    let (None, Some(value)) = (&secret.file, &secret.value) else { return };
    let place_in = |file: PathBuf| {
        let text = encoding::decode(&input::peek(&file, limits::FILE_BYTES)?).ok()?;
        let place = SecretPlace::of(value, &file, &text, masker)?;
        Some((file.canonicalize().ok()?, place))
    };
    let mut files = first.map(Path::to_owned).into_iter().chain(input::all());
    if let Some((file, SecretPlace { key, pattern })) = files.find_map(place_in) {
        secret.file = Some(file.display().to_string());
        secret.key = key;
        secret.pattern = pattern;
    }
}
