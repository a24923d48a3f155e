//! Removes items from a list for as long as the rest suffices.

use std::collections::VecDeque;

/// The number of later candidates that the test learns of: those of the next two steps.
const MAX_LOOKAHEAD: usize = 6;

/// The state between two tests.
#[derive(Clone)]
struct Progress<T> {
    kept: Vec<T>,
    /// The items before this index have not been tried yet.
    untried: usize,
    /// The number of items that the next test leaves out. It doubles after a success and is quartered after a failure, so a long list needs few tests.
    step: usize,
}

impl<T: Clone> Progress<T> {
    fn candidate(&self) -> Option<Vec<T>> {
        if self.untried == 0 {
            return None;
        }
        Some([&self.kept[..self.untried - self.step], &self.kept[self.untried..]].concat())
    }

    fn after(&self, has_sufficed: bool) -> Progress<T> {
        let (kept, untried, step) = match self.candidate() {
            Some(candidate) if has_sufficed => (candidate, self.untried - self.step, 2 * self.step),
            _ if self.step > 1 => (self.kept.clone(), self.untried, self.step / 4),
            _ => (self.kept.clone(), self.untried.saturating_sub(1), 1),
        };
        // Leaving out all untried items at once mostly fails, since the whole list suffices.
        Progress { kept, untried, step: step.min(untried / 2).max(1) }
    }

    /// The candidates that may follow the next one, the nearest first.
    fn lookahead(&self) -> Vec<Vec<T>> {
        let mut states = VecDeque::from([self.after(true), self.after(false)]);
        let mut candidates = Vec::new();
        while candidates.len() < MAX_LOOKAHEAD
            && let Some(state) = states.pop_front()
        {
            if let Some(candidate) = state.candidate() {
                candidates.push(candidate);
                states.extend([state.after(true), state.after(false)]);
            }
        }
        candidates
    }
}

/// Removes the items from the last one back, and keeps each removal after which the rest suffices. So of two items that
/// each suffice, the earlier stays. `suffices` gets a candidate, and those that may follow it.
///
/// # Errors
/// The first error of `suffices`.
pub fn minimize<T: Clone, E>(
    items: Vec<T>,
    mut suffices: impl FnMut(&[T], &[Vec<T>]) -> Result<bool, E>,
) -> Result<Vec<T>, E> {
    let mut progress = Progress { untried: items.len(), kept: items, step: 1 };
    while let Some(candidate) = progress.candidate() {
        progress = progress.after(suffices(&candidate, &progress.lookahead())?);
    }
    Ok(progress.kept)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the result and the number of tests.
    fn minimize_range(count: usize, suffices: impl Fn(&[usize]) -> bool) -> (Vec<usize>, usize) {
        let mut tests = 0;
        let kept = minimize(Vec::from_iter(0..count), |items, _| {
            tests += 1;
            Ok::<_, ()>(suffices(items))
        });
        (kept.unwrap(), tests)
    }

    #[test]
    fn exactly_the_needed_items_of_any_list_remain() {
        for needed in 0..1 << 7 {
            let needed: Vec<usize> = (0..7).filter(|bit| needed >> bit & 1 == 1).collect();
            assert_eq!(minimize_range(7, |items| needed.iter().all(|it| items.contains(it))).0, needed);
        }
    }

    #[test]
    fn of_two_items_that_each_suffice_the_earlier_remains() {
        assert_eq!(minimize_range(5, |items| items.contains(&1) || items.contains(&3)).0, [1]);
    }

    #[test]
    fn one_needed_item_among_five_hundred_takes_under_fifty_tests() {
        let (kept, tests) = minimize_range(500, |items| items.contains(&123));
        assert!(kept == [123] && tests < 50, "{kept:?} after {tests} tests");
    }
}
