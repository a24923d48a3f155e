//! Something that changes, and when it did.

/// Changes of one thing within this time, ns, are one change: an election, and what follows from it at once.
const MOMENT: u64 = 1_000_000_000;

/// So many changes of one thing are told one by one in a chapter; more are told as one, with their number.
const MOST: usize = 6;

/// A value, and since when.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Step<T> {
    /// Since when, ns.
    pub at: u64,
    /// The value.
    pub now: T,
}

/// What a value was when a chapter began, and what it has become since.
#[derive(Clone, Debug)]
pub(crate) struct Track<T>(Vec<Step<T>>);

impl<T: Default> Default for Track<T> {
    fn default() -> Track<T> {
        Track(vec![Step { at: 0, now: T::default() }])
    }
}

impl<T: PartialEq> Track<T> {
    /// The present value.
    pub fn now(&self) -> &T {
        &self.0.last().expect("a track begins with a value").now
    }

    /// The value is this from now on.
    pub fn step(&mut self, at: u64, now: T) {
        if *self.now() != now {
            self.0.push(Step { at, now });
        }
    }

    /// Forgets the way to the present value.
    pub fn turn(&mut self) {
        self.0.drain(..self.0.len() - 1);
    }

    /// The whole way: the first step is the value before.
    pub fn whole(&self) -> &[Step<T>] {
        &self.0
    }

    /// The way in parts, each with its time. A part begins with the value before it.
    pub fn moments(&self) -> Vec<(u64, &[Step<T>])> {
        let mut moments = Vec::new();
        let mut from = 1;
        while let Some(first) = self.0.get(from) {
            let to = from + self.0[from..].partition_point(|step| is_same_moment(first.at, step.at));
            moments.push((first.at, &self.0[from - 1..to]));
            from = to;
        }
        moments
    }

    /// What `words` says of each part; where there are too many, what it says of the whole way.
    pub fn told(&self, words: impl Fn(&[Step<T>]) -> Option<String>) -> Vec<(u64, String)> {
        let parts = self.moments().into_iter().filter_map(|(at, way)| Some((at, words(way)?))).collect();
        fold(parts, || words(self.whole()))
    }
}

/// Whether something at `at` belongs to the moment that began at `first`.
pub(crate) fn is_same_moment(first: u64, at: u64) -> bool {
    at.saturating_sub(first) < MOMENT
}

/// These parts of a story, or where there are too many one that sums them up: `whole`, their number and the last one's time.
pub(crate) fn fold(parts: Vec<(u64, String)>, whole: impl FnOnce() -> Option<String>) -> Vec<(u64, String)> {
    let (Some((first, _)), Some((last, _))) = (parts.first(), parts.last()) else { return parts };
    if parts.len() <= MOST {
        return parts;
    }
    let whole = whole().unwrap_or_else(|| "the same in the end".into());
    vec![(*first, format!("{whole} ({} in all, the last at {:.3}s)", parts.len(), *last as f64 / 1e9))]
}

/// Things in the order of time, those of one moment together.
pub(crate) fn by_moment<T>(mut things: Vec<(u64, T)>) -> Vec<(u64, Vec<T>)> {
    things.sort_by_key(|(at, _)| *at);
    let mut moments: Vec<(u64, Vec<T>)> = Vec::new();
    for (at, thing) in things {
        match moments.last_mut() {
            Some((first, together)) if is_same_moment(*first, at) => together.push(thing),
            _ => moments.push((at, vec![thing])),
        }
    }
    moments
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: u64 = 1_000_000_000;

    fn track(seconds: &[u64]) -> Track<u64> {
        let mut track = Track::default();
        seconds.iter().for_each(|second| track.step(second * SECOND, second + 1));
        track
    }

    fn words(way: &[Step<u64>]) -> Option<String> {
        Some(format!("{} -> {}", way[0].now, way[way.len() - 1].now))
    }

    #[test]
    fn changes_that_are_far_apart_have_a_time_each() {
        let told = track(&[15, 25, 35]).told(words);
        let expected = [(15, "0 -> 16"), (25, "16 -> 26"), (35, "26 -> 36")];
        assert_eq!(told, expected.map(|(second, words)| (second * SECOND, words.to_owned())));
    }

    #[test]
    fn changes_of_one_moment_are_one_change() {
        let mut track = track(&[15]);
        track.step(15 * SECOND + 1, 7);
        assert_eq!(track.told(words), [(15 * SECOND, "0 -> 7".to_owned())]);
    }

    #[test]
    fn many_changes_are_told_with_their_number_and_the_time_of_the_last() {
        let told = track(&[10, 20, 30, 40, 50, 60, 70]).told(words);
        assert_eq!(told, [(10 * SECOND, "0 -> 71 (7 in all, the last at 70.000s)".to_owned())]);
    }

    #[test]
    fn a_chapter_begins_with_the_value_that_the_last_one_left() {
        let mut track = track(&[15]);
        track.turn();
        assert!(track.told(words).is_empty());
        track.step(20 * SECOND, 3);
        assert_eq!(track.told(words), [(20 * SECOND, "16 -> 3".to_owned())]);
    }
}
