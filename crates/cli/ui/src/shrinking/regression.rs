//! Saves a failing plan in `scenarios/regressions/`, where `odradek test` runs it.

use std::fs;
use std::path::{Path, PathBuf};

use plan::{Plan, Signature};
use runner::error::CliError;
use runner::files::output::relative;

use crate::{input, output};

const FOLDER: &str = "scenarios/regressions";
/// The longest name, in bytes. A name is part of file names, which have at most 255 bytes.
const MAX_NAME_BYTES: usize = 60;

/// Checks that a regression test can be saved, under `name` if one is given.
pub fn check(name: Option<&str>) -> Result<(), CliError> {
    if let Some(name) = name {
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
        if !(1..=MAX_NAME_BYTES).contains(&name.len()) || !name.chars().all(is_allowed) {
            return Err(CliError::input(format!(
                "error: invalid name `{name}` for --save: use up to {MAX_NAME_BYTES} letters, digits, `-` and `_`"
            )));
        }
        if is_taken(name) {
            let path = path_of(name);
            return Err(CliError::input(format!("error: {} exists; choose another name", path.display())));
        }
    }
    fs::create_dir_all(FOLDER).map_err(|error| CliError::file(Path::new(FOLDER), "create", &error))
}

/// Writes the plan to a new file, and returns its path. Without `name`, the file is named after the scenario and the
/// oracle, and a file that has the same content is used again.
pub fn save(plan: &Plan, signature: &str, source: &str, name: Option<&str>) -> Result<PathBuf, CliError> {
    let folder = fs::canonicalize(FOLDER).map_err(|error| CliError::file(Path::new(FOLDER), "read", &error))?;
    let text_as = |name: &str| header(plan, signature, source) + &portable(plan, name, &folder);
    let is_saved = |name: &str| input::text(&path_of(name)).is_ok_and(|it| it.replace("\r\n", "\n") == text_as(name));
    let name = name.map(str::to_owned).unwrap_or_else(|| {
        let stem = default_name(&plan.name, signature);
        let mut names = std::iter::once(stem.clone()).chain((2_u64..).map(|number| format!("{stem}-{number}")));
        names.find(|name| !is_taken(name) || is_saved(name)).expect("a folder has a finite number of files")
    });
    let (path, text) = (path_of(&name), text_as(&name));
    if !is_saved(&name) {
        scenario::parse_plan(&path.display().to_string(), &plan::secrets::without_references(&text))?;
        output::create_new(&path, &text)?;
    }
    Ok(path)
}

fn path_of(name: &str) -> PathBuf {
    Path::new(FOLDER).join(format!("{name}.toml"))
}

/// Whether the folder has this file in any letter case: a checkout on macOS could not hold both.
fn is_taken(name: &str) -> bool {
    let mut entries = fs::read_dir(FOLDER).into_iter().flatten().flatten();
    entries.any(|entry| entry.file_name().eq_ignore_ascii_case(format!("{name}.toml")))
}

fn default_name(scenario: &str, signature: &str) -> String {
    let oracle = Signature(signature).oracle();
    let name = format!("{scenario}-{oracle}").replace(|c: char| !c.is_ascii_alphanumeric() && c != '_', "-");
    // Leave room for a number.
    name[..name.len().min(MAX_NAME_BYTES - 4)].to_owned()
}

/// The plan's text under its own name, and without what ties it to this checkout or to this version of its programs.
fn portable(plan: &Plan, name: &str, folder: &Path) -> String {
    let mut plan = plan.clone();
    plan.name = name.to_owned();
    let relocate =
        |path: &str| relative(&fs::canonicalize(path).unwrap_or_else(|_| path.into()), folder).display().to_string();
    for program in plan.all_programs_mut() {
        program.dir = relocate(&program.dir);
        program.clear_version();
    }
    for path in scenario::original_paths(&mut plan) {
        // Without a slash, the path could be read as a version or as the name of a plugin.
        *path = Some(relocate(path)).filter(|it| it.contains('/')).unwrap_or_else(|| format!("./{}", relocate(path)));
    }
    plan.to_stored_toml(&|secret, masker| {
        runner::secrets::locate(secret, masker, None);
        secret.file = secret.file.as_deref().map(relocate);
    })
}

fn header(plan: &Plan, signature: &str, source: &str) -> String {
    let (signature, source) = (state::one_line(signature), state::one_line(source));
    let programs = match plan.all_programs().next().is_some() {
        false => "",
        true => {
            "# If the fix is in your program, leave this file as it is: the plan runs the current files in `dir`.\n"
        }
    };
    format!(
        "# A regression test from {source}, seed {}.\n\
         # `odradek test` fails until this is fixed: {signature}\n\
         #\n\
         {programs}\
         # This plan has its own copy of the scenario's settings. If the fix is a setting, change it here as well.\n\
         # When the plan passes, `odradek test --accept` records its snapshot.\n\n",
        plan.seed
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_is_named_relative_to_the_saved_file() {
        let from_regressions = |target| relative(Path::new(target), Path::new("/app/scenarios/regressions"));
        assert_eq!(from_regressions("/app"), Path::new("../.."));
        assert_eq!(from_regressions("/app/billing/src"), Path::new("../../billing/src"));
        assert_eq!(from_regressions("/app/scenarios/regressions"), Path::new("."));
    }

    #[test]
    fn a_default_name_is_a_short_file_name() {
        assert_eq!(default_name("orders", "lost-write/acked-one"), "orders-lost-write");
        assert!(default_name(&"é".repeat(200), "never/a b").len() < MAX_NAME_BYTES);
    }
}
