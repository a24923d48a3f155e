//! Applies edits to files in memory, and reads the files again.

use std::collections::BTreeMap;
use std::path::PathBuf;

use odradek_deployment::{Deployment, Edit, Input, Options, Sources};

/// Returns the texts that the edits change, in the order of their paths, and the deployment after them. `inputs` may
/// refer to `others`.
#[track_caller]
pub fn apply(
    inputs: &[(&str, &str)],
    others: &[(&str, &str)],
    edits: impl Fn(&Deployment) -> Vec<Edit>,
) -> (Vec<String>, Deployment) {
    let input = |(path, text): &(&str, &str)| Input { path: path.into(), text: (*text).into(), is_from_folder: false };
    let files: BTreeMap<PathBuf, String> =
        inputs.iter().chain(others).map(input).map(|it| (it.path, it.text)).collect();
    let (inputs, options) = (Vec::from_iter(inputs.iter().map(input)), Options::default());
    let sources = Sources::new(&inputs, &files, &options);
    let sources = sources.apply(&edits(&sources.read().unwrap())).unwrap();
    (sources.edited_files().map(|file| file.after.clone()).collect(), sources.read().unwrap())
}
