"""Records the working tree as a commit, and checks that out elsewhere, so that a run does not see later edits."""

import os
import shutil
import subprocess
import tempfile
from dataclasses import dataclass
from pathlib import Path

from . import DriverError

# With a fixed author and time, equal content gives one commit, and the program is not linked again.
IDENTITY = {
    f"GIT_{role}_{field}": value
    for role in ("AUTHOR", "COMMITTER")
    for field, value in (("NAME", "suites"), ("EMAIL", "suites@localhost"), ("DATE", "@86400 +0000"))
}


def git(folder: Path, *arguments: str, **variables: str) -> str:
    done = subprocess.run(["git", *arguments], cwd=folder, env=os.environ | variables, capture_output=True, text=True)
    if done.returncode != 0:
        raise DriverError(f"`git {' '.join(arguments)}` failed in {folder}: {done.stderr.strip()}")
    return done.stdout.removesuffix("\n")


@dataclass(frozen=True)
class Snapshot:
    """The files of a checkout that Git does not ignore, whether or not they are committed."""

    root: Path
    commit: str
    # The abbreviated HEAD, and `-dirty` if the files differ from it.
    label: str
    # The mode and the hash of each file, by its path.
    files: dict[str, str]

    @staticmethod
    def take(root: Path) -> "Snapshot":
        with tempfile.TemporaryDirectory() as folder:
            index = shutil.copy2(root / git(root, "rev-parse", "--git-path", "index"), folder)
            git(root, "add", "--all", GIT_INDEX_FILE=index)
            tree = git(root, "write-tree", GIT_INDEX_FILE=index)
        commit, label = git(root, "rev-parse", "HEAD"), git(root, "rev-parse", "--short", "HEAD")
        if tree != git(root, "rev-parse", f"{commit}^{{tree}}"):
            commit = git(root, "commit-tree", "--no-gpg-sign", "-p", commit, "-m", "Uncommitted changes", tree, **IDENTITY)
            label += "-dirty"
        entries = (entry.split("\t", 1) for entry in git(root, "ls-tree", "-r", "-z", tree).split("\0") if entry)
        return Snapshot(root, commit, label, {path: content for content, path in entries})

    def read(self, path: str) -> str:
        return git(self.root, "show", f"{self.commit}:{path}")

    def changed_since(self, revision: str) -> list[str]:
        """Returns the paths that differ from the last commit that the snapshot shares with `revision`."""
        base = git(self.root, "merge-base", revision, self.commit)
        return [path for path in git(self.root, "diff", "--name-only", "--no-renames", "-z", base, self.commit).split("\0") if path]

    def check_out(self, copy: Path) -> None:
        """Updates the driver's copy. Unchanged files keep their times and ignored ones stay, so builds and installations are reused."""
        git(copy.parent, "init", "--quiet", copy.name)
        git(copy, "fetch", "--quiet", "--update-shallow", str(self.root), self.commit)
        git(copy, "checkout", "--quiet", "--force", "--detach", self.commit)
        git(copy, "clean", "--quiet", "--force", "-d")


def default_base(root: Path) -> str:
    """Returns the revision at which the current change begins: the upstream branch, or else the last commit."""
    for revision in ("@{upstream}", "origin/main"):
        try:
            return git(root, "rev-parse", "--abbrev-ref", revision)
        except DriverError:
            pass
    return "HEAD"
