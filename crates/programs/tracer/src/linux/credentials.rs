//! Models the ids and capabilities of a thread, as credentials(7) and capabilities(7) describe them. The real ones never change.

use serde::{Deserialize, Serialize};

use super::machine::USER_ID;
use crate::{Attributes, ContainerProcess};

/// The capabilities that Docker gives a container.
const OF_CONTAINER: u64 = 0xa804_25fb;
/// The highest number of a capability.
pub const LAST_CAPABILITY: u64 = 40;

/// The user that a program starts as.
#[derive(Clone, Serialize, Deserialize)]
pub enum Identity {
    Real,
    /// [`USER_ID`], who owns all files.
    Ordinary,
    Container(ContainerProcess),
}

impl Identity {
    pub fn container(&self) -> Option<&ContainerProcess> {
        if let Identity::Container(process) = self { Some(process) } else { None }
    }

    /// `None` for the real user.
    pub fn credentials(&self) -> Option<Credentials> {
        let (ids, groups) = match self {
            Identity::Real => return None,
            Identity::Ordinary => ([USER_ID; 2], Vec::new()),
            Identity::Container(process) => (process.ids, process.groups.clone()),
        };
        let ids = ids.map(|id| Ids { real: id, effective: id, saved: id });
        let mut credentials = Credentials { ids, groups, bounding: OF_CONTAINER, ..Credentials::default() };
        credentials.on_executed(None);
        Some(credentials)
    }
}

/// The capabilities that the tracer tests, with their numbers.
#[derive(Clone, Copy)]
pub enum Capability {
    Chown = 0,
    DacOverride = 1,
    Fowner = 3,
    Setgid = 6,
    Setuid = 7,
    Setpcap = 8,
}

/// An index of [`Credentials::ids`].
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum IdKind {
    User,
    Group,
}

/// The id for the file system always equals the effective one.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
pub struct Ids {
    pub real: u32,
    pub effective: u32,
    pub saved: u32,
}

impl Ids {
    pub fn all(self) -> [u32; 3] {
        [self.real, self.effective, self.saved]
    }
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Credentials {
    pub ids: [Ids; 2],
    pub groups: Vec<u32>,
    pub effective: u64,
    pub permitted: u64,
    pub inheritable: u64,
    pub bounding: u64,
    pub ambient: u64,
    pub keeps_capabilities: bool,
    pub has_no_new_privileges: bool,
}

impl Credentials {
    pub fn has(&self, capability: Capability) -> bool {
        self.effective >> capability as u32 & 1 == 1
    }

    pub fn effective_ids(&self) -> [u32; 2] {
        self.ids.map(|ids| ids.effective)
    }

    pub fn is_in_group(&self, group: u32) -> bool {
        self.effective_ids()[1] == group || self.groups.contains(&group)
    }

    pub fn may_act_as_owner(&self, file: Attributes) -> bool {
        self.effective_ids()[0] == file.owner[0] || self.has(Capability::Fowner)
    }

    /// Whether a file permits all of `wanted`, which is a sum of `R_OK`, `W_OK` and `X_OK`.
    pub fn may_access(&self, file: Attributes, is_folder: bool, wanted: i32) -> bool {
        let granted = match file.owner {
            _ if self.has(Capability::DacOverride) => 0o6 | u32::from(is_folder || file.mode & 0o111 != 0),
            [user, _] if user == self.effective_ids()[0] => file.mode >> 6,
            [_, group] if self.is_in_group(group) => file.mode >> 3,
            _ => file.mode,
        };
        wanted as u32 & !granted == 0
    }

    pub fn may_set_any(&self, kind: IdKind) -> bool {
        self.has(if kind == IdKind::User { Capability::Setuid } else { Capability::Setgid })
    }

    /// Does as `setresuid` or `setresgid`, and returns whether that is permitted.
    pub fn set_ids(&mut self, kind: IdKind, wanted: [Option<u32>; 3]) -> bool {
        let old = self.ids[kind as usize];
        if !self.may_set_any(kind) && !wanted.iter().flatten().all(|id| old.all().contains(id)) {
            return false;
        }
        let [real, effective, saved] = std::array::from_fn(|index| wanted[index].unwrap_or(old.all()[index]));
        let new = Ids { real, effective, saved };
        self.ids[kind as usize] = new;
        if kind == IdKind::User {
            if old.all().contains(&0) && !new.all().contains(&0) {
                (self.permitted, self.ambient) = (if self.keeps_capabilities { self.permitted } else { 0 }, 0);
            }
            self.effective = match (old.effective, new.effective) {
                (0, 1..) => 0,
                (1.., 0) => self.permitted,
                _ => self.effective & self.permitted,
            };
        }
        true
    }

    /// Does as `capset`, and returns whether that is permitted.
    pub fn set_capabilities(&mut self, [effective, permitted, inheritable]: [u64; 3]) -> bool {
        let may_inherit = if self.has(Capability::Setpcap) { self.bounding } else { self.bounding & self.permitted };
        let excess =
            effective & !permitted | permitted & !self.permitted | inheritable & !(self.inheritable | may_inherit);
        if excess == 0 {
            (self.effective, self.permitted, self.inheritable) = (effective, permitted, inheritable);
            self.ambient &= permitted & inheritable;
        }
        excess == 0
    }

    /// Applies `execve` of a file. Files have no capabilities of their own.
    pub fn on_executed(&mut self, file: Option<Attributes>) {
        for (index, bit) in [libc::S_ISUID, libc::S_ISGID].into_iter().enumerate() {
            if let Some(file) = file.filter(|file| file.mode & bit != 0 && !self.has_no_new_privileges) {
                (self.ids[index].effective, self.ambient) = (file.owner[index], 0);
            }
            self.ids[index].saved = self.ids[index].effective;
        }
        let user = self.ids[IdKind::User as usize];
        self.permitted = if user.all().contains(&0) { self.bounding | self.inheritable } else { self.ambient };
        self.effective = if user.effective == 0 { self.permitted } else { self.ambient };
        self.keeps_capabilities = false;
    }
}
