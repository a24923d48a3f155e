//! Parses a Dockerfile into its stages, with the instructions that decide where files are and what runs.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use parse_dockerfile::{AddInstruction, Command, CopyInstruction, Flag, Instruction, Source, UnescapedString};

use crate::formats::compose::variables::{UNKNOWN, Variables};
use crate::paths::join;
use crate::{Location, Options};

/// The maximum number of instructions. Each stage copies its base, so the work grows with their square.
const MAX_INSTRUCTIONS: usize = 1000;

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

/// Returns the stages. `arguments` are the values of `ARG`. An error completes the sentence that begins with the file's name.
pub(super) fn parse(text: &str, arguments: &BTreeMap<String, String>) -> Result<Vec<Stage>, String> {
    let file = parse_dockerfile::parse(text).map_err(|error| format!("is invalid: {error}"))?;
    if file.instructions.len() > MAX_INSTRUCTIONS {
        return Err(format!("exceeds the limit of {MAX_INSTRUCTIONS} instructions"));
    }
    let (mut stages, mut declared) = (Vec::<Stage>::new(), BTreeMap::new());
    for instruction in &file.instructions {
        let variables = stages.last().map(|stage| stage.env.clone()).unwrap_or_default();
        let scope = Options { environment: declared.clone(), variables, ..Options::default() };
        match (instruction, stages.split_last_mut()) {
            (Instruction::Arg(arg), _) => declared.extend(expand(&arg.arguments, &scope).iter().filter_map(|word| {
                let (name, default) = word.split_once('=').map_or((&**word, None), |(name, it)| (name, Some(it)));
                Some((name.to_owned(), arguments.get(name).map(String::as_str).or(default)?.to_owned()))
            })),
            (Instruction::From(from), _) => {
                let base = expand(&from.image, &scope).join(" ");
                let name = from.as_.as_ref().map(|(_, name)| name.value.to_lowercase()).unwrap_or_default();
                let parent =
                    stages.iter().rfind(|stage| !base.is_empty() && stage.name == base.to_lowercase()).cloned();
                stages.push(Stage { name, has_own_command: false, ..parent.unwrap_or_else(|| Stage::of_image(base)) });
            }
            (_, Some((stage, earlier))) => stage.apply(instruction, &scope, earlier),
            (_, None) => {}
        }
    }
    Ok(stages)
}

impl Stage {
    fn of_image(base: String) -> Stage {
        let known = ENTRY_POINTS.iter().find(|(name, _)| base.contains(name));
        let entrypoint = known.iter().flat_map(|(_, words)| words.split_whitespace()).map(str::to_owned).collect();
        Stage { base, workdir: "/".into(), entrypoint, ..Stage::default() }
    }

    fn apply(&mut self, instruction: &Instruction<'_>, scope: &Options, earlier: &[Stage]) {
        match instruction {
            Instruction::Workdir(it) => self.workdir = join(&self.workdir, expand(&it.arguments, scope).join(" ")),
            Instruction::Env(it) => match &expand(&it.arguments, scope)[..] {
                [name, value @ ..] if !name.contains('=') => _ = self.env.insert(name.clone(), value.join(" ")),
                words => {
                    let pairs = words.iter().filter_map(|word| word.split_once('='));
                    self.env.extend(pairs.map(|(name, value)| (name.to_owned(), value.to_owned())));
                }
            },
            Instruction::Copy(CopyInstruction { options, src, dest, .. })
            | Instruction::Add(AddInstruction { options, src, dest, .. }) => {
                self.copy(options, src, dest, scope, earlier)
            }
            Instruction::Expose(it) => self.exposed.extend(it.arguments.iter().flat_map(|port| expand(port, scope))),
            Instruction::Cmd(it) => (self.command, self.has_own_command) = (command(&it.arguments), true),
            Instruction::Entrypoint(it) => {
                self.entrypoint = command(&it.arguments);
                self.is_shell_entrypoint = matches!(it.arguments, Command::Shell(_));
                self.command.retain(|_| self.has_own_command);
            }
            _ => {}
        }
    }

    fn copy(
        &mut self,
        flags: &[Flag<'_>],
        sources: &[Source<'_>],
        target: &UnescapedString<'_>,
        scope: &Options,
        earlier: &[Stage],
    ) {
        let from = flags.iter().find(|flag| flag.name.value == "from").and_then(|flag| flag.value.as_ref());
        let from = from.map(|name| expand(name, scope).join(" ").to_lowercase());
        let index = |name: &String| earlier.iter().rposition(|it| it.name == *name).or_else(|| name.parse().ok());
        let stage = from.as_ref().and_then(index).filter(|index| *index < earlier.len());
        // The files of another image are not on this machine.
        if from.is_some() && stage.is_none() {
            return;
        }
        let target = join(&self.workdir, expand(target, scope).join(" "));
        for source in sources.iter().take(100) {
            if let Source::Path(path) = source {
                let source = join(Path::new("/"), expand(path, scope).join(" "));
                self.copies.push(Copy { stage, source, target: target.clone() });
            }
        }
    }
}

fn command(command: &Command<'_>) -> Vec<String> {
    match command {
        Command::Exec(words) => words.value.iter().map(|word| word.value.to_string()).collect(),
        Command::Shell(script) => {
            // The parser leaves the continuations of a script, and the comments between them.
            let lines = script.value.lines().map(str::trim).filter(|line| !line.starts_with('#'));
            vec!["sh".into(), "-c".into(), lines.map(|line| line.strip_suffix('\\').unwrap_or(line)).collect()]
        }
        _ => vec![UNKNOWN.into()],
    }
}

/// The words of an argument, with its variables replaced. One without a value becomes [`UNKNOWN`].
fn expand(text: &UnescapedString<'_>, scope: &Options) -> Vec<String> {
    let words = shlex::split(&text.value).unwrap_or_else(|| vec![UNKNOWN.into()]);
    if !text.value.contains('$') {
        return words;
    }
    let location = Location { file: "".into(), line: 1 };
    let variables = Variables::of_process(scope, &location);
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
        let stages = parse(text, &[("V".to_owned(), "3.12".to_owned())].into()).expect("the file is valid");
        let Stage { base, workdir, env, copies, command, .. } = &stages[1];
        assert_eq!(
            (&**base, &**workdir, &command[..]),
            ("python:3.12", Path::new("/srv/app"), &["run".to_owned()][..])
        );
        assert_eq!(env.values().collect::<Vec<_>>(), ["1", "x y", "two words"]);
        assert_eq!((&*copies[0].source, &*copies[0].target), (Path::new("/a b"), Path::new("/srv/app")));
        assert!(stages[0].command.is_empty());
    }

    #[test]
    fn a_continued_command_is_one_line_and_an_unknown_instruction_is_an_error() {
        let stages = parse("FROM a\nCMD run \\\n  # note\n  --fast\n", &BTreeMap::new()).expect("the file is valid");
        assert_eq!(stages[0].command, ["sh", "-c", "run --fast"]);
        let error = parse("FROM a\nCOPPY . .\n", &BTreeMap::new()).unwrap_err();
        assert!(error.starts_with("is invalid") && error.contains("line 2"), "{error}");
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 200, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn any_text_gives_stages_that_copy_only_from_earlier_ones(
            text in "((FROM|COPY|ENV|ARG|CMD|WORKDIR)( (--from=[a01]|as|\
                     a|é|a=\\$a|\\$\\{|\\[|\"|<<a|\\\\|\\.\\.)){0,4}\n){0,9}"
        ) {
            for (index, stage) in parse(&format!("FROM a\n{text}"), &BTreeMap::new()).iter().flatten().enumerate() {
                prop_assert!(stage.copies.iter().all(|copy| copy.stage.is_none_or(|from| from < index)));
            }
        }
    }
}
