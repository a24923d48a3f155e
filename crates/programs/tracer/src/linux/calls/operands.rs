//! Describes the paths that a system call takes, and its effect on each.

use super::Call;
use crate::linux::overlay::LastLink::{self, Follow, Inspect, Keep};

/// The effect of a call on the file that a path names.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Effect {
    Read,
    /// The call changes nothing, but its result concerns later changes, which reach the copy.
    Watch,
    /// The call fails if the file exists.
    Create,
    /// The call changes the content or the attributes.
    Change,
    Truncate,
    /// The call gives the file another name.
    Move,
    /// The call removes the file, or renames another over it.
    Remove,
}

/// A path among the arguments of a call.
#[derive(Clone, Copy)]
pub struct Operand {
    /// The index of the argument.
    pub index: usize,
    /// The descriptor at which a relative path starts, or `AT_FDCWD`.
    pub directory: i32,
    pub last_link: LastLink,
    pub effect: Effect,
    /// Whether an empty path stands for the descriptor. Otherwise it names no file.
    pub may_be_empty: bool,
}

/// The paths of a call. Empty for a call without any.
pub fn operands(call: Call) -> Vec<Operand> {
    call.row().map_or_else(Vec::new, |row| (row.paths)(call))
}

impl Call {
    /// The path in the argument with this index, which starts at the current directory.
    pub(super) fn path(self, index: usize, (last_link, effect): (LastLink, Effect)) -> Operand {
        Operand { index, directory: libc::AT_FDCWD, last_link, effect, may_be_empty: false }
    }

    /// Like [`Call::path`], but the path starts at the descriptor in the argument before it.
    pub(super) fn path_at(self, index: usize, usage: (LastLink, Effect)) -> Operand {
        Operand { directory: self.int(index - 1), ..self.path(index, usage) }
    }

    /// Like [`Call::path_at`] for the second argument, with the `AT_` flags in the argument with this index.
    pub(super) fn path_with_flags(self, flags: usize, effect: Effect) -> Operand {
        let last_link = if self.has_flag(flags, libc::AT_SYMLINK_NOFOLLOW) { Inspect } else { Follow };
        Operand { may_be_empty: self.has_flag(flags, libc::AT_EMPTY_PATH), ..self.path_at(1, (last_link, effect)) }
    }

    /// Reads the mode of `access` in the argument with this index.
    pub(super) fn effect_of_mode(self, index: usize) -> Effect {
        if self.has_flag(index, libc::W_OK) { Effect::Watch } else { Effect::Read }
    }

    pub(super) fn paths_of_linkat(self) -> Vec<Operand> {
        let last_link = if self.has_flag(4, libc::AT_SYMLINK_FOLLOW) { Follow } else { Inspect };
        vec![Operand { last_link, ..self.path_with_flags(4, Effect::Change) }, self.path_at(3, (Keep, Effect::Create))]
    }

    pub(super) fn paths_of_renameat2(self) -> Vec<Operand> {
        let effect = match self.int(4) as u32 {
            flags if flags & libc::RENAME_EXCHANGE != 0 => Effect::Move,
            flags if flags & libc::RENAME_NOREPLACE != 0 => Effect::Create,
            _ => Effect::Remove,
        };
        vec![self.path_at(1, (Keep, Effect::Move)), self.path_at(3, (Keep, effect))]
    }
}

/// The use of a path that is opened with these flags.
pub fn opening(flags: i32) -> (LastLink, Effect) {
    let has = |flag| flags & flag == flag;
    let last_link = if has(libc::O_NOFOLLOW) { Inspect } else { Follow };
    match flags & (libc::O_ACCMODE | libc::O_CREAT) {
        _ if has(libc::O_PATH) => (last_link, Effect::Read),
        _ if has(libc::O_CREAT | libc::O_EXCL) => (Keep, Effect::Create),
        _ if has(libc::O_TRUNC) => (last_link, Effect::Truncate),
        libc::O_RDONLY => (last_link, Effect::Read),
        _ => (last_link, Effect::Change),
    }
}
