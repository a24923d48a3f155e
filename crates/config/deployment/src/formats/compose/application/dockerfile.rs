//! Parses a Dockerfile into its stages, with the instructions that decide where files are and what runs.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use crate::formats::compose::variables::{UNKNOWN, Variables};
use crate::paths::join;
use crate::{Location, Options};

/// The maximum number of instructions. Each stage copies its base, so the work grows with their square.
pub(super) const MAX_INSTRUCTIONS: usize = 1000;

/// The base images whose entry point is a runtime, so that `CMD` has only its arguments.
const ENTRY_POINTS: [(&str, &str); 4] = [
    ("distroless/nodejs", "node"),
    ("distroless/python3", "python3"),
    ("distroless/java-base", ""),
    ("distroless/java", "java -jar"),
];

/// An image that a Dockerfile builds.
#[derive(Clone, Default, Debug)]
pub(super) struct Stage {
    /// The name after `AS`, in lower case.
    pub name: String,
    /// The image from a registry on which the stage is based.
    pub base: String,
    pub workdir: PathBuf,
    pub env: BTreeMap<String, String>,
    pub copies: Vec<Copy>,
    pub entrypoint: Vec<String>,
    /// Whether `ENTRYPOINT` has the shell form, which ignores the command.
    pub is_shell_entrypoint: bool,
    pub command: Vec<String>,
    /// Whether this stage itself has `CMD`. `ENTRYPOINT` removes an inherited one.
    has_own_command: bool,
    pub exposed: Vec<String>,
}

/// One source of a `COPY` or an `ADD`.
#[derive(Clone, Debug)]
pub(super) struct Copy {
    /// The index of the stage that has the source; `None` for the build's context.
    pub stage: Option<usize>,
    /// A path whose last part may be a pattern.
    pub source: PathBuf,
    pub target: PathBuf,
}

/// Returns the stages; `None` if there are too many instructions. `arguments` are the values of `ARG`.
pub(super) fn parse(text: &str, arguments: &BTreeMap<String, String>) -> Option<Vec<Stage>> {
    let instructions = Some(instructions(text)).filter(|all| all.len() <= MAX_INSTRUCTIONS)?;
    let (mut stages, mut declared) = (Vec::<Stage>::new(), BTreeMap::new());
    for (keyword, rest) in instructions {
        let env = stages.last().map(|stage| stage.env.clone()).unwrap_or_default();
        let words = expand(&rest, &declared, env);
        match (&*keyword, stages.split_last_mut()) {
            ("ARG", _) => declared.extend(words.iter().filter_map(|word| {
                let (name, default) = word.split_once('=').map_or((&**word, None), |(name, it)| (name, Some(it)));
                Some((name.to_owned(), arguments.get(name).map(String::as_str).or(default)?.to_owned()))
            })),
            ("FROM", _) => {
                let mut words = words.into_iter().filter(|word| !word.starts_with("--"));
                let (base, name) = (words.next().unwrap_or_default(), words.nth(1).unwrap_or_default().to_lowercase());
                let parent =
                    stages.iter().rfind(|stage| !base.is_empty() && stage.name == base.to_lowercase()).cloned();
                stages.push(Stage { name, has_own_command: false, ..parent.unwrap_or_else(|| Stage::of_image(base)) });
            }
            (_, Some((stage, earlier))) => stage.apply(&keyword, &rest, words, earlier),
            (_, None) => {}
        }
    }
    Some(stages)
}

impl Stage {
    fn of_image(base: String) -> Stage {
        let known = ENTRY_POINTS.iter().find(|(name, _)| base.contains(name));
        let entrypoint = known.iter().flat_map(|(_, words)| words.split_whitespace()).map(str::to_owned).collect();
        Stage { base, workdir: "/".into(), entrypoint, ..Stage::default() }
    }

    fn apply(&mut self, keyword: &str, rest: &str, words: Vec<String>, earlier: &[Stage]) {
        match keyword {
            "WORKDIR" => self.workdir = join(&self.workdir, words.join(" ")),
            "ENV" => match words.split_first() {
                Some((name, value)) if !name.contains('=') => _ = self.env.insert(name.clone(), value.join(" ")),
                _ => {
                    let pairs = words.iter().filter_map(|word| word.split_once('='));
                    self.env.extend(pairs.map(|(name, value)| (name.to_owned(), value.to_owned())));
                }
            },
            "COPY" | "ADD" => self.copy(&words, earlier),
            "EXPOSE" => self.exposed.extend(words),
            "CMD" => (self.command, self.has_own_command) = (command(rest), true),
            "ENTRYPOINT" => {
                (self.entrypoint, self.is_shell_entrypoint) = (command(rest), list(rest).is_none());
                self.command.retain(|_| self.has_own_command);
            }
            _ => {}
        }
    }

    fn copy(&mut self, words: &[String], earlier: &[Stage]) {
        let from = words.iter().find_map(|word| word.strip_prefix("--from=")).map(str::to_lowercase);
        let index = |name: &String| earlier.iter().rposition(|it| it.name == *name).or_else(|| name.parse().ok());
        let stage = from.as_ref().and_then(index).filter(|index| *index < earlier.len());
        let paths: Vec<&String> = words.iter().filter(|word| !word.starts_with("--")).collect();
        // The files of another image are not on this machine.
        let Some((target, sources)) = paths.split_last().filter(|_| from.is_some() == stage.is_some()) else { return };
        let target = join(&self.workdir, target);
        let copy = |source| Copy { stage, source: join(Path::new("/"), source), target: target.clone() };
        self.copies.extend(sources.iter().take(100).map(copy));
    }
}

/// Each instruction's keyword in upper case, and the rest of its lines.
fn instructions(text: &str) -> Vec<(String, String)> {
    let (mut all, mut current) = (Vec::new(), String::new());
    let mut lines = text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'));
    while let Some(line) = lines.next() {
        current += line.strip_suffix('\\').unwrap_or(line);
        if line.ends_with('\\') {
            continue;
        }
        let instruction = std::mem::take(&mut current);
        let (keyword, rest) = instruction.split_once(char::is_whitespace).unwrap_or((&instruction, ""));
        let here_document = rest.split_whitespace().find_map(|word| word.strip_prefix("<<"));
        if let Some(end) = here_document.map(|word| word.trim_matches(['-', '"', '\''])).filter(|end| !end.is_empty()) {
            lines.find(|line| *line == end);
        }
        all.push((keyword.to_uppercase(), rest.trim().to_owned()));
    }
    all
}

fn list(text: &str) -> Option<Vec<String>> {
    serde_json::from_str(text).ok()
}

fn command(text: &str) -> Vec<String> {
    list(text).unwrap_or_else(|| vec!["sh".into(), "-c".into(), text.into()])
}

/// The words of an instruction, with its variables replaced. One without a value becomes [`UNKNOWN`].
fn expand(text: &str, arguments: &BTreeMap<String, String>, env: BTreeMap<String, String>) -> Vec<String> {
    let start = text.find('[').filter(|start| text[..*start].split_whitespace().all(|word| word.starts_with("--")));
    let listed = start.and_then(|start| Some([shlex::split(&text[..start])?, list(&text[start..])?].concat()));
    let words = listed.or_else(|| shlex::split(text)).unwrap_or_else(|| vec![UNKNOWN.into()]);
    if !text.contains('$') {
        return words;
    }
    let location = Location { file: "".into(), line: 1 };
    let options = Options { environment: arguments.clone(), variables: env, ..Options::default() };
    let variables = Variables::of_process(&options, &location);
    words.iter().map(|word| variables.interpolate(word, &location).value).collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    #[test]
    fn a_stage_inherits_from_its_base_and_expands_arguments() {
        let text = "ARG V=3\nFROM python:$V as Base\nworkdir /srv\nENV A=1 \\\n # note\n B=\"x y\"\nENV C two words\n\
                    RUN <<EOF\nCMD wrong\nEOF\nFROM base\nWORKDIR app\nCOPY --chown=1 [\"a b\", \"./\"]\nCMD [\"run\"]";
        let stages = parse(text, &[("V".to_owned(), "3.12".to_owned())].into()).expect("the file is short");
        let Stage { base, workdir, env, copies, command, .. } = &stages[1];
        assert_eq!(
            (&**base, &**workdir, &command[..]),
            ("python:3.12", Path::new("/srv/app"), &["run".to_owned()][..])
        );
        assert_eq!(env.values().collect::<Vec<_>>(), ["1", "x y", "two words"]);
        assert_eq!((&*copies[0].source, &*copies[0].target), (Path::new("/a b"), Path::new("/srv/app")));
        assert!(stages[0].command.is_empty());
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 200, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn any_text_gives_stages_that_copy_only_from_earlier_ones(
            text in "((FROM|COPY|ENV|ARG|CMD|WORKDIR)( (--from=[a01]|as|\
                     a|é|a=\\$a|\\$\\{|\\[|\"|<<a|\\\\|\\.\\.)){0,4}\n){0,9}"
        ) {
            for (index, stage) in parse(&text, &BTreeMap::new()).expect("the file is short").iter().enumerate() {
                prop_assert!(stage.copies.iter().all(|copy| copy.stage.is_none_or(|from| from < index)));
            }
        }
    }
}
