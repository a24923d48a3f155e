//! Applies edits to files in memory, and reads the files again.

use odradek_deployment::{Deployment, Edit, Options, Sources};

use crate::support::{by_path, to_inputs, try_read};

/// Returns the texts that the edits change, in the order of their paths, and the deployment after them. `inputs` may
/// refer to `others`.
#[track_caller]
pub fn apply(
    inputs: &[(&str, &str)],
    others: &[(&str, &str)],
    edits: impl Fn(&Deployment) -> Vec<Edit>,
) -> (Vec<String>, Deployment) {
    let (files, options) = (by_path(&[inputs, others].concat()), Options::default());
    let inputs = to_inputs(inputs, false);
    let sources = Sources::new(&inputs, &files, &options);
    let sources = sources.apply(&edits(&sources.read().unwrap())).unwrap();
    (sources.edited_files().map(|file| file.after.clone()).collect(), sources.read().unwrap())
}

/// As [`apply`], but returns `None` if an edit must be made by hand.
pub fn apply_if_automatic(
    inputs: &[(&str, &str)],
    others: &[(&str, &str)],
    edits: impl Fn(&Deployment) -> Vec<Edit>,
) -> Option<(Vec<String>, Deployment)> {
    let edits = edits(&try_read(inputs, others, &Options::default()).unwrap());
    edits.iter().all(|edit| !edit.operations.is_empty()).then(|| apply(inputs, others, |_| edits.clone()))
}
