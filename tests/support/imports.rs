//! Finds which files of a crate import from which others. It reads the source as text, and skips tests.
//!
//! A name that a module re-exports counts for the file that defines it. A method call names no file, and does not count.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

/// A module as the segments of its path below `crate`.
pub type Module = Vec<String>;

/// The modules from which each module of a crate imports.
pub struct Imports(pub BTreeMap<Module, BTreeSet<Module>>);

/// The paths in one file.
#[derive(Default)]
struct Paths {
    /// The path behind each name that a `use` declares, public or not.
    declared: BTreeMap<String, Vec<String>>,
    /// The private imports, and the paths inside the code.
    used: Vec<Vec<String>>,
}

impl Imports {
    /// Reads the crate with this folder `src`.
    pub fn of_folder(source: &Path) -> Imports {
        let mut files = BTreeMap::new();
        read_folder(source, &[], &mut files);
        Imports::of_files(&files)
    }

    fn of_files(files: &BTreeMap<Module, String>) -> Imports {
        let all: BTreeMap<&Module, Paths> = files.iter().map(|(module, code)| (module, find_paths(code))).collect();
        let mut imports = BTreeMap::new();
        for (module, paths) in &all {
            let targets = paths.used.iter().filter_map(|path| resolve(&all, module, path));
            imports.insert((*module).clone(), targets.filter(|target| target != *module).collect());
        }
        Imports(imports)
    }

    /// The largest set of files in which each imports from all others, directly or not.
    pub fn largest_cycle(&self) -> Vec<String> {
        let reachable: BTreeMap<&Module, BTreeSet<&Module>> =
            self.0.keys().map(|module| (module, self.reachable_from(module))).collect();
        let cycles = reachable.iter().map(|(start, reached)| {
            let members = reached.iter().filter(|other| reachable[**other].contains(start));
            members.map(|member| member.join("/")).collect::<Vec<String>>()
        });
        cycles.max_by_key(Vec::len).unwrap_or_default()
    }

    fn reachable_from(&self, start: &Module) -> BTreeSet<&Module> {
        let mut reached = BTreeSet::new();
        let mut pending: Vec<&Module> = self.0[start].iter().collect();
        while let Some(module) = pending.pop() {
            if reached.insert(module) {
                pending.extend(&self.0[module]);
            }
        }
        reached
    }
}

fn read_folder(folder: &Path, parent: &[String], files: &mut BTreeMap<Module, String>) {
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_stem().unwrap().display().to_string();
        if name == "tests" {
            continue;
        }
        let mut module = parent.to_vec();
        if name != "mod" && name != "lib" {
            module.push(name);
        }
        if path.is_dir() {
            read_folder(&path, &module, files);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            files.insert(module, fs::read_to_string(&path).unwrap());
        }
    }
}

fn find_paths(code: &str) -> Paths {
    let mut paths = Paths::default();
    let lines = code.lines().take_while(|line| *line != "mod tests {");
    let mut lines = lines.map(|line| line.split("//").next().unwrap_or(line).trim());
    while let Some(line) = lines.next() {
        let is_public = line.starts_with("pub");
        let declaration = if is_public { line.split_once(' ').map_or("", |(_, rest)| rest) } else { line };
        let Some(start) = declaration.strip_prefix("use ") else {
            let words = line.split(|character: char| !(character.is_alphanumeric() || matches!(character, '_' | ':')));
            paths.used.extend(words.filter(|word| word.contains("::")).map(segments));
            continue;
        };
        let mut tree = start.to_owned();
        while !tree.ends_with(';')
            && let Some(next) = lines.next()
        {
            tree.push_str(next);
        }
        for import in expand(tree.trim_end_matches(';')) {
            let (path, alias) = import.split_once(" as ").unwrap_or((&import, ""));
            let path = segments(path.trim_end_matches("::self"));
            let name = if alias.is_empty() { path[path.len() - 1].clone() } else { alias.to_owned() };
            if !is_public {
                paths.used.push(path.clone());
            }
            paths.declared.insert(name, path);
        }
    }
    paths
}

fn segments(path: &str) -> Vec<String> {
    path.split("::").map(str::to_owned).collect()
}

/// Turns `a::{b, c::{d, e}}` into its single paths.
fn expand(tree: &str) -> Vec<String> {
    let Some((prefix, rest)) = tree.trim().split_once('{') else { return vec![tree.trim().to_owned()] };
    let mut depth = 0;
    let items = rest.strip_suffix('}').unwrap_or(rest).split(|character| {
        match character {
            '{' => depth += 1,
            '}' => depth -= 1,
            _ => {}
        }
        character == ',' && depth == 0
    });
    let paths = items.filter(|item| !item.trim().is_empty()).flat_map(expand);
    paths.map(|path| format!("{prefix}{path}")).collect()
}

/// The module that defines what `path` names in `from`; `None` for another crate's item or a local one.
fn resolve(all: &BTreeMap<&Module, Paths>, from: &Module, path: &[String]) -> Option<Module> {
    let mut module = from.clone();
    for (index, segment) in path.iter().enumerate() {
        let child = [module.as_slice(), std::slice::from_ref(segment)].concat();
        match segment.as_str() {
            "crate" => module.clear(),
            "super" => drop(module.pop()),
            "self" => {}
            _ if all.contains_key(&child) => module = child,
            // A path that begins with its own name is that of another crate or of a macro.
            _ if let Some(target) = all[&module].declared.get(segment).filter(|target| target[0] != *segment) => {
                return resolve(all, &module, &[target.as_slice(), &path[index + 1..]].concat());
            }
            _ if index == 0 => return None,
            _ => break,
        }
    }
    Some(module)
}

#[test]
fn a_reexported_name_counts_for_its_file_and_comments_tests_and_other_crates_do_not() {
    let files = [
        ("", "pub use a::{A, inner::{Deep as Renamed}};\npub use other::Foreign;"),
        ("a", "use crate::b::B; // crate::c::C"),
        ("a::inner", "fn f() { super::super::c::g(); }"),
        ("b", "use crate::{\n    A, Foreign,\n    Renamed,\n};\nmod tests {\nuse crate::c::C;"),
        ("c", "use std::fmt;"),
    ];
    let module = |path: &str| if path.is_empty() { Module::new() } else { segments(path) };
    let imports = Imports::of_files(&files.map(|(path, code)| (module(path), code.to_owned())).into());
    assert_eq!(imports.0[&module("b")], [module("a"), module("a::inner")].into());
    assert_eq!(imports.0[&module("a::inner")], [module("c")].into());
    assert_eq!(imports.largest_cycle(), ["a", "b"]);
}
