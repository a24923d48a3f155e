//! Sorts the files of a project by the way in which a change to them can reach a program that never reads them.

use std::path::{Component, Path};

use serde_json::Value;

use crate::output;

/// The extensions of the files that no build takes in.
const DOCUMENTS: [&str; 10] = ["md", "rst", "adoc", "txt", "pdf", "jpg", "png", "svg", "snap", "findings"];
/// The names of the same kind.
const DOCUMENT_NAMES: [&str; 6] = ["README", "LICENSE", "COPYING", "NOTICE", "CHANGELOG", "CODEOWNERS"];
/// The folders of the same kind. A hidden folder or file counts too.
const OTHER_FOLDERS: [&str; 5] = ["doc", "docs", "scenarios", "snapshots", "runs"];
/// The extensions of the languages whose files have no effect until they are compiled.
const COMPILED: [&str; 17] = [
    "c", "h", "cc", "cpp", "cxx", "hpp", "go", "rs", "zig", "swift", "hs", "java", "kt", "scala", "groovy", "cs", "fs",
];
/// The lock files of packages, each with the interpreter that loads those packages.
const LOCK_FILES: [(&str, &str); 9] = [
    ("poetry.lock", "python"),
    ("uv.lock", "python"),
    ("pdm.lock", "python"),
    ("Pipfile.lock", "python"),
    ("package-lock.json", "node"),
    ("yarn.lock", "node"),
    ("pnpm-lock.yaml", "node"),
    ("Gemfile.lock", "ruby"),
    ("composer.lock", "php"),
];
/// The lists of packages in `pyproject.toml` and `package.json`, whose other keys configure tools.
const DEPENDENCIES: [&str; 4] =
    ["/project/dependencies", "/project/optional-dependencies", "/tool/poetry/dependencies", "/dependencies"];

/// The part that a changed file can have in a program.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Role {
    /// A document, a scenario, a snapshot or a hidden file.
    None,
    /// A source in a compiled language.
    Compiled,
    /// A list of the packages that this interpreter loads.
    Packages(&'static str),
    /// Any other file. A build may have taken it in.
    Other,
}

/// `name` is relative to both `roots`.
pub fn role_of(name: &Path, roots: [&Path; 2]) -> Role {
    let parts: Vec<String> = name.components().map(|part: Component| part.as_os_str().display().to_string()).collect();
    let Some((file, folders)) = parts.split_last() else { return Role::None };
    // A package of the sources may have the name of such a folder.
    let mut outside_sources = folders.iter().take_while(|folder| *folder != "src");
    if parts.iter().any(|part| part.starts_with('.')) || outside_sources.any(|it| OTHER_FOLDERS.contains(&it.as_str()))
    {
        return Role::None;
    }
    let extension = name.extension().unwrap_or_default().to_str().unwrap_or_default();
    let is_requirements = ["txt", "in"].contains(&extension) && parts.iter().any(|it| it.contains("requirements"));
    let has_other_dependencies = || dependencies(&roots[0].join(name)) != dependencies(&roots[1].join(name));
    if let Some((_, interpreter)) = LOCK_FILES.iter().find(|(lock_file, _)| lock_file == file) {
        Role::Packages(interpreter)
    } else if is_requirements || file == "pyproject.toml" && has_other_dependencies() {
        Role::Packages("python")
    } else if file == "package.json" && has_other_dependencies() {
        Role::Packages("node")
    } else if COMPILED.contains(&extension) {
        Role::Compiled
    } else if file == "CMakeLists.txt" {
        Role::Other
    } else if DOCUMENTS.contains(&extension)
        || extension.is_empty() && DOCUMENT_NAMES.iter().any(|it| file.starts_with(it))
    {
        Role::None
    } else {
        Role::Other
    }
}

/// The lists of packages in a manifest. A missing or invalid file has none.
fn dependencies(manifest: &Path) -> [Option<Value>; 4] {
    let text = output::text_of(manifest);
    let document: Value = serde_json::from_str(&text).or_else(|_| toml::from_str(&text)).unwrap_or_default();
    DEPENDENCIES.map(|pointer| document.pointer(pointer).cloned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn documents_have_no_role_and_an_unknown_file_may_be_part_of_a_build() {
        let role = |name: &str| role_of(Path::new(name), [Path::new("absent"); 2]);
        for name in
            ["README.md", "LICENSE-MIT", "docs/conf.py", "docs/requirements.txt", "requirements.md", ".github/a.yml"]
        {
            assert_eq!(role(name), Role::None, "{name}");
        }
        for name in ["requirements.txt", "api/requirements/base.txt", "uv.lock"] {
            assert_eq!(role(name), Role::Packages("python"), "{name}");
        }
        assert_eq!(["relay.c", "src/main/java/docs/Index.java"].map(role), [Role::Compiled; 2]);
        assert_eq!(["go.mod", "CMakeLists.txt", "schema.sql"].map(role), [Role::Other; 3]);
    }

    #[test]
    fn a_manifest_is_a_list_of_packages_only_if_its_dependencies_have_changed() {
        let roots = [(); 2].map(|()| tempfile::tempdir().unwrap());
        let role = |texts: [&str; 2]| {
            for (root, text) in roots.iter().zip(texts) {
                std::fs::write(root.path().join("pyproject.toml"), text).unwrap();
            }
            role_of(Path::new("pyproject.toml"), roots.each_ref().map(|root| root.path()))
        };
        let base = "project.dependencies = ['pika==1.2']";
        assert_eq!(role([base, "project.dependencies = ['pika==1.3']"]), Role::Packages("python"));
        assert_eq!(role([base, &format!("{base}\ntool.ruff.line-length = 100")]), Role::Other);
    }
}
