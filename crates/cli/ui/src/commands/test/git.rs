//! Reads commits with git, without changing the working tree, the index or the list of worktrees.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use crate::output;

/// The mode of a submodule in a tree.
const SUBMODULE: &[u8] = b"160000 ";

/// The differences between a checked-out commit and the working tree. Paths are those of the working tree, and absolute.
#[derive(Default)]
pub struct Checkout {
    /// The files and folders that git ignores. The checkout has links to them.
    pub ignored: Vec<PathBuf>,
    /// The files that are new, changed or gone in the working tree.
    pub changed: Vec<PathBuf>,
}

/// The root of the working tree that has the current folder.
pub fn root() -> Option<PathBuf> {
    let root = git(Path::new("."), &["rev-parse", "--show-toplevel"], None).ok()?;
    Some(path_of(root.trim_ascii_end()).to_owned())
}

/// The files and the nested repositories below a folder that git does not ignore. `None` outside a repository.
pub fn files(folder: &Path) -> Option<Vec<PathBuf>> {
    list(folder, &["ls-files", "-z", "--cached", "--others", "--exclude-standard"]).ok()
}

/// Whether a repository tracks a file below the folder.
pub fn tracks(repository: &Path, folder: &Path) -> bool {
    let pattern = format!(":(literal){}/", folder.display());
    list(repository, &["ls-files", "-z", "--", &pattern]).is_ok_and(|files| !files.is_empty())
}

/// The short name of the commit that a name stands for.
pub fn find_commit(repository: &Path, name: &str) -> Result<String, String> {
    let name = format!("{name}^{{commit}}");
    let commit = git(repository, &["rev-parse", "--verify", "--short", "--end-of-options", &name], None)?;
    Ok(String::from_utf8_lossy(commit.trim_ascii_end()).into_owned())
}

/// The latest commit that both `commit` and HEAD descend from. `None` if a shallow clone lacks it, or there is none.
pub fn merge_base(repository: &Path, commit: &str) -> Option<String> {
    let base = git(repository, &["merge-base", commit, "HEAD"], None).ok()?;
    find_commit(repository, str::from_utf8(base.trim_ascii_end()).ok()?).ok()
}

impl Checkout {
    /// Writes the files of a commit and its submodules to `target`, and links the ignored ones, such as installed libraries.
    /// `index` is a file that git may write.
    pub fn add(&mut self, repository: &Path, commit: &str, target: &Path, index: &Path) -> Result<(), String> {
        let read_tree = [
            "-c",
            "core.sparseCheckout=false",
            "-c",
            "core.splitIndex=false",
            "read-tree",
            "--no-recurse-submodules",
            commit,
        ];
        git(repository, &read_tree, Some(index))?;
        git(repository, &["checkout-index", "--all", &format!("--prefix={}/", target.display())], Some(index))?;

        for entry in
            list(repository, &["ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--directory"])?
        {
            // Python would take the bytecode of the working tree's sources.
            if !entry.ends_with("__pycache__") {
                link(&repository.join(&entry), target, &entry).map_err(|error| error.to_string())?;
                self.ignored.push(repository.join(entry));
            }
        }
        let changed = list(repository, &["diff-index", "-z", "--name-only", "--ignore-submodules", commit, "--"])?;
        let new = list(repository, &["ls-files", "-z", "--others", "--exclude-standard"])?;
        // `diff-index` also lists a file whose time alone has changed.
        let differs = |name: &PathBuf| {
            let [own, of_commit] = [repository, target].map(|root| runner::programs::files::hash(&root.join(name)));
            own != of_commit
        };
        self.changed.extend(changed.into_iter().chain(new).filter(differs).map(|name| repository.join(name)));

        for (name, commit) in submodules(repository, commit)? {
            let submodule = repository.join(&name);
            // A submodule that the working tree has not initialised is empty on both sides.
            if !submodule.join(".git").exists() {
                continue;
            }
            if find_commit(&submodule, &commit).is_err() {
                let name = runner::shell_quote(&runner::programs::files::shorten(&submodule));
                return Err(format!(
                    "the submodule {name} lacks its commit {commit}\nhelp: git -C {name} fetch origin {commit}"
                ));
            }
            self.add(&submodule, &commit, &target.join(&name), index)?;
        }
        Ok(())
    }
}

/// Links `root/name` to `original`, unless the commit lacks the folder, has the file itself, or has a link that leads out of it.
fn link(original: &Path, root: &Path, name: &Path) -> std::io::Result<()> {
    let link = root.join(name);
    let is_inside = output::folder_of(&link).canonicalize().is_ok_and(|folder| folder.starts_with(root));
    if is_inside && link.symlink_metadata().is_err() { std::os::unix::fs::symlink(original, &link) } else { Ok(()) }
}

/// The path and the commit of each submodule in a commit.
fn submodules(repository: &Path, commit: &str) -> Result<Vec<(PathBuf, String)>, String> {
    let tree = git(repository, &["ls-tree", "-r", "-z", commit], None)?;
    let mut submodules = Vec::new();
    // An entry is `MODE TYPE OBJECT\tPATH`.
    for entry in tree.split(|byte| *byte == 0).filter(|entry| entry.starts_with(SUBMODULE)) {
        let Some(tab) = entry.iter().position(|byte| *byte == b'\t') else { continue };
        let object = entry[..tab].rsplit(|byte| *byte == b' ').next().unwrap_or_default();
        submodules.push((path_of(&entry[tab + 1..]).to_owned(), String::from_utf8_lossy(object).into_owned()));
    }
    Ok(submodules)
}

/// Returns the paths that a command with `-z` prints, without a final slash.
fn list(repository: &Path, arguments: &[&str]) -> Result<Vec<PathBuf>, String> {
    let output = git(repository, arguments, None)?;
    let names = output.split(|byte| *byte == 0).filter(|name| !name.is_empty());
    Ok(names.map(|name| path_of(name).components().collect()).collect())
}

/// Returns git's output, or its error.
fn git(folder: &Path, arguments: &[&str], index: Option<&Path>) -> Result<Vec<u8>, String> {
    let mut command = Command::new("git");
    command.args(arguments).current_dir(folder).envs(index.map(|index| ("GIT_INDEX_FILE", index))).stdin(Stdio::null());
    let output = command.output().map_err(|error| format!("cannot start git: {error}"))?;
    if output.status.success() { Ok(output.stdout) } else { Err(String::from_utf8_lossy(&output.stderr).trim().into()) }
}

fn path_of(bytes: &[u8]) -> &Path {
    Path::new(OsStr::from_bytes(bytes))
}
