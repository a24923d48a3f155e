//! Reads `shared_folders` and `volumes`, either of which makes a program's whole file system private.

use std::path::Path;

use plan::tables::program::process;

use super::check_text;
use crate::read::reader::Reader;
use crate::table::Table;
use crate::table::values::Spanned;
use crate::{Problem, Program};

pub(super) fn read(reader: &mut Reader, table: &mut Table<'_>, program: &mut Program) {
    let report = &mut reader.report;
    let [shared, volumes] = [process::SHARED_FOLDERS, process::VOLUMES].map(|key| table.elements(key, report));
    if shared.is_none() && volumes.is_none() {
        return;
    }
    let folder = |Spanned { value, span }: Spanned<String>| report.check(span, check_path(&value)).map(|()| value);
    program.shared_folders = Some(shared.into_iter().flatten().filter_map(folder).collect());
    for Spanned { value, span } in volumes.into_iter().flatten() {
        if let Some((target, source)) = report.check(span, volume(&value))
            && program.volumes.insert(target.to_owned(), source.map(str::to_owned)).is_some()
        {
            report.error(span, Problem::with_help(format!("two volumes have the target `{target}`"), "remove one"));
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
