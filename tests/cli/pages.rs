//! Checks the repository's Markdown pages: sample output must match the program's.
//!
//! All `console` blocks of a page run in order in one empty folder. A line that begins with `$ ` is a command, and the lines below it are its
//! standard output and error, where a line `...` matches any lines and `[..]` any text. A block whose first line is `# PATH.toml` or `# PATH.yaml` is
//! written to that file first. A command must succeed, unless it ends with a comment such as `# exit status 1`. A sweep's speed is not compared.
//!
//! The commands of `sh` blocks need other files or programs, so only their options are checked here.

use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use super::links::pages;
use crate::support::{Folder, root, run_traced};

const TIMEOUT: Duration = Duration::from_secs(300);

/// The language and the text of each fenced block.
fn blocks(page: &str) -> impl Iterator<Item = (&str, &str)> {
    page.split("```").skip(1).step_by(2).filter_map(|block| block.split_once('\n'))
}

/// Creates a folder for [`output`].
fn folder_with_program(name: &str) -> Folder {
    let folder = Folder::new(name);
    ["bin", "work"].iter().for_each(|name| fs::create_dir(folder.0.join(name)).unwrap());
    std::os::unix::fs::symlink(env!("CARGO_BIN_EXE_odradek-under-test"), folder.0.join("bin/odradek")).unwrap();
    folder
}

/// Runs a command of a page, and returns its output and its exit status.
fn output(folder: &Path, command: &str) -> (String, Option<i32>) {
    let log = folder.join("output");
    let file = fs::File::create(&log).unwrap();
    let path = format!("{}:{}", folder.join("bin").display(), std::env::var("PATH").unwrap());
    let mut shell = Command::new("sh");
    shell.args(["-c", command]).current_dir(folder.join("work")).env("PATH", path);
    shell.env("ODRADEK_PROGRESS_SECONDS", TIMEOUT.as_secs().to_string());
    shell.envs([("GIT_AUTHOR_NAME", "Me"), ("GIT_COMMITTER_NAME", "Me"), ("EMAIL", "me@example.org")]);
    shell.env_remove("CARGO").env_remove("GITHUB_STEP_SUMMARY").env_remove("CLICOLOR_FORCE");
    let mut shell = shell.stdin(Stdio::null()).stdout(file.try_clone().unwrap()).stderr(file).spawn().unwrap();
    let began = Instant::now();
    while shell.try_wait().unwrap().is_none() {
        if began.elapsed() > TIMEOUT {
            shell.kill().unwrap();
        }
        std::thread::sleep(Duration::from_millis(10));
    }
    (fs::read_to_string(log).unwrap(), shell.wait().unwrap().code())
}

fn expected_status(command: &str) -> i32 {
    command.rsplit_once("# exit status ").map_or(0, |(_, status)| status.parse().expect("a status is a number"))
}

/// Returns the commands of a page whose output or exit status differs from the sample, each with the actual ones.
fn stale_samples(page: &Path) -> Vec<String> {
    let text = fs::read_to_string(page).unwrap();
    let folder = folder_with_program(&format!("page-{}", page.file_stem().unwrap().display()));
    let mut stale = Vec::new();
    for (language, block) in blocks(&text) {
        let file = block
            .lines()
            .next()
            .and_then(|line| line.strip_prefix("# "))
            .filter(|name| name.ends_with(&format!(".{language}")) && !name.contains(' '));
        match (language, file) {
            ("toml" | "yaml", Some(file)) => folder.write(Path::new("work").join(file), block),
            ("console", _) => {
                for sample in format!("\n{block}").split("\n$ ").skip(1) {
                    let (command, expected) = sample.split_once('\n').unwrap_or((sample, ""));
                    let (actual, status) = output(&folder.0, command);
                    if status != Some(expected_status(command))
                        || !matches(
                            &expected.trim_end().lines().collect::<Vec<_>>(),
                            &actual.trim_end().lines().collect::<Vec<_>>(),
                        )
                    {
                        stale.push(format!("{}\n$ {command}\n{actual}exit status: {status:?}", page.display()));
                    }
                }
            }
            ("", _) => stale.push(format!("{}: a block has no language\n{block}", page.display())),
            _ => {}
        }
    }
    stale
}

/// Returns the calls of `odradek` in a page's `sh` blocks, each without its comment and the rest of its pipeline.
fn commands_without_output(page: &str) -> Vec<String> {
    let mut commands = Vec::new();
    for (_, block) in blocks(page).filter(|(language, _)| *language == "sh") {
        for line in block.replace("\\\n", "").lines().filter(|line| line.starts_with("odradek ")) {
            let end = [" #", " |", " &", " >"].iter().filter_map(|separator| line.find(separator)).min();
            commands.push(line[..end.unwrap_or(line.len())].to_owned());
        }
    }
    commands
}

/// Returns the error if the program does not know a command or one of its options. `--help` keeps the command from running.
fn usage_error(folder: &Folder, command: &str) -> Option<String> {
    let (text, status) = output(&folder.0, &format!("first=0; {command} --help"));
    if status == Some(0) { None } else { Some(format!("$ {command}\n{text}")) }
}

fn matches(expected: &[&str], actual: &[&str]) -> bool {
    match expected {
        [] => actual.is_empty(),
        [line, rest @ ..] if line.trim() == "..." => {
            (0..=actual.len()).any(|skipped| matches(rest, &actual[skipped..]))
        }
        [line, rest @ ..] => {
            actual.first().is_some_and(|first| line_matches(line, first)) && matches(rest, &actual[1..])
        }
    }
}

/// Cuts off the CPU time in a sweep's first line, so that a sample can show that line whole.
fn without_speed(line: &str) -> &str {
    line.split_once(" s simulated in ").map_or(line.trim_end(), |(start, _)| start)
}

fn line_matches(expected: &str, actual: &str) -> bool {
    let Some((start, rest)) = expected.split_once("[..]") else {
        return without_speed(expected) == without_speed(actual);
    };
    let Some(actual) = actual.strip_prefix(start) else { return false };
    (0..=actual.len()).filter_map(|skipped| actual.get(skipped..)).any(|actual| line_matches(rest, actual))
}

#[test]
fn a_sample_matches_only_output_with_its_lines_in_order() {
    assert!(matches(&["a", "...", "took [..] s"], &["a", "b", "c", "took 0.5 s"]));
    for actual in [&["a", "took 0.5 ms"][..], &["b", "a", "took 1 s"], &["a", "took 1 s", "more"], &[]] {
        assert!(!matches(&["a", "...", "took [..] s"], actual), "{actual:?}");
    }
}

#[test]
fn a_sweeps_first_line_matches_with_another_speed_but_not_with_another_count() {
    let sample = "4 passed; 801 s simulated in 2 core-seconds (400x)";
    assert!(line_matches(sample, "4 passed; 801 s simulated in 9 core-seconds (89x)"));
    assert!(!line_matches(sample, "3 passed; 801 s simulated in 2 core-seconds (400x)"));
}

#[test]
fn a_sample_with_the_right_output_and_another_exit_status_is_stale() {
    let folder = Folder::new("page-statuses");
    let page = folder.0.join("page.md");
    for (command, stale) in [("true", 0), ("false", 1), ("false  # exit status 1", 0), ("true  # exit status 1", 1)] {
        fs::write(&page, format!("```console\n$ {command}\n```")).unwrap();
        assert_eq!(stale_samples(&page).len(), stale, "{command}");
    }
}

#[test]
#[ignore = "slow"]
fn the_sample_output_of_every_page_matches_the_program() {
    let stale: Vec<String> = pages().iter().flat_map(|page| stale_samples(page)).collect();
    assert!(stale.is_empty(), "{}", stale.join("\n"));
}

#[test]
fn a_command_with_an_unknown_option_or_a_wrong_value_has_a_usage_error() {
    let folder = folder_with_program("wrong-options");
    let commands = commands_without_output(
        "```sh\nodradek run mail \\\n  --seed 1 | less\nodradek run mail --sed 1\nodradek run mail --seed one\n```",
    );
    let has_error: Vec<bool> = commands.iter().map(|command| usage_error(&folder, command).is_some()).collect();
    assert_eq!(has_error, [false, true, true]);
}

#[test]
#[ignore = "slow"]
fn the_program_accepts_every_command_that_a_page_shows_without_output() {
    let folder = folder_with_program("options-of-pages");
    let mut errors = Vec::new();
    for page in pages() {
        for command in commands_without_output(&fs::read_to_string(&page).unwrap()) {
            errors.extend(usage_error(&folder, &command).map(|error| format!("{}\n{error}", page.display())));
        }
    }
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

#[test]
#[ignore = "slow"]
fn the_sample_lines_of_the_trace_format_are_in_a_trace() {
    let plan = crate::support::plan("acks-one-loses", 1, None, &scenario::Options::default());
    let outcome = run_traced(&plan);
    let mut writer = trace::TraceWriter::new(Vec::new(), &outcome.trace_header(&plan, "abc"), false).unwrap();
    outcome.events.iter().for_each(|event| writer.event(event).unwrap());
    let trace = String::from_utf8(writer.finish().unwrap()).unwrap();
    let page = fs::read_to_string(root().join("docs/reference/files.md")).unwrap();
    let samples: Vec<String> = blocks(&page)
        .filter(|(language, text)| *language == "json" && text.starts_with("{\""))
        .map(|(_, line)| line.replace("...", "[..]"))
        .collect();
    assert_eq!(samples.len(), 2);
    for sample in samples {
        assert!(trace.lines().any(|line| line_matches(&sample, line)), "{sample}");
    }
}
