//! Reads the files that describe a deployment.

use std::collections::BTreeMap;
use std::path::PathBuf;

use deployment::{Deployment, Input, Options};

use crate::error::CliError;
use crate::input;

/// Reads a deployment from files.
pub fn read(paths: &[PathBuf], options: &Options) -> Result<Deployment, CliError> {
    let input = |path: &PathBuf| Ok(Input { path: path.clone(), text: input::text(path)?, is_from_folder: false });
    let inputs = paths.iter().map(input).collect::<Result<Vec<_>, CliError>>()?;
    deployment::read(&inputs, &BTreeMap::new(), options).map_err(|error| CliError::input(format!("error: {error}")))
}
