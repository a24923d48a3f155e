//! Lists the paths that each system call takes, and its effect on each.

use syscalls::Sysno::*;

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
}

/// The paths of a call. Empty for a call without any.
pub fn operands(call: Call) -> Vec<Operand> {
    use Effect::*;
    let plain = |index, (last_link, effect)| Operand { index, directory: libc::AT_FDCWD, last_link, effect };
    let at = |index: usize, usage| Operand { directory: call.int(index - 1), ..plain(index, usage) };
    let has = |index, flag: i32| call.int(index) & flag != 0;
    let by_flags = |index| if has(index, libc::AT_SYMLINK_NOFOLLOW) { Inspect } else { Follow };
    let by_mode = |index| if has(index, libc::W_OK) { Watch } else { Read };
    let Some(name) = call.name else { return Vec::new() };
    match name {
        open => vec![plain(0, opening(call.int(1)))],
        openat => vec![at(1, opening(call.int(2)))],
        creat => vec![plain(0, (Follow, Truncate))],

        stat | statfs | chdir | getxattr | listxattr | execve => vec![plain(0, (Follow, Read))],
        lstat | readlink | lgetxattr | llistxattr => vec![plain(0, (Inspect, Read))],
        newfstatat => vec![at(1, (by_flags(3), Read))],
        statx => vec![at(1, (by_flags(2), Read))],
        execveat => vec![at(1, (by_flags(4), Read))],
        readlinkat => vec![at(1, (Inspect, Read))],
        access => vec![plain(0, (Follow, by_mode(1)))],
        faccessat => vec![at(1, (Follow, by_mode(2)))],
        faccessat2 => vec![at(1, (by_flags(3), by_mode(2)))],
        inotify_add_watch => {
            vec![plain(1, (if has(2, libc::IN_DONT_FOLLOW as i32) { Inspect } else { Follow }, Watch))]
        }

        truncate | chmod | chown | utime | utimes | setxattr => vec![plain(0, (Follow, Change))],
        lchown | lsetxattr => vec![plain(0, (Inspect, Change))],
        fchmodat => vec![at(1, (Follow, Change))],
        fchownat => vec![at(1, (by_flags(4), Change))],
        utimensat => vec![at(1, (by_flags(3), Change))],

        mkdir => vec![plain(0, (Keep, Create))],
        mkdirat => vec![at(1, (Keep, Create))],
        symlink => vec![plain(1, (Keep, Create))],
        symlinkat => vec![at(2, (Keep, Create))],
        link => vec![plain(0, (Inspect, Change)), plain(1, (Keep, Create))],
        linkat if has(4, libc::AT_SYMLINK_FOLLOW) => vec![at(1, (Follow, Change)), at(3, (Keep, Create))],
        linkat => vec![at(1, (Inspect, Change)), at(3, (Keep, Create))],

        unlink | rmdir => vec![plain(0, (Keep, Remove))],
        unlinkat => vec![at(1, (Keep, Remove))],
        rename => vec![plain(0, (Keep, Move)), plain(1, (Keep, Remove))],
        renameat2 if has(4, libc::RENAME_EXCHANGE as i32) => vec![at(1, (Keep, Move)), at(3, (Keep, Move))],
        renameat2 if has(4, libc::RENAME_NOREPLACE as i32) => vec![at(1, (Keep, Move)), at(3, (Keep, Create))],
        renameat | renameat2 => vec![at(1, (Keep, Move)), at(3, (Keep, Remove))],
        _ => Vec::new(),
    }
}

fn opening(flags: i32) -> (LastLink, Effect) {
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
