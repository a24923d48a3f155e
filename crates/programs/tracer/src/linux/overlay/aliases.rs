//! Gives folders paths that are the same wherever they are, as the working directory and its parents are in every checkout of a project.

use std::path::{Component, Path, PathBuf};
use std::rc::Rc;

use serde::Serialize;

use super::redirection::Redirection;
use super::{Overlay, rebase};
use crate::{NESTED_WORKING_DIRECTORY, WORKING_DIRECTORY};

/// Returns the content that a program reads in place of the original at a path, if it differs.
pub type Translation = Rc<dyn Fn(&Path) -> Option<Vec<u8>>>;

#[derive(Serialize)]
pub struct Aliases {
    /// The canonical path of each folder that programs see at another path, with that path.
    folders: Vec<(PathBuf, PathBuf)>,
    /// Each name that leads to another folder, as a canonical path, with that folder.
    targets: Vec<(PathBuf, PathBuf)>,
    pub(super) redirection: Option<Redirection>,
    #[serde(skip)]
    pub translation: Option<Translation>,
}

impl Aliases {
    pub fn new(dir: &Path) -> Aliases {
        let mut aliases = Aliases { folders: Vec::new(), targets: Vec::new(), redirection: None, translation: None };
        aliases.add(dir, WORKING_DIRECTORY.as_ref());
        aliases
    }

    fn add(&mut self, folder: &Path, shown: &Path) {
        let names: Vec<_> = shown.iter().skip(1).collect();
        let mut parent = Path::new("/");
        for (name, distance) in names.iter().zip((0..names.len()).rev()) {
            let target = folder.ancestors().nth(distance).unwrap_or(Path::new("/"));
            let alias = parent.join(name);
            if self.target(&alias).is_none() {
                self.targets.push((alias, target.to_owned()));
            }
            parent = target;
        }
        self.folders.push((folder.to_owned(), shown.to_owned()));
    }

    /// The folder to which a path leads if its last name is an alias.
    pub fn target(&self, path: &Path) -> Option<&PathBuf> {
        self.targets.iter().find(|(alias, _)| alias.as_os_str() == path.as_os_str()).map(|(_, target)| target)
    }

    /// The path at which programs see one of the host, if it is in a folder with an alias. The innermost folder's latest alias decides.
    pub fn shown(&self, path: &Path) -> Option<PathBuf> {
        let holding = self.folders.iter().filter(|(folder, _)| path.starts_with(folder));
        let (folder, shown) = holding.max_by_key(|(folder, _)| folder.as_os_str().len())?;
        rebase(path, folder, shown)
    }

    /// The target that programs see for the link at a canonical path. A relative one becomes absolute unless it leads from the link's shown
    /// path to the target's.
    pub fn shown_target(&self, link: &Path, target: &Path) -> PathBuf {
        if target.is_absolute() {
            return self.shown(target).unwrap_or_else(|| target.to_owned());
        }
        let Some(real) = follow_lexically(link, target) else { return target.to_owned() };
        let shown_link = self.shown(link);
        let computed = follow_lexically(shown_link.as_deref().unwrap_or(link), target);
        match self.shown(&real) {
            Some(shown) if Some(&shown) == computed.as_ref() => target.to_owned(),
            Some(shown) => shown,
            None if shown_link.is_none() => target.to_owned(),
            // The root folder is the only parent of an alias that does not lead to the real one.
            None => computed.filter(|path| path.iter().take(2).eq(shown_link.iter().flatten().take(2))).unwrap_or(real),
        }
    }
}

/// The path that a program computes from a link's path and its relative target. `None` if the target climbs above the root folder.
fn follow_lexically(link: &Path, target: &Path) -> Option<PathBuf> {
    let names = || target.components().filter(|name| *name != Component::CurDir);
    let steps_up = names().take_while(|name| *name == Component::ParentDir).count();
    Some(link.ancestors().nth(steps_up + 1)?.components().chain(names().skip(steps_up)).collect())
}

/// Replaces an alias of the working directory at the start of a path by `dir`.
pub fn in_dir(path: &Path, dir: &Path) -> Option<PathBuf> {
    rebase(path, WORKING_DIRECTORY, dir).or_else(|| rebase(path, NESTED_WORKING_DIRECTORY, dir))
}

/// Whether a path starts with the alias of one of the working directory's parents.
pub fn starts_at_parent(path: &Path) -> bool {
    path.iter().take(2).eq(Path::new(NESTED_WORKING_DIRECTORY).iter().take(2))
}

impl Overlay {
    /// Shows the folder with a canonical path at `shown`, in each path that a program gets from a system call. The parents of `shown` lead to the
    /// folder's, so that a program can compute the paths beside it. Its real path and its earlier aliases still lead to it. A name in `shown` must not stand
    /// for two folders.
    pub fn show_at(&self, folder: &Path, shown: &Path) {
        self.current_tree().aliases.add(folder, shown);
    }

    /// Lets a program that opens an original only for reading get the content that `translate` returns for its path. Overlays that share a
    /// cache and have the same aliases must translate alike.
    pub fn translate_files(&self, translate: impl Fn(&Path) -> Option<Vec<u8>> + 'static) {
        self.current_tree().aliases.translation = Some(Rc::new(translate));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_relative_target_stays_only_if_it_leads_to_the_shown_path() {
        let mut aliases = Aliases::new("/home/me/app".as_ref());
        aliases.add("/home/me/app".as_ref(), "/p/_1/work".as_ref());
        for (link, target, expected) in [
            ("/home/me/app/a/link", "../b", "../b"),
            ("/home/me/app/link", "/home/me/app/b", "/p/_1/work/b"),
            ("/home/me/app/link", "/usr/bin/sh", "/usr/bin/sh"),
            ("/home/me/app/link", "../app/b", "/p/_1/work/b"),
            ("/home/me/app/link", "../shared", "/p/_1/shared"),
            ("/home/me/app/link", "../../../opt", "/opt"),
            ("/home/me/link", "app/b", "/p/_1/work/b"),
            ("/usr/bin/link", "../lib/b", "../lib/b"),
        ] {
            assert_eq!(
                aliases.shown_target(link.as_ref(), target.as_ref()).as_os_str(),
                expected,
                "{link} -> {target}"
            );
        }
    }
}
