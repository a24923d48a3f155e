//! Runs the calls that change files by path. An original is copied first, and the kernel changes the copy.

use std::io;
use std::path::PathBuf;

use super::operands::Effect;
use super::paths::Passed;
use super::{Call, Response, SUCCESS};
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno;
use crate::linux::overlay::{Content, Entry, Kind, Tree, errno, is_virtual, reversed_names};

/// A copy that is removed again if its call fails.
struct Copied {
    original: PathBuf,
    copy: PathBuf,
    effect: Effect,
}

impl LiveProgram {
    pub(super) fn change_paths(&mut self, call: Call, paths: &[Passed]) -> io::Result<Response> {
        let mut entries = Vec::new();
        for passed in paths {
            if !passed.is_empty() {
                entries.push((passed, self.resolve(call, passed)?));
            } else if !self.detach_from_original(call, passed.operand.directory)? {
                return if paths.len() == 1 { Ok(SUCCESS) } else { errno(libc::ENOENT) };
            }
        }
        check(&mut self.overlay.tree(), call, &entries)?;
        entries.iter().try_for_each(|(passed, entry)| self.check_permissions(call, passed, entry))?;
        if let [(passed, entry)] = &entries[..]
            && let Some(response) = self.open_named_pipe(call, passed, entry)?
        {
            return Ok(response);
        }
        if matches!(&entries[..], [(_, from), (_, to)] if from.path == to.path) {
            return Ok(SUCCESS);
        }
        self.check_device_for(call, &entries)?;
        let (mut copies, mut before) = (Vec::new(), Vec::new());
        let result = self.copy_originals(&mut entries, &mut copies).and_then(|()| {
            let was_original = |entry: &Entry| copies.iter().any(|it| it.copy == entry.real);
            before.extend(entries.iter().map(|(passed, it)| self.before_change(passed, it, was_original(it))));
            self.inject_on(call, &entries)
        });
        let result = match result {
            Err(error) => {
                self.after_failure(before);
                return copies.iter().try_for_each(|it| self.overlay.tree().discard(&it.copy)).and(Err(error));
            }
            Ok(result) => result,
        };
        self.after_change(call, &entries, before, result)?;
        if entries.is_empty()
            && let Some(file) = self.open_file(call, paths[0].operand.directory)?
        {
            self.after_attribute_change(call, file.number)?;
        }
        self.record_changes(call, &entries);
        for Copied { original, copy, effect } in &copies {
            let other = entries.iter().map(|(_, entry)| &entry.real).find(|real| *real != copy);
            match (effect, other) {
                (Effect::Remove, _) => {}
                (Effect::Move, Some(new_path)) => self.on_copied(call, original, new_path)?,
                _ => self.on_copied(call, original, copy)?,
            }
        }
        Ok(Response::Return(result))
    }

    fn copy_originals(&self, entries: &mut [(&Passed, Entry)], copies: &mut Vec<Copied>) -> io::Result<()> {
        for (passed, entry) in entries.iter_mut().filter(|(_, entry)| entry.is_original) {
            let effect = passed.operand.effect;
            let content =
                if matches!(effect, Effect::Truncate | Effect::Remove) { Content::Empty } else { Content::Original };
            let original = self.overlay.tree().copy(entry, content)?;
            copies.push(Copied { original, copy: entry.real.clone(), effect });
        }
        Ok(())
    }

    fn record_changes(&mut self, call: Call, entries: &[(&Passed, Entry)]) {
        match entries {
            [(passed, entry)] if passed.operand.effect == Effect::Remove => self.overlay.tree().on_removed(&entry.path),
            [(first, from), (second, to)] if first.operand.effect == Effect::Move => {
                self.overlay.tree().on_renamed(&from.path, &to.path, second.operand.effect == Effect::Move);
            }
            _ => {}
        }
        for (_, entry) in entries.iter().filter(|(passed, _)| passed.operand.effect != Effect::Watch) {
            let mut tree = self.overlay.tree();
            if !tree.is_private(&entry.path) && !is_virtual(&entry.path) {
                tree.changed_outside = Some(entry.path.clone());
            }
            let is_shared = tree.is_private(&tree.dir) && !tree.is_private(&entry.path);
            let is_reported = call.is_open() || is_shared || !entry.path.starts_with(&tree.dir);
            drop(tree);
            if is_reported {
                self.report_opened(entry.path.clone(), true);
            }
        }
    }
}

/// Returns the errors that the kernel cannot find, because it sees neither the passed paths nor the originals.
fn check(tree: &mut Tree, call: Call, entries: &[(&Passed, Entry)]) -> io::Result<()> {
    let removes_directory = match entries {
        [(_, from), _] if from.kind == Kind::Missing => return errno(libc::ENOENT),
        [(_, from), (_, to)] => from.kind == Kind::Directory && from.path != to.path,
        _ => call.is(Sysno::rmdir) || call.is(Sysno::unlinkat) && call.int(2) & libc::AT_REMOVEDIR != 0,
    };
    for (passed, entry) in entries {
        let effect = passed.operand.effect;
        if effect == Effect::Create && entry.kind != Kind::Missing {
            return errno(libc::EEXIST);
        }
        if effect != Effect::Watch && tree.is_protected(&entry.path, call.is_open()) {
            return errno(libc::EACCES);
        }
        if entry.kind != Kind::Directory || !(effect == Effect::Move || effect == Effect::Remove && removes_directory) {
            continue;
        }
        if reversed_names(&passed.path).next().is_some_and(|name| name == "." || name == "..") {
            return errno(libc::EINVAL);
        }
        if effect == Effect::Remove && tree.is_private(&entry.path) && !tree.list(entry)?.is_empty() {
            return errno(libc::ENOTEMPTY);
        }
        if tree.is_fixed(&entry.path) {
            return errno(libc::EBUSY);
        }
    }
    // A mirror would lose its originals outside, and a hard link would give a user's file a private name.
    if let [(first, from), (_, to)] = entries
        && tree.is_private(&from.path) != tree.is_private(&to.path)
        && (first.operand.effect != Effect::Move || [from.kind, to.kind].contains(&Kind::Directory))
        && !from.path.starts_with("/proc")
    {
        return errno(libc::EXDEV);
    }
    Ok(())
}
