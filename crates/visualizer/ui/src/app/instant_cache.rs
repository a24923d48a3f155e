//! Keeps the values that panels derive from one instant, for as long as that instant is shown.

use std::cell::RefCell;
use std::sync::Arc;

use egui::util::IdTypeMap;

/// The focused event, the time in ns, and the number of events in the trace.
pub(super) type InstantKey = (usize, u64, usize);

#[derive(Default)]
pub(super) struct InstantCache(RefCell<(InstantKey, IdTypeMap)>);

impl InstantCache {
    /// Returns the value of this type and `id` at the instant `key`, from `build` unless it is kept.
    pub fn get<T: Send + Sync + 'static>(&self, key: InstantKey, id: egui::Id, build: impl FnOnce() -> T) -> Arc<T> {
        if self.0.borrow().0 != key {
            self.0.replace((key, IdTypeMap::default()));
        }
        let kept = self.0.borrow().1.get_temp::<Arc<T>>(id);
        kept.unwrap_or_else(|| {
            let value = Arc::new(build());
            self.0.borrow_mut().1.insert_temp(id, Arc::clone(&value));
            value
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_built_once_for_each_instant_and_id() {
        let cache = InstantCache::default();
        let get = |event, id: &str, value: u8| *cache.get((event, 0, 9), egui::Id::unique(id), || value);
        assert_eq!([get(1, "map", 1), get(1, "map", 2), get(1, "counts", 3), get(2, "map", 4)], [1, 1, 3, 4]);
    }
}
