//! Decides whether a container's command can run on this machine, and adapts its paths.

use std::path::Path;

use super::dockerfile::Stage;
use super::file_system::FileSystem;
use crate::application::EntryKind;
use crate::formats::compose::service::Service;
use crate::formats::compose::variables::UNKNOWN;
use crate::paths::join;
use crate::shell::written_commands;

/// The extensions of the files that a runtime needs at its start.
const CODE: [&str; 11] = ["py", "js", "mjs", "cjs", "ts", "jar", "war", "dll", "rb", "php", "sh"];
/// The words of a shell that may precede a command.
const KEYWORDS: &str = "exec time";
const BUILT_INS: &str = ": . [ [[ cd echo exit export set source test trap true false ulimit umask unset wait";
/// The programs that compile or download, which they cannot do in a run.
const BUILD_TOOLS: &str = "mvn mvnw gradle gradlew sbt go cargo pip pip3 apt-get apk air CompileDaemon";
/// The programs that only start a command: two at once, and the others that after `--` when a server is up.
const WRAPPERS: [&str; 4] = ["tini", "dumb-init", "wait-for", "wait_for"];

fn is_listed(list: &str, word: &str) -> bool {
    list.split_whitespace().any(|listed| listed == word)
}

fn file_name(word: &str) -> &str {
    word.rsplit('/').next().unwrap_or(word)
}

/// The entrypoint with the command. An `entrypoint` of compose also discards the image's command.
pub(super) fn of_container(service: &Service, image: &Stage) -> Vec<String> {
    let own = service.command.as_ref().map(|line| line.words.clone());
    let words = match &service.entrypoint {
        Some(line) => [line.words.clone(), own.unwrap_or_default()].concat(),
        None if service.attributes("entrypoint").next().is_some() => own.unwrap_or_default(),
        None if image.is_shell_entrypoint => image.entrypoint.clone(),
        None => [image.entrypoint.clone(), own.unwrap_or_else(|| image.command.clone())].concat(),
    };
    match script_of(&words).map(|script| scenario::split_command(script.strip_prefix("exec ").unwrap_or(script))) {
        Some(Ok(plain)) if script_of(&plain).is_none() => plain,
        _ => words,
    }
}

/// The script of `sh -c SCRIPT`.
fn script_of(words: &[String]) -> Option<&str> {
    let [shell, option, script] = words else { return None };
    (matches!(file_name(shell), "sh" | "bash" | "ash") && option == "-c").then_some(script)
}

/// Returns the command for [`FileSystem::dir`], or the reason why it cannot run there.
pub(super) fn on_this_machine(words: &[String], files: &FileSystem<'_>) -> Result<Vec<String>, String> {
    let is_wrapped = words.first().is_some_and(|first| WRAPPERS.iter().any(|it| file_name(first).starts_with(it)));
    let is_init = words.first().is_some_and(|first| WRAPPERS[..2].contains(&file_name(first)));
    let options = words.iter().skip(1).take_while(|word| word.starts_with('-')).count();
    let last_own =
        words.iter().position(|word| word == "--").filter(|_| is_wrapped && !is_init).or(is_init.then_some(options));
    let start = last_own.map_or(0, |index| index + 1);
    let words = &words[start..];
    if !files.is_built && files.mapped_workdir().is_none() {
        return Err(format!("its files are in the image {}", files.base_image.replace(UNKNOWN, "?")));
    } else if let Some(problem) = &files.problem {
        return Err(problem.clone());
    } else if words.iter().any(|word| word.contains(UNKNOWN)) {
        return Err("a variable in its command has no value".to_owned());
    }
    let Some(script) = script_of(words) else { return adapt(words, files) };
    check_script(script, files)?;
    Ok(vec![if words[0].ends_with("bash") { "bash" } else { "sh" }.to_owned(), "-c".to_owned(), script.to_owned()])
}

/// The text of a script stays as it is, so each of its commands must need no change.
fn check_script(script: &str, files: &FileSystem<'_>) -> Result<(), String> {
    for words in written_commands(script).ok_or("the shell syntax of its script is not understood")? {
        let words: Vec<String> =
            words.into_iter().skip_while(|word| is_listed(KEYWORDS, word) || word.contains('=')).collect();
        let Some(first) = words.first() else { continue };
        if let Some(path) = words.iter().find(|word| files.is_of_project(word)) {
            return Err(format!("its script needs the container's path {path}"));
        }
        let is_program = !is_listed(BUILT_INS, first) && !first.contains(UNKNOWN);
        if is_program && let Some((word, _)) = words.iter().zip(adapt(&words, files)?).find(|(old, new)| *old != new) {
            return Err(format!("its script needs `{word}`, which has another name on this machine"));
        }
    }
    Ok(())
}

fn adapt(words: &[String], files: &FileSystem<'_>) -> Result<Vec<String>, String> {
    let (first, arguments) = words.split_first().ok_or("neither the compose file nor a Dockerfile gives a command")?;
    let (name, has) = (file_name(first), |word: &str| arguments.iter().any(|it| it == word));
    let is_package_manager = matches!(name, "npm" | "yarn" | "pnpm" | "poetry" | "bundle");
    if is_listed(BUILD_TOOLS, name)
        || is_package_manager && (has("install") || has("ci"))
        || name == "dotnet" && has("run")
    {
        return Err(format!("`{name}` builds or downloads, which belongs before the run"));
    }
    let mut adapted = vec![program(first, files)?];
    for (index, word) in arguments.iter().enumerate() {
        adapted.push(match name == "node" && index == 0 && !word.starts_with('-') {
            true => path(word, true, files).or_else(|reason| files.locate(&format!("{word}.js")).ok_or(reason))?,
            false => argument(word, files)?,
        });
    }
    Ok(adapted)
}

fn program(word: &str, files: &FileSystem<'_>) -> Result<String, String> {
    let name = file_name(word);
    if let Some(found) = files.locate(word).filter(|_| word.contains('/')) {
        let path = join(&files.dir(), &found);
        if files.machine.entry(&path) != Some(EntryKind::Executable) {
            return Err(format!("{} is not executable", path.display()));
        }
        let script = files.machine.read(&path).ok().flatten().filter(|text| text.starts_with("#!")).unwrap_or_default();
        let mut words = script.split(|c: char| c.is_whitespace() || "\"'=".contains(c));
        if let Some(inner) = words.find(|word| files.is_of_project(word)) {
            return Err(format!("{} needs the container's path {inner}", path.display()));
        }
        return Ok(if found.contains('/') { found } else { format!("./{found}") });
    }
    let is_installed = ["/bin/", "/usr/bin/", "/usr/local/bin/"].iter().any(|folder| word.starts_with(folder));
    match name {
        _ if word.contains('/') && !is_installed => Err(format!("`{word}` exists only in the image")),
        _ if files.machine.has_program(name) => Ok(name.to_owned()),
        "python" if files.machine.has_program("python3") => Ok("python3".to_owned()),
        _ => Err(format!("`{name}` is not in PATH; install it, or activate its environment")),
    }
}

fn argument(word: &str, files: &FileSystem<'_>) -> Result<String, String> {
    let (option, value) = word.split_at(word.find('=').filter(|_| word.starts_with('-')).map_or(0, |index| index + 1));
    let is_code = Path::new(value).extension().is_some_and(|it| CODE.iter().any(|code| it == *code));
    let is_needed = is_code && !value.contains([' ', ':', '*', UNKNOWN]) || files.is_of_project(value);
    match is_needed || value.contains('/') && !value.starts_with('/') {
        true => Ok(format!("{option}{}", path(value, is_needed, files)?)),
        false => Ok(word.to_owned()),
    }
}

/// Adapts a word that may be a path of the container.
fn path(word: &str, is_needed: bool, files: &FileSystem<'_>) -> Result<String, String> {
    let is_same = |found: &String| Path::new(found) == join(Path::new(""), word);
    match files.locate(word) {
        Some(found) if !is_same(&found) => Ok(found),
        None if is_needed => Err(format!("`{word}` exists only in the image, or is not built yet")),
        _ => Ok(word.to_owned()),
    }
}
