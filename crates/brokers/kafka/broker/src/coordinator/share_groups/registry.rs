//! Holds the share groups that this broker coordinates, by partition of `__consumer_offsets`, and runs their sessions.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use sorted::Map;
use trace::{EventId, EventKind, GroupType, Name};
use wire::kafka::ErrorCode;

use super::group::{ShareGroup, ShareGroupContext};
use super::records;
use crate::config::milliseconds;
use crate::coordinator::replicated::{Change, ReplicatedMap};
use crate::partitions::replica::Replica;
use crate::partitions::table::Partitions;

/// The pause before the removal of a member is repeated, if its records could not be appended.
const EXPIRY_RETRY_BACKOFF: Duration = Duration::from_millis(500);

/// The share groups of one partition of `__consumer_offsets`.
pub struct Shard {
    pub partitions: Rc<Partitions>,
    pub groups: ReplicatedMap<String, ShareGroup>,
}

impl Shard {
    /// Runs `operation` on a group, and appends the records of its changes. The caller waits for their replication.
    ///
    /// # Errors
    /// As [`ReplicatedMap::append`].
    pub async fn append<T>(
        &self,
        name: &str,
        cause: &mut EventId,
        operation: impl FnOnce(&mut Option<ShareGroup>, &mut ShareGroupContext) -> Result<T, ErrorCode>,
    ) -> Result<T, ErrorCode> {
        let (local, view) = (&self.partitions.local, &self.partitions.view);
        let run = |group: &mut Option<ShareGroup>, change: &mut Change| {
            let (before, metadata) = (group.clone(), view.cache());
            let mut context = ShareGroupContext {
                group: name,
                settings: view.group_settings(name),
                max_size: usize::try_from(local.settings.group_share_max_size).unwrap_or(usize::MAX),
                metadata: &metadata,
                now: local.host.now(),
                wall: local.host.wall(),
                events: Vec::new(),
            };
            let result = operation(group, &mut context)?;
            let records = records::diff(name, before.as_ref(), group.as_ref(), &metadata);
            *change = Change { records, events: context.events, replicated_event: None };
            Ok(result)
        };
        self.groups.append(&name.to_owned(), cause, run).await
    }

    /// Runs `operation` on an existing group, and waits until its changes are replicated.
    ///
    /// # Errors
    /// `GROUP_ID_NOT_FOUND`, or as [`ReplicatedMap::update`].
    pub async fn update<T>(
        &self,
        name: &str,
        cause: &mut EventId,
        operation: impl FnOnce(&mut ShareGroup, &mut ShareGroupContext) -> Result<T, ErrorCode>,
    ) -> Result<T, ErrorCode> {
        let appended = self.append(name, cause, |group, context| {
            operation(group.as_mut().ok_or(ErrorCode::GroupIdNotFound)?, context)
        });
        let result = appended.await?;
        self.groups.replicate(cause).await.map(|()| result)
    }

    /// Starts the task that removes a member when its session ends.
    pub fn watch_session(self: &Rc<Self>, name: &str, member: &str) {
        self.partitions.local.host.spawn("share-session", self.clone().run_session(name.to_owned(), member.to_owned()));
    }

    async fn run_session(self: Rc<Self>, name: String, member: String) {
        let host = &self.partitions.local.host;
        let session = |group: &ShareGroup| group.members.get(&member)?.session;
        loop {
            let Some((end, mut cause)) = self.groups.entries().get(&name).and_then(session) else { return };
            if end > host.now() {
                host.sleep(end - host.now()).await;
                continue;
            }
            let expired = self.update(&name, &mut cause, |group, context| {
                if session(group).is_some_and(|(end, _)| end <= context.now) {
                    group.remove_member(&member, "session-timeout", context);
                }
                Ok(())
            });
            if expired.await.is_err() {
                host.sleep(EXPIRY_RETRY_BACKOFF).await;
            }
        }
    }
}

/// The share groups of all loaded partitions of `__consumer_offsets`.
#[derive(Default)]
pub struct ShareGroups {
    shards: RefCell<Map<i32, Rc<Shard>>>,
}

impl ShareGroups {
    /// Takes over the groups that were loaded from a partition. Each member gets a full session.
    pub fn on_loaded(
        &self,
        partitions: &Rc<Partitions>,
        replica: &Rc<Replica>,
        mut groups: Map<String, ShareGroup>,
        cause: EventId,
    ) {
        let host = &partitions.local.host;
        for (name, group) in groups.iter_mut() {
            let typed = host
                .emit(cause, EventKind::GroupTypeChanged { group: Name::bounded(name), group_type: GroupType::Share });
            let loaded = host.emit(typed, group.state_event(name));
            let end = host.now() + partitions.view.group_settings(name).share_session_timeout;
            group.members.values_mut().for_each(|member| member.session = Some((end, loaded)));
        }
        let timeout = milliseconds(partitions.local.settings.offsets_commit_timeout_ms);
        let groups = ReplicatedMap::new(partitions.clone(), replica.clone(), timeout, groups);
        let shard = Rc::new(Shard { partitions: partitions.clone(), groups });
        for (name, group) in shard.groups.entries().iter() {
            group.members.keys().for_each(|member| shard.watch_session(name, member));
        }
        self.shards.borrow_mut().insert(replica.partition.index, shard);
    }

    /// Drops the groups of a partition that this broker no longer leads.
    pub fn unload(&self, index: i32) {
        if let Some(shard) = self.shards.borrow_mut().remove(&index) {
            shard.groups.unload();
        }
    }

    /// The groups of a loaded partition.
    pub fn shard(&self, index: i32) -> Option<Rc<Shard>> {
        self.shards.borrow().get(&index).cloned()
    }

    /// The id and the state's name of each group.
    pub fn list(&self) -> Vec<(String, &'static str)> {
        let mut listed = Vec::new();
        for shard in self.shards.borrow().values() {
            listed.extend(shard.groups.entries().iter().map(|(name, group)| (name.clone(), group.state_name())));
        }
        listed
    }
}
