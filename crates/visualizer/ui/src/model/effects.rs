//! Indexes the direct effects of each event.

/// The end of a list.
const NONE: u32 = u32::MAX;

/// The effects of each event, as linked lists in two arrays. Takes 8 bytes per event for any shape of tree.
#[derive(Default)]
pub struct Effects {
    /// The newest effect of each event.
    newest: Vec<u32>,
    /// For each event, the previous effect of the same cause.
    previous: Vec<u32>,
}

impl Effects {
    /// Adds the next event, which has this cause.
    pub fn push(&mut self, cause: Option<usize>) {
        let index = self.newest.len();
        self.newest.push(NONE);
        let previous = cause.map_or(NONE, |cause| {
            assert!(cause < index, "a cause must precede its effect");
            std::mem::replace(&mut self.newest[cause], index as u32)
        });
        self.previous.push(previous);
    }

    /// The effects of an event in order.
    pub fn of(&self, index: usize) -> Vec<usize> {
        let mut effects: Vec<usize> = self.newest_first(index).collect();
        effects.reverse();
        effects
    }

    /// The effects of an event, the newest first.
    pub fn newest_first(&self, index: usize) -> impl Iterator<Item = usize> {
        let step = |event: u32| (event != NONE).then_some(event);
        let first = self.newest.get(index).copied().and_then(step);
        std::iter::successors(first, move |event| step(self.previous[*event as usize])).map(|event| event as usize)
    }
}
