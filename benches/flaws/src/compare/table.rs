//! Renders the comparison of searches for a terminal and as Markdown.

use super::Row;
use super::attempt::Attempt;
use crate::arguments::SearchKind;

/// The CPU times in seconds, besides the budget, within which detections are counted.
const THRESHOLDS: [f64; 2] = [10.0, 60.0];

/// Describes a finished attempt in one line.
pub fn describe(attempt: &Attempt) -> String {
    let Attempt { search, runs, cpu_seconds, found, .. } = attempt;
    let result = found.as_ref().map_or("missed".into(), |found| format!("found {}", found.catch.signature));
    format!("{} {result} after {runs} runs, {cpu_seconds:.1} CPU-seconds", search.name())
}

/// Returns the header, a row for each flaw, and the totals.
fn cells(rows: &[Row], searches: &[SearchKind]) -> Vec<Vec<String>> {
    let line = |first: String, middle: Vec<String>, last: String| [vec![first], middle, vec![last]].concat();
    let mut table = vec![line("flaw".into(), searches.iter().map(|it| it.name().into()).collect(), "signature".into())];
    for row in rows {
        let seconds =
            |it: &Attempt| if it.found.is_some() { format!("{:.1}", it.cpu_seconds) } else { "missed".into() };
        table.push(line(row.flaw.into(), row.searches.iter().map(seconds).collect(), signature(row)));
    }
    let budget = rows.first().map_or(0.0, |row| row.budget_seconds);
    for limit in THRESHOLDS.into_iter().filter(|limit| *limit < budget).chain([budget]) {
        let is_found = |attempt: &Attempt| attempt.found.is_some() && attempt.cpu_seconds <= limit;
        let total =
            |index| format!("{} of {}", rows.iter().filter(|row| is_found(&row.searches[index])).count(), rows.len());
        table.push(line(format!("found within {limit} s"), (0..searches.len()).map(total).collect(), String::new()));
    }
    table
}

/// The signature of the fastest detection, marked if the catalogue does not name its oracle for the flaw.
fn signature(row: &Row) -> String {
    let detections = row.searches.iter().filter_map(|attempt| Some((attempt.cpu_seconds, attempt.found.as_ref()?)));
    match detections.min_by(|left, right| left.0.total_cmp(&right.0)) {
        Some((_, found)) if found.catch.by_known_oracle => found.catch.signature.clone(),
        Some((_, found)) => format!("other: {}", found.catch.signature),
        None => "-".into(),
    }
}

fn summary(rows: &[Row]) -> String {
    let discounted: u64 = rows.iter().flat_map(|row| &row.searches).map(|attempt| attempt.discounted).sum();
    let text = "The figures are CPU-seconds to the first detection.".to_owned();
    match discounted {
        0 => text,
        _ => format!("{text} Runs that were discounted, because they fail without the flaw too: {discounted}."),
    }
}

/// Renders the table for a terminal.
pub fn text(rows: &[Row], searches: &[SearchKind]) -> String {
    let mut cells = cells(rows, searches);
    let header = cells.remove(0);
    let mut table = state::Columns::new(&header.iter().map(String::as_str).collect::<Vec<_>>(), header.len());
    cells.into_iter().for_each(|row| table.add(row));
    format!("{}\n{}\n", table.render(), summary(rows))
}

/// Renders the table as Markdown, below the command and the commit that gave it.
pub fn markdown(rows: &[Row], searches: &[SearchKind], command: &str, commit: &str) -> String {
    let mut lines: Vec<String> = cells(rows, searches).iter().map(|row| format!("| {} |\n", row.join(" | "))).collect();
    lines.insert(1, format!("|{}\n", "---|".repeat(searches.len() + 2)));
    format!("`{command}` at commit {commit}. {}\n\n{}", summary(rows), lines.concat())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::compare::attempt::Found;
    use crate::score::Catch;

    #[test]
    fn totals_count_detections_within_each_limit_and_the_fastest_gives_the_signature() {
        let attempt = |search, cpu_seconds, signature: Option<&str>| {
            let catch = |it: &str| Catch { by_known_oracle: it != "c", oracle: it.into(), signature: it.into() };
            let found = signature.map(|it| Found { scenario: "s".into(), seed: 0, catch: catch(it) });
            Attempt { search, runs: 1, cpu_seconds, discounted: 0, found }
        };
        let row = |flaw, searches| Row { kind: "searches", flaw, system: "kafka", budget_seconds: 60.0, searches };
        let (chaos, wide) = (SearchKind::Chaos, SearchKind::Wide);
        let rows = [
            row("one", vec![attempt(chaos, 30.0, Some("a")), attempt(wide, 2.5, Some("b"))]),
            row("two", vec![attempt(chaos, 60.2, None), attempt(wide, 11.0, Some("c"))]),
        ];
        let page = markdown(&rows, &[chaos, wide], "odradek", "abc");
        let expected = [
            "| flaw | chaos | wide | signature |",
            "|---|---|---|---|",
            "| one | 30.0 | 2.5 | b |",
            "| two | missed | 11.0 | other: c |",
            "| found within 10 s | 0 of 2 | 1 of 2 |  |",
            "| found within 60 s | 1 of 2 | 2 of 2 |  |",
        ];
        assert_eq!(page.lines().skip(2).collect::<Vec<_>>(), expected);
    }
}
