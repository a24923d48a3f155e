//! Leads the paths into one checkout of a project to another checkout.
//!
//! An editable install or an npm workspace names the project's sources by a path into the working tree. A run of another commit that
//! shares the installed packages must find its own sources there.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use serde::Serialize;

use super::{Overlay, rebase};

#[derive(Serialize)]
pub struct Redirection {
    from: PathBuf,
    to: PathBuf,
    /// The files and folders below `from` that both checkouts share.
    kept: Vec<PathBuf>,
}

impl Redirection {
    /// The path that replaces the canonical path `current`. `names` is the rest of the path that is being resolved, from its last name.
    pub fn target(&self, current: &Path, names: &[OsString]) -> Option<PathBuf> {
        let target = rebase(current, &self.from, &self.to)?;
        // A folder on the way to a shared one stays. After `..` the next name is examined again.
        let mut destination = current.to_owned();
        destination.extend(names.iter().rev().take_while(|name| *name != ".."));
        if self.kept.iter().any(|kept| destination.starts_with(kept)) { None } else { Some(target) }
    }
}

impl Overlay {
    /// Resolves each path below `from` as the same one below `to`, unless it is below one of `kept`. All paths are canonical.
    pub fn redirect(&self, from: &Path, to: &Path, kept: &[PathBuf]) {
        // The other checkout may itself be below `from`.
        let kept = kept.iter().cloned().chain([to.to_owned()]).collect();
        self.current_tree().aliases.redirection = Some(Redirection { from: from.to_owned(), to: to.to_owned(), kept });
    }
}

#[cfg(test)]
mod tests {
    use super::super::reversed_names;
    use super::*;

    #[test]
    fn only_a_path_that_does_not_lead_into_a_shared_folder_is_redirected() {
        let redirection = Redirection { from: "/own".into(), to: "/base".into(), kept: vec!["/own/app/.venv".into()] };
        let target = |current: &str, rest: &str| {
            redirection.target(Path::new(current), &Vec::from_iter(reversed_names(Path::new(rest))))
        };
        assert_eq!(target("/own", "app/main.py"), Some("/base".into()));
        assert_eq!(target("/own/app/src", ""), Some("/base/app/src".into()));
        assert_eq!(
            [target("/own", "app/.venv/lib"), target("/own/app", ".venv/../src"), target("/owner", "a")],
            [None, None, None]
        );
    }
}
