//! Keeps the one-shot and persistent watches of one member's clients. Watches are dropped with their connection.

use sorted::{Map, Set};
use trace::ZnodeChange;
use wire::jute::WatcherType;

use crate::path::{ancestors, parent_of};
use crate::tree::Change;
use crate::types::WatchKind;

/// The id of a client connection that has watches.
pub type Watcher = u64;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum WatchType {
    /// One-shot, on the znode itself. Set by `getData`, or by `exists` even if the znode is missing.
    Data,
    /// One-shot, on the list of children. Set by `getChildren`.
    Children,
    /// Persistent, on the znode and its list of children.
    Persistent,
    /// Persistent, on the znode and all its descendants, but not on their lists of children.
    Recursive,
}

/// An event for one watcher.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Fired {
    /// The connection to notify.
    pub watcher: Watcher,
    /// The path that the event is about.
    pub path: String,
    /// The type of the event.
    pub kind: WatchKind,
}

/// All watches of one member, indexed by path and by watcher (ZooKeeper's `WatchManager`).
#[derive(Default)]
pub struct Watches {
    by_path: Map<(String, WatchType), Set<Watcher>>,
    by_watcher: Map<Watcher, Set<(String, WatchType)>>,
}

impl Watches {
    /// Watches the znode itself: its creation, deletion and data.
    pub fn watch_data(&mut self, watcher: Watcher, path: &str) {
        self.add(watcher, path, WatchType::Data);
    }

    /// Watches the znode's children, and its deletion.
    pub fn watch_children(&mut self, watcher: Watcher, path: &str) {
        self.add(watcher, path, WatchType::Children);
    }

    /// Watches a znode's data and children until the watch is removed.
    pub fn watch_persistently(&mut self, watcher: Watcher, path: &str) {
        self.add(watcher, path, WatchType::Persistent);
    }

    /// Watches a znode and all its descendants until the watch is removed.
    pub fn watch_recursively(&mut self, watcher: Watcher, path: &str) {
        self.add(watcher, path, WatchType::Recursive);
    }

    /// Whether `watcher` has a watch of these types on the znode.
    pub fn contains(&self, watcher: Watcher, path: &str, types: WatcherType) -> bool {
        let watched = self.by_watcher.get(&watcher);
        watched.is_some_and(|watched| {
            watch_types(types).iter().any(|watch_type| watched.contains(&(path.to_owned(), *watch_type)))
        })
    }

    /// Removes the watches of these types that `watcher` has on the znode. Returns false if there were none.
    pub fn remove_from(&mut self, watcher: Watcher, path: &str, types: WatcherType) -> bool {
        let found = self.contains(watcher, path, types);
        for watch_type in watch_types(types) {
            let key = (path.to_owned(), *watch_type);
            if self.by_watcher.get_mut(&watcher).is_some_and(|watched| watched.remove(&key)) {
                self.unwatch(watcher, &key);
            }
        }
        if self.by_watcher.get(&watcher).is_some_and(Set::is_empty) {
            self.by_watcher.remove(&watcher);
        }
        found
    }

    fn unwatch(&mut self, watcher: Watcher, key: &(String, WatchType)) {
        let watchers = self.by_path.get_mut(key).expect("both maps hold the same watches");
        watchers.remove(&watcher);
        if watchers.is_empty() {
            self.by_path.remove(key);
        }
    }

    fn add(&mut self, watcher: Watcher, path: &str, watch_type: WatchType) {
        let key = (path.to_owned(), watch_type);
        self.by_watcher.entry(watcher).or_default().insert(key.clone());
        self.by_path.entry(key).or_default().insert(watcher);
    }

    /// Removes all watches of `watcher`.
    pub fn remove(&mut self, watcher: Watcher) {
        for key in self.by_watcher.remove(&watcher).unwrap_or_default() {
            self.unwatch(watcher, &key);
        }
    }

    /// The number of watches.
    pub fn len(&self) -> usize {
        self.by_watcher.values().map(Set::len).sum()
    }

    /// Whether there are no watches.
    pub fn is_empty(&self) -> bool {
        self.by_watcher.is_empty()
    }

    /// Fires the watches that `change` triggers and removes the one-shot ones. A watcher with several matching watches
    /// gets each event once.
    pub fn trigger(&mut self, change: &Change) -> Vec<Fired> {
        let mut fired = Vec::new();
        match change.kind {
            ZnodeChange::Created => self.fire(&change.path, &[WatchType::Data], WatchKind::Created, &mut fired),
            ZnodeChange::DataChanged => self.fire(&change.path, &[WatchType::Data], WatchKind::DataChanged, &mut fired),
            ZnodeChange::Deleted => {
                self.fire(&change.path, &[WatchType::Data, WatchType::Children], WatchKind::Deleted, &mut fired);
            }
        }
        if change.kind != ZnodeChange::DataChanged {
            self.fire(parent_of(&change.path), &[WatchType::Children], WatchKind::ChildrenChanged, &mut fired);
        }
        fired
    }

    fn fire(&mut self, path: &str, watch_types: &[WatchType], kind: WatchKind, fired: &mut Vec<Fired>) {
        let mut watchers = Set::new();
        for watch_type in watch_types {
            let key = (path.to_owned(), *watch_type);
            for watcher in self.by_path.remove(&key).unwrap_or_default() {
                let watched = self.by_watcher.get_mut(&watcher).expect("both maps hold the same watches");
                watched.remove(&key);
                if watched.is_empty() {
                    self.by_watcher.remove(&watcher);
                }
                watchers.insert(watcher);
            }
        }
        let mut add_persistent_watchers = |path: &str, watch_type| {
            watchers.extend(self.by_path.get(&(path.to_owned(), watch_type)).into_iter().flatten());
        };
        add_persistent_watchers(path, WatchType::Persistent);
        if kind != WatchKind::ChildrenChanged {
            ancestors(path).for_each(|path| add_persistent_watchers(path, WatchType::Recursive));
        }
        fired.extend(watchers.into_iter().map(|watcher| Fired { watcher, path: path.to_owned(), kind }));
    }
}

fn watch_types(types: WatcherType) -> &'static [WatchType] {
    match types {
        WatcherType::Data => &[WatchType::Data],
        WatcherType::Children => &[WatchType::Children],
        WatcherType::Any => &[WatchType::Data, WatchType::Children, WatchType::Persistent, WatchType::Recursive],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn change(path: &str, kind: ZnodeChange) -> Change {
        Change { path: path.to_owned(), kind, version: 0, owner: 0 }
    }

    #[test]
    fn a_watch_fires_once() {
        let mut watches = Watches::default();
        watches.watch_data(1, "/a");
        let fired = watches.trigger(&change("/a", ZnodeChange::DataChanged));
        assert_eq!(fired, [Fired { watcher: 1, path: "/a".into(), kind: WatchKind::DataChanged }]);
        assert!(watches.trigger(&change("/a", ZnodeChange::DataChanged)).is_empty());
        assert!(watches.is_empty());
    }

    #[test]
    fn deletion_notifies_each_watcher_once_and_fires_child_watches_on_the_parent() {
        let mut watches = Watches::default();
        watches.watch_data(1, "/a/b");
        watches.watch_children(1, "/a/b");
        watches.watch_children(2, "/a");
        watches.watch_data(3, "/a");
        let fired = watches.trigger(&change("/a/b", ZnodeChange::Deleted));
        assert_eq!(
            fired,
            [
                Fired { watcher: 1, path: "/a/b".into(), kind: WatchKind::Deleted },
                Fired { watcher: 2, path: "/a".into(), kind: WatchKind::ChildrenChanged },
            ]
        );
        assert_eq!(watches.len(), 1, "the data watch on the parent must not fire");
    }

    #[test]
    fn a_watch_on_a_missing_znode_fires_on_creation() {
        let mut watches = Watches::default();
        watches.watch_data(1, "/a");
        let fired = watches.trigger(&change("/a", ZnodeChange::Created));
        assert_eq!(fired[0].kind, WatchKind::Created);
    }

    #[test]
    fn persistent_watches_fire_repeatedly_and_recursive_ones_cover_descendants() {
        let mut watches = Watches::default();
        watches.watch_persistently(1, "/a");
        watches.watch_recursively(2, "/a");
        watches.watch_data(1, "/a");
        let mut fired_by = |path, kind| {
            let fired = watches.trigger(&change(path, kind));
            fired.into_iter().map(|fired| (fired.watcher, fired.path, fired.kind)).collect::<Vec<_>>()
        };
        let event = |watcher, path: &str, kind| (watcher, path.to_owned(), kind);
        for _ in 0..2 {
            let both = [event(1, "/a", WatchKind::DataChanged), event(2, "/a", WatchKind::DataChanged)];
            assert_eq!(fired_by("/a", ZnodeChange::DataChanged), both, "one event per watcher, even with two watches");
        }
        let expected = [event(2, "/a/b", WatchKind::Created), event(1, "/a", WatchKind::ChildrenChanged)];
        assert_eq!(fired_by("/a/b", ZnodeChange::Created), expected);
        assert_eq!(fired_by("/a/b/c", ZnodeChange::Deleted), [event(2, "/a/b/c", WatchKind::Deleted)]);
        assert!(fired_by("/b", ZnodeChange::Created).is_empty());
    }

    #[test]
    fn remove_from_removes_only_the_given_watch_types() {
        let mut watches = Watches::default();
        watches.watch_data(1, "/a");
        watches.watch_children(1, "/a");
        watches.watch_recursively(1, "/a");
        watches.watch_data(2, "/a");
        assert!(watches.remove_from(1, "/a", WatcherType::Data));
        assert!(!watches.contains(1, "/a", WatcherType::Data));
        assert!(!watches.remove_from(1, "/a", WatcherType::Data), "gone");
        assert!(watches.contains(1, "/a", WatcherType::Children));
        assert!(watches.remove_from(1, "/a", WatcherType::Any));
        assert!(!watches.remove_from(1, "/a", WatcherType::Any), "gone");
        assert_eq!(watches.len(), 1, "the other client's watch must remain");
    }

    #[test]
    fn a_removed_watcher_gets_no_events() {
        let mut watches = Watches::default();
        watches.watch_data(1, "/a");
        watches.watch_children(1, "/a");
        watches.watch_data(2, "/a");
        watches.remove(1);
        let fired = watches.trigger(&change("/a", ZnodeChange::Deleted));
        assert_eq!(fired.iter().map(|fired| fired.watcher).collect::<Vec<_>>(), [2]);
    }
}
