//! Lets the JVMs of a whole table start from an archive of their classes (AppCDS), which saves about a seventh of each start.
//!
//! The archive is written by one short simulated run, so the user's program never runs outside the simulation. That run costs as much
//! as ten starts save, which only a whole table has.

use std::path::Path;
use std::time::Duration;

use original::CachedFolder;
use outcome::Conclusion;
use plan::{Plan, Program};
use runner::programs::files;
use runner::{Job, Worker};

use crate::plans;

const ARCHIVE: &str = "classes.jsa";
/// A smaller jar has too few classes for its start to matter.
const MIN_JAR_BYTES: u64 = 20 << 20;
/// The parts of the options with which a user has decided about an archive.
const OWN_OPTIONS: [&str; 3] = ["-Xshare", "SharedArchiveFile", "ArchiveClassesAtExit"];
/// The time in which the training run gets inputs.
const TRAINING: plan::Duration = plan::Duration::from_secs(6);
/// The JVM writes the archive without a system call for many seconds.
const SPIN_LIMIT: Duration = Duration::from_secs(120);

/// Adds an archive to the command of each program that can use one. The result keeps the archives.
pub fn add(plan: &mut Plan, timeout: Duration) -> Vec<CachedFolder> {
    let mut archives = Vec::new();
    for index in 0..plan.programs.len() {
        let Some(key) = cache_key(&plan.programs[index]) else { continue };
        match CachedFolder::get_or_build(&key, |folder| train(plan, index, folder, timeout)) {
            Ok(folder) => {
                let option = format!("-XX:SharedArchiveFile={}", folder.path().join(ARCHIVE).display());
                plan.programs[index].command.insert(1, option);
                archives.push(folder);
            }
            Err(reason) => errln!("note: {} starts without a class archive: {reason}", plan.programs[index].service),
        }
    }
    archives
}

/// The path of the jar that a command runs, unless the command or a variable has an option about archives.
fn jar_of(program: &Program) -> Option<&String> {
    let is_java = Path::new(program.command.first()?).file_name()? == "java";
    let mut texts = program.command.iter().chain(program.env.values());
    let has_own_option = texts.any(|text| OWN_OPTIONS.iter().any(|option| text.contains(option)));
    if !is_java || has_own_option || program.container.is_some() {
        return None;
    }
    program.command.iter().skip_while(|word| *word != "-jar").nth(1)
}

/// A text that changes with the jar, the command and the installed Java. `None` for a program that gets no archive.
fn cache_key(program: &Program) -> Option<String> {
    let jar = Path::new(&program.dir).join(jar_of(program)?);
    let status = jar.metadata().ok().filter(|status| status.len() >= MIN_JAR_BYTES)?;
    let path = std::env::var_os("PATH").unwrap_or_default();
    let java = std::env::split_paths(&path).find_map(|folder| folder.join(&program.command[0]).canonicalize().ok());
    let java_time = java.as_ref().and_then(|java| java.metadata().ok()?.modified().ok());
    // A JVM ignores the archive of a jar with another time.
    let (hash, time) = (files::hash(&jar)?, status.modified().ok());
    Some(format!("class archive {hash} {time:?} {java:?} {java_time:?} {:?}", program.command))
}

/// Runs the scenario briefly, and lets one program write its archive into `folder` when it exits.
fn train(plan: &Plan, index: usize, folder: &Path, timeout: Duration) -> Result<(), String> {
    let (mut plan, archive) = (plans::without_faults(plan), folder.join(ARCHIVE));
    (plan.phases.chaos, plan.expect.reference) = (TRAINING, None);
    let program = &mut plan.programs[index];
    program.command.insert(1, format!("-XX:ArchiveClassesAtExit={}", archive.display()));
    program.shared_folders.push(folder.display().to_string());
    errln!("{}: making a class archive for {}", plan.name, plan.programs[index].service);
    let report =
        Worker::with_spin_limit(SPIN_LIMIT).run(&Job::new(&plan, timeout)).map_err(|error| error.to_string())?;
    match report.record.conclusion() {
        Conclusion::Fail | Conclusion::Error => Err("the run that makes it did not pass".to_owned()),
        _ if archive.is_file() => Ok(()),
        _ => Err("its JVM has written none".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use scenario::Scenario;

    use super::*;

    #[test]
    fn only_a_jar_that_java_runs_without_an_archive_of_its_own_gets_one() {
        let jar = |keys: &str| {
            let text = format!("schema = 1\nname = 'a'\nintent = 'b'\nservice = [{{ name = 'app', {keys} }}]");
            jar_of(&Scenario::parse("a.toml", &text).unwrap().resolve(1, None).unwrap().programs[0]).cloned()
        };
        assert_eq!(jar("command = ['/opt/bin/java', '-Xmx1g', '-jar', 'a.jar', 'x']").as_deref(), Some("a.jar"));
        for keys in [
            "command = ['java', '-Xshare:off', '-jar', 'a.jar']",
            "command = ['java', '-jar', 'a.jar'], env.JAVA_TOOL_OPTIONS = '-XX:SharedArchiveFile=a.jsa'",
            "command = ['java', 'Main']",
            "command = ['run', '-jar', 'a.jar']",
        ] {
            assert_eq!(jar(keys), None, "{keys}");
        }
    }
}
