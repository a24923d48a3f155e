//! Compares the snapshots of two tables of crash points.

use results::crash_points::Outcome;

/// The end of the first line of a table's snapshot.
pub const TITLE_END: &str = ": crash points, format 2";

/// The same for a quick table, whose snapshot has only the steps.
pub const STEPS_TITLE_END: &str = ": steps, format 2";

fn has_title(text: &str, end: &str) -> bool {
    text.lines().next().is_some_and(|title| title.ends_with(end))
}

/// Whether two snapshots of tables agree in all that both hold.
pub fn matches(stored: &str, current: &str) -> bool {
    if lacks_cells(stored, current) {
        has_steps(current, stored)
    } else if lacks_cells(current, stored) {
        has_steps(stored, current)
    } else {
        has_title(current, TITLE_END) && has_same_cells(stored, current)
    }
}

/// Whether the first snapshot is of a quick table, and the second of a whole one.
pub fn lacks_cells(first: &str, second: &str) -> bool {
    has_title(first, STEPS_TITLE_END) && has_title(second, TITLE_END)
}

/// Whether a whole table has each line of a quick one, in the same order. It also has the steps of a restart.
fn has_steps(whole: &str, quick: &str) -> bool {
    let mut rows = whole.lines().skip(1);
    let is_row_of =
        |step: &str, row: &str| row.strip_prefix(step).is_some_and(|cells| cells.is_empty() || cells.starts_with("  "));
    quick.lines().skip(1).filter(|step| !step.is_empty()).all(|step| rows.any(|row| is_row_of(step, row)))
}

/// Whether two tables differ at most in which cells repeat an output. That depends on the timing, which any change to a program or
/// its runtime shifts. A table that begins or ceases to have such cells is different.
pub fn has_same_cells(stored: &str, current: &str) -> bool {
    let (twice, fine) = (Outcome::Twice.label(), Outcome::Fine.label());
    let words = |text| str::split_whitespace(text).map(|word| if word == twice { fine } else { word });
    let repeats = |text: &str| text.split_whitespace().any(|word| word == twice);
    words(stored).eq(words(current)) && repeats(stored) == repeats(current)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repeat_may_move_to_another_cell_but_not_vanish_or_become_another_result() {
        let table = |cells| format!("a{TITLE_END}\n  Fetch  {cells}");
        let others = ["fine   twice", "twice  twice", "fine   fine", "twice  known"];
        assert_eq!(others.map(|it| matches(&table("twice  fine"), &table(it))), [true, true, false, false]);
    }

    #[test]
    fn a_snapshot_of_an_earlier_format_does_not_match() {
        let rows = "\n\napp\n  SET key to cache  fine  -";
        assert!(!matches(&format!("a: crash points{rows}"), &format!("a{TITLE_END}{rows}")));
        assert!(!matches(&format!("a: crash points{rows}"), &format!("a{STEPS_TITLE_END}\n\napp")));
    }

    #[test]
    fn a_quick_table_matches_a_whole_one_that_has_its_steps_in_order() {
        let whole = format!("a{TITLE_END}\n\napp\n  Fetch      fine\n  Produce    twice\n  JoinGroup  fine");
        let quick = |steps| format!("a{STEPS_TITLE_END}\n\napp\n{steps}");
        for (steps, expected) in
            [("  Fetch\n  Produce", true), ("  Produce\n  Fetch", false), ("  Fetch\n  Prod", false)]
        {
            assert_eq!([matches(&whole, &quick(steps)), matches(&quick(steps), &whole)], [expected; 2], "{steps}");
        }
    }
}
