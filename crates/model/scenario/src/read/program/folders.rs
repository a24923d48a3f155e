//! Reads the keys that decide which files a program sees, changes and reports.

use std::path::Path;

use plan::keys::TypedKey;
use plan::tables::program::{Volumes, keys, process};
use plan::{Problem, Program};

use super::check_text;
use crate::names::rules::check_name;
use crate::read::fields::ReadKey;
use crate::read::reader::Reader;
use crate::read::texts;
use crate::syntax::document::Item;
use crate::table::Table;
use crate::table::values::{Read, Spanned};

impl ReadKey for Volumes {
    fn read_key(reader: &mut Reader, _: &mut Table<'_>, _: &TypedKey<Self>, item: &Item) -> Option<Self> {
        let report = &mut reader.report;
        let mut volumes = Volumes::new();
        for Spanned { value, span } in Vec::<Spanned<String>>::read(item, report)? {
            if let Some((target, source)) = report.check(span, volume(&value))
                && volumes.insert(target.to_owned(), source.map(str::to_owned)).is_some()
            {
                report.error(span, Problem::with_help(format!("two volumes have the target `{target}`"), "remove one"));
            }
        }
        Some(volumes)
    }
}

pub(super) fn check_shared_folders(reader: &mut Reader, table: &Table<'_>, program: &Program) {
    for Spanned { value, span } in table.given_elements(process::SHARED_FOLDERS, &program.shared_folders) {
        reader.report.check(span, check_path(&value));
    }
}

/// Checks the keys that a program has, and a server lacks.
pub(super) fn check_results(reader: &mut Reader, table: &mut Table<'_>, program: &Program) {
    texts::check(reader, table, keys::FILES, check_file);
    reader.names.facts.extend(program.files.keys().cloned());
    texts::check(reader, table, keys::SHARED_VOLUMES, check_shared_volume);
    if !program.shared_volumes.is_empty() && program.container.is_some() {
        let help = "run the services that share it with a `command` of this machine";
        let problem = Problem::with_help("a program in an image cannot have `shared_volumes`", help);
        reader.report.error(table.key_span(keys::SHARED_VOLUMES), problem);
    }
}

fn check_file(name: &str, path: &str) -> Result<(), Problem> {
    check_name(name)?;
    check_path(path)?;
    let (folder, file) = path.rsplit_once('/').unwrap_or(("", path));
    if file.is_empty() || folder.contains('*') || file.matches('*').count() > 1 {
        let help = "name a file, with at most one `*` in its last name, as in \"logs/*.jsonl\"";
        return Err(Problem::with_help(format!("`{path}` cannot be read as a file"), help));
    }
    Ok(())
}

fn check_shared_volume(name: &str, path: &str) -> Result<(), Problem> {
    check_name(name)?;
    match volume(path)? {
        (_, None) if !name.starts_with('.') => Ok(()),
        _ => {
            Err(Problem::with_help("a shared volume has a plain name and one path", "write spool = \"/var/spool/app\""))
        }
    }
}

/// Splits `TARGET` or `SOURCE:TARGET` into the target and the source.
fn volume(text: &str) -> Result<(&str, Option<&str>), Problem> {
    let (target, source) = text.split_once(':').map_or((text, None), |(source, target)| (target, Some(source)));
    source.into_iter().chain([target]).try_for_each(check_path)?;
    if target.contains(':') || Path::new(target).file_name().is_none() {
        let help = "write \"/data\" for an empty folder, or \"config:/etc/app\" to show your files at another path";
        return Err(Problem::with_help(format!("`{target}` cannot be the target of a volume"), help));
    }
    Ok((target, source))
}

fn check_path(path: &str) -> Result<(), Problem> {
    if path.is_empty() || path.starts_with('~') {
        let help = "write an absolute path, or one relative to `dir`";
        return Err(Problem::with_help("a path cannot be empty or begin with `~`", help));
    }
    check_text(path)
}
