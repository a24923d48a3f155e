//! Combines the guarantees of several runs into the weakest or the strongest value of each.

use std::cmp::Ordering;

use super::{Guarantee, Guarantees};

impl Guarantees {
    /// Takes each value of `other` that is weaker, or that is unknown so far. The result is only for [`Guarantees::changes`].
    pub fn keep_weaker(&mut self, other: &Guarantees) {
        self.keep(other, Ordering::Less);
    }

    /// Like [`Guarantees::keep_weaker`], for the stronger values.
    pub fn keep_stronger(&mut self, other: &Guarantees) {
        self.keep(other, Ordering::Greater);
    }

    fn keep(&mut self, other: &Guarantees, strength: Ordering) {
        if self == other {
            return;
        }
        let changes = self.changes(other);
        let is_changed =
            |it: &Guarantee| changes.iter().any(|change| change.subject == it.subject && change.aspect == it.aspect);
        let unknown: Vec<Guarantee> =
            other.0.iter().filter(|it| self.find(it).is_none() && !is_changed(it)).cloned().collect();
        self.0.extend(unknown);
        for change in changes.into_iter().filter(|change| change.strength == strength) {
            let [_, value] = change.values;
            self.0.retain(|it| it.subject != change.subject || it.aspect != change.aspect);
            self.0.push(Guarantee { subject: change.subject, aspect: change.aspect.to_owned(), value });
        }
    }
}
