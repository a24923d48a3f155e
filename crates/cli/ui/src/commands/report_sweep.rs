//! `odradek report` of a table of crash points or of a sweep: one page, which replays the example of each finding and
//! names the report of each failed run.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use crash_points::store;
use results::page::{Entry, Page, locate_run};
use results::sweep::{Line, RESULTS};
use runner::directory::REPORT;
use runner::error::CliError;
use runner::files::lines;

use super::report::{read_record, write_run};
use crate::output;
use crate::report::replay::{self, Replay};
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
        let merged = sweep::merge_for_page(&seeds, &all, Path::new(sweep::ledger::DEFAULT_PATH))?;
        pages.push(Page::of_sweep(folder, &all, Some(&merged)));
    }
    Ok(Some(pages).filter(|pages| !pages.is_empty()))
}

/// The folder of each finding's example. New findings come first.
pub fn examples(folder: &Path, pages: &[Page]) -> Vec<PathBuf> {
    let (new, accepted): (Vec<&Entry>, Vec<&Entry>) =
        pages.iter().flat_map(|page| &page.entries).partition(|entry| entry.accepted.is_none());
    new.into_iter().chain(accepted).filter_map(|entry| example_of(folder, entry)).collect()
}

fn example_of(folder: &Path, entry: &Entry) -> Option<PathBuf> {
    let (_, stored) = entry.runs.first()?;
    Some(folder.join(locate_run(folder, stored)?))
}

pub fn write(
    folder: &Path,
    pages: &[Page],
    replay: Option<&Replay>,
    path: &Path,
    sarif_path: Option<&Path>,
) -> Result<(), CliError> {
    output::check(path, HTML)?;
    sarif_path.iter().try_for_each(|path| output::check(path, SARIF))?;
    let mut reports: BTreeMap<&PathBuf, String> = BTreeMap::new();
    let of_cells =
        pages.iter().flat_map(|page| &page.rows).flat_map(|row| &row.cells).filter_map(|cell| cell.run.as_ref());
    for stored in
        pages.iter().flat_map(|page| &page.entries).flat_map(|entry| &entry.runs).map(|(_, run)| run).chain(of_cells)
    {
        if let Some(below) = locate_run(folder, stored).filter(|_| !reports.contains_key(stored)) {
            let run = folder.join(&below);
            let report = run.join(REPORT);
            // A new run removes the page of the earlier one, so a page with a replay is still of this run.
            let written = if replay::is_in(&report) {
                Ok(())
            } else {
                read_record(&run).and_then(|record| write_run(&run, &record, None, &report))
            };
            match written {
                Ok(()) => _ = reports.insert(stored, below.join(REPORT).display().to_string()),
                Err(error) => errln!("{error}\nwarning: that run has no report"),
            }
        }
    }
    let example = |entry: &Entry| replay?.name_of(&example_of(folder, entry)?);
    let page = findings::html(pages, &|run| reports.get(run).cloned(), replay, &example);
    output::write(path, HTML, replay::finish(&page, replay))?;
    sarif_path.iter().try_for_each(|path| output::write(path, SARIF, sarif::of_pages(pages)))
}
