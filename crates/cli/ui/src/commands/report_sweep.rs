//! `odradek report` of a table of crash points or of a sweep: one page, which links to the report of each failed run.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use crash_points::store;
use results::page::{Page, locate_run};
use results::sweep::{Line, RESULTS};
use runner::directory::REPORT;
use runner::error::CliError;
use runner::files::lines;

use crate::output;
use crate::report::{HTML, SARIF, findings, sarif};

/// The pages of a folder's tables, and that of its seeds. `None` if it has neither.
pub fn pages(folder: &Path) -> Result<Option<Vec<Page>>, CliError> {
    let (tables, seeds) = (folder.join(store::FILE), folder.join(RESULTS));
    let mut pages: Vec<Page> =
        if tables.is_file() { store::read(&tables)?.iter().map(Page::of_table).collect() } else { Vec::new() };
    if seeds.is_file() {
        let mut all: Vec<Line> = Vec::new();
        lines::read(&seeds, |line| {
            all.push(line);
            Ok(())
        })?;
        pages.push(Page::of_sweep(folder, &all));
    }
    Ok(Some(pages).filter(|pages| !pages.is_empty()))
}

pub fn write(folder: &Path, pages: &[Page], path: &Path, sarif_path: Option<&Path>) -> Result<(), CliError> {
    output::check(path, HTML)?;
    sarif_path.iter().try_for_each(|path| output::check(path, SARIF))?;
    let mut links: BTreeMap<&PathBuf, String> = BTreeMap::new();
    let of_cells =
        pages.iter().flat_map(|page| &page.rows).flat_map(|row| &row.cells).filter_map(|cell| cell.run.as_ref());
    for stored in
        pages.iter().flat_map(|page| &page.entries).flat_map(|entry| &entry.runs).map(|(_, run)| run).chain(of_cells)
    {
        if let Some(run) = locate_run(folder, stored).filter(|_| !links.contains_key(stored)) {
            let report = folder.join(run).join(REPORT);
            match super::report::write_run(output::folder_of(&report), &report) {
                Ok(()) => _ = links.insert(stored, sarif::uri_from(output::folder_of(path), &report)),
                Err(error) => errln!("{error}\nwarning: the page has no link to that run"),
            }
        }
    }
    output::write(path, HTML, state::printable(&findings::html(pages, &|run| links.get(run).cloned())))?;
    sarif_path.iter().try_for_each(|path| output::write(path, SARIF, sarif::of_pages(pages)))
}
