//! Follows the programs with which scripts copy, write and change files.

use super::conditions::Status;
use super::parser::Parser;
use super::{Argument, Outcome, Shell, doubted};
use crate::Message;
use crate::shell::text::{Text, UNKNOWN};

/// The beginnings of the names of programs that do not change a file that they are given.
const READERS: &str = "grep egrep ch ls stat head tail wc diff sha md5 touch awk cut sort kafka zk zookeeper rabbitmq \
    java info warn debug log";
/// The programs that print nothing, unless they are asked to.
const SILENT: [&str; 6] = ["mkdir", "chmod", "chown", "chgrp", "touch", "sleep"];

/// The arguments with spaces between them.
pub(super) fn joined(arguments: &[Argument]) -> Text {
    let mut text = Text::default();
    for (index, argument) in arguments.iter().enumerate() {
        text.push(if index > 0 { " " } else { "" }, &argument.position());
        text.append(&argument.text);
    }
    text
}

fn unescaped(text: &Text) -> Text {
    text.map_parts(|part| part.replace("\\n", "\n"))
}

impl Shell<'_> {
    /// The reason why the result of a command is not known.
    pub(super) fn not_followed(&self, word: &Text) -> Message {
        Message::new(
            self.location_of(&word.position(0)),
            "this command writes a configuration in a way that is not followed",
        )
    }

    /// The content of a file, which has a gap if it is not known.
    pub(super) fn read(&mut self, path: &Text) -> Result<Text, Message> {
        let location = self.location_of(&path.position(0));
        let file = self.files.content(path.as_str(), self.budget)?;
        Ok(file.unwrap_or_else(|| match self.files.exists(path.as_str()) {
            Some(false) => Text::default(),
            _ => Text::unread(Message::new(location, "this command uses a file of the image, which is not known")),
        }))
    }

    pub(super) fn write(&mut self, path: &Text, content: Text, appends: bool) -> Result<(), Message> {
        let exists = self.files.exists(path.as_str()) == Some(true);
        let mut file = if appends || exists && !self.is_certain { self.read(path)? } else { Text::default() };
        if self.is_certain || !appends && !exists {
            file.append(&content);
        } else if appends {
            file.append(&doubted(&content));
        } else {
            file.add_gap(self.not_followed(path));
        }
        self.files.write(path.as_str(), file);
        Ok(())
    }

    /// The content of files, or the input if none is named.
    pub(super) fn concatenate(&mut self, paths: &[&Argument], input: &Text) -> Result<Text, Message> {
        self.budget.spend(input.as_str().len())?;
        let mut text = if paths.is_empty() { input.clone() } else { Text::default() };
        for path in paths {
            text.append(&self.read(&path.text)?);
        }
        Ok(text)
    }

    /// Follows a known program.
    pub(super) fn run_tool(
        &mut self,
        program: &Argument,
        rest: &[Argument],
        input: &Text,
    ) -> Result<Option<Outcome>, Message> {
        let (options, operands): (Vec<&Argument>, Vec<&Argument>) =
            rest.iter().partition(|it| it.as_str().starts_with('-'));
        let has_flag = |flag| options.iter().any(|it| !it.as_str().starts_with("--") && it.as_str().contains(flag));
        let mut output = Text::default();
        match (program.program(), &operands[..]) {
            ("echo", _) => {
                let is_flag = |it: &&Argument| matches!(it.as_str(), "-e" | "-n" | "-ne" | "-en");
                output = unescaped(&joined(&rest[rest.iter().take_while(is_flag).count()..]));
                output.push(if has_flag('n') { "" } else { "\n" }, &program.position());
            }
            ("printf", [format, values @ ..]) => output = self.print(&unescaped(&format.text), values)?,
            ("hostname", _) if !has_flag('i') && !has_flag('I') && !has_flag('d') => {
                let domain = if has_flag('f') { format!(".{UNKNOWN}") } else { String::new() };
                output.push(&format!("{}{domain}", self.value("HOSTNAME").unwrap_or_default()), &program.position());
            }
            ("cat", paths) => output = self.concatenate(paths, input)?,
            ("tee", paths) => {
                for path in paths {
                    output = self.concatenate(&[], input)?;
                    self.write(&path.text, input.clone(), has_flag('a'))?;
                }
            }
            ("envsubst", []) => match Parser::new(input).document(true) {
                Ok(word) => {
                    output = self.expand(&word)?;
                    output.gaps.clone_from(&input.gaps);
                }
                Err(_) => output.add_gap(self.not_followed(&program.text)),
            },
            ("cp" | "mv" | "ln", [sources @ .., target]) => {
                for source in sources {
                    for (from, to) in self.files.copies(source.as_str(), target.as_str(), self.budget)? {
                        let [from, to] = [from, to].map(|path| Text::new(&path, &source.position()));
                        let content = self.read(&from)?;
                        self.write(&to, content, false)?;
                    }
                }
            }
            ("rm", paths) if self.is_certain => paths.iter().for_each(|path| self.files.remove(path.as_str())),
            ("sed", _) => output = self.sed(program, rest, input)?,
            // The following are functions of Bitnami's scripts.
            ("replace_in_file", [path, pattern, replacement, ..]) => {
                self.replace_in_file(path, pattern, replacement)?
            }
            ("kafka_conf_set" | "kafka_common_conf_set", [path, name, value]) => {
                self.set_property(&path.text, name, value)?
            }
            ("kafka_server_conf_set", [name, value]) => {
                let path = self.value("KAFKA_CONF_FILE").unwrap_or("/opt/bitnami/kafka/config/server.properties");
                self.set_property(&Text::new(path, &program.position()), name, value)?;
            }
            (name, _) if SILENT.contains(&name) => {}
            _ => return Ok(None),
        }
        Ok(Some(Outcome { status: Status::Presumed, output }))
    }

    /// The output of a program that is not known is a gap, as is its change of a file that it is given.
    pub(super) fn run_unknown(
        &mut self,
        program: &Argument,
        rest: &[Argument],
        input: &Text,
    ) -> Result<Outcome, Message> {
        let gap = Text::unread(self.not_followed(&program.text));
        let is_reader = |it: &Argument| READERS.split_whitespace().any(|start| it.program().starts_with(start));
        // An entrypoint precedes the program that it starts.
        for path in rest.iter().take_while(|it| !is_reader(program) && !it.program().ends_with("server-start")) {
            if self.files.exists(path.as_str()) == Some(true) {
                self.write(&path.text, gap.clone(), true)?;
            }
        }
        let mut output = gap;
        input.gaps.iter().for_each(|it| output.add_gap(it.clone()));
        Ok(Outcome {
            status: if program.program().ends_with("grep") { Status::Unknown } else { Status::Presumed },
            output,
        })
    }

    /// `printf` repeats its format until the values are used up.
    fn print(&mut self, format: &Text, values: &[&Argument]) -> Result<Text, Message> {
        let (mut output, mut values) = (Text::default(), values.iter().peekable());
        let pattern = format.as_str().replace("%d", "%s");
        loop {
            self.budget.spend(pattern.len())?;
            let mut start = 0;
            for (offset, _) in pattern.match_indices("%s") {
                output.push_range(format, start..offset);
                values.next().into_iter().for_each(|value| output.append(&value.text));
                start = offset + 2;
            }
            output.push_range(format, start..pattern.len());
            if start == 0 || values.peek().is_none() {
                return Ok(output);
            }
        }
    }

    fn set_property(&mut self, path: &Text, name: &Argument, value: &Argument) -> Result<(), Message> {
        self.write(path, Text::new(&format!("\n{}={}\n", name.as_str(), value.as_str()), &name.position()), true)
    }
}
