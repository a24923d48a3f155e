//! Reads the folder of a table of crash points or of a sweep.

use std::path::{Path, PathBuf};

use results::crash_points::{TABLES, Table};
use results::json::Json;
use results::page::{Page, locate_run};
use results::sweep::{Line, RESULTS};

use super::sweep::Sweep;

/// The size from which a file of results is refused, in bytes.
const MAX_BYTES: u64 = 256 << 20;

/// The pages of one folder.
pub(crate) struct Results {
    pub folder: PathBuf,
    pub pages: Vec<Page>,
    /// The figures of the sweep, whose page is the last.
    pub sweep: Option<Sweep>,
}

impl Results {
    /// Whether a path is a folder with results.
    pub fn is_in(folder: &Path) -> bool {
        [TABLES, RESULTS].iter().any(|name| folder.join(name).is_file())
    }

    /// Each run of the pages gets its folder below `folder`. A cell whose run has no trace there gets none.
    pub fn read(folder: &Path) -> Result<Results, String> {
        let mut pages: Vec<Page> = read_lines(&folder.join(TABLES), Table::parse)?.iter().map(Page::of_table).collect();
        let lines: Vec<Line> =
            read_lines(&folder.join(RESULTS), |line| Json::from_json(line.as_bytes()).map_err(|it| it.to_string()))?;
        pages.extend((!lines.is_empty()).then(|| Page::of_sweep(folder, &lines, None)));
        let locate = |stored: &Path| {
            Some(folder.join(locate_run(folder, stored)?)).filter(|run| run.join("trace.jsonl.zst").is_file())
        };
        for page in &mut pages {
            page.rows
                .iter_mut()
                .flat_map(|row| &mut row.cells)
                .for_each(|cell| cell.run = cell.run.as_deref().and_then(locate));
            for entry in &mut page.entries {
                entry.runs = entry.runs.drain(..).filter_map(|(text, run)| Some((text, locate(&run)?))).collect();
            }
        }
        if pages.is_empty() {
            Err(format!("{} has no results yet", folder.display()))
        } else {
            let sweep = (!lines.is_empty()).then(|| Sweep::new(folder, &lines, locate));
            Ok(Results { folder: folder.into(), pages, sweep })
        }
    }
}

/// A sweep that is running may have written only a part of its last line, which is left out.
fn read_lines<T>(file: &Path, parse: impl Fn(&str) -> Result<T, String>) -> Result<Vec<T>, String> {
    let text = match file.metadata() {
        Err(_) => return Ok(Vec::new()),
        Ok(it) if it.len() > MAX_BYTES => {
            return Err(format!("{} is larger than 256 MiB; use `odradek report`", file.display()));
        }
        Ok(_) => std::fs::read_to_string(file).map_err(|error| format!("{}: {error}", file.display()))?,
    };
    let lines = (1..)
        .zip(text.trim_start_matches('\u{feff}').split_inclusive('\n'))
        .filter(|(_, line)| !line.trim().is_empty());
    let parsed = lines
        .map(|(number, line)| (number, line, parse(line)))
        .filter(|(_, line, result)| result.is_ok() || line.ends_with('\n'));
    parsed
        .map(|(number, _, result)| result.map_err(|problem| format!("{}:{number}: {problem}", file.display())))
        .collect()
}
