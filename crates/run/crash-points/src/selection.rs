//! Selects the cells of a quick table from a list that has the likeliest first.

use std::collections::BTreeMap;

use results::crash_points::Failure;

/// The number of cells for each service. They find 22 of the 24 mistakes of `benches/mistakes`.
const LIKELIEST: usize = 12;
/// The number of further cells for each service that the results of those can add.
const GUIDED: usize = 2;

/// The properties of a cell by which it is selected.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Candidate<'a> {
    pub service: &'a str,
    pub failure: Failure,
}

/// Removes the first cells of each service from the list, and returns them.
pub fn take_likeliest<T>(cells: &mut Vec<T>, candidate: fn(&T) -> Candidate<'_>) -> Vec<T> {
    take(cells, candidate, LIKELIEST, |_| true)
}

/// Removes and returns the next cells with a failure that has led their service to a new step. That failure runs the application's own
/// error handling, which the other failures have not reached.
pub fn take_guided<T>(
    cells: &mut Vec<T>,
    candidate: fn(&T) -> Candidate<'_>,
    with_new_work: &[Candidate<'_>],
) -> Vec<T> {
    take(cells, candidate, GUIDED, |cell| with_new_work.contains(&cell))
}

fn take<T>(
    cells: &mut Vec<T>,
    candidate: fn(&T) -> Candidate<'_>,
    limit: usize,
    is_wanted: impl Fn(Candidate<'_>) -> bool,
) -> Vec<T> {
    let mut counts = BTreeMap::<String, usize>::new();
    let is_taken = |cell: &mut T| {
        let cell = candidate(cell);
        if !is_wanted(cell) {
            return false;
        }
        let count = counts.entry(cell.service.to_owned()).or_default();
        *count += 1;
        *count <= limit
    };
    cells.extract_if(.., is_taken).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn candidate<'a>(cell: &'a (&str, Failure)) -> Candidate<'a> {
        Candidate { service: cell.0, failure: cell.1 }
    }

    #[test]
    fn a_service_with_many_cells_does_not_use_up_those_of_another() {
        let mut cells = [vec![("a", Failure::Error); 20], vec![("b", Failure::Error); 3]].concat();
        assert_eq!(take_likeliest(&mut cells, candidate).len(), LIKELIEST + 3);
        assert_eq!(cells, vec![("a", Failure::Error); 20 - LIKELIEST]);
    }

    #[test]
    fn only_the_failure_that_has_shown_new_work_gets_further_cells() {
        let mut cells = [("a", Failure::Sigterm), ("b", Failure::Error), ("a", Failure::Error)].repeat(3);
        let guided = take_guided(&mut cells, candidate, &[Candidate { service: "a", failure: Failure::Error }]);
        assert_eq!(guided, vec![("a", Failure::Error); GUIDED]);
    }
}
