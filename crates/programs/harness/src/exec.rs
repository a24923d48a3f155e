//! Runs further commands on the node of a program or a server, as `docker exec` does in a container.

use std::cell::RefCell;
use std::rc::Rc;

use harness::context::RunContext;
use host::Host;
use images::Container;
use plan::{InputError, Program};
use processes::lines::LineBuffer;
use processes::{Failure, Folder, describe_obstacles};
use servers::Transcript;
use trace::Name;
use tracer::{Exit, Stream};

use super::node::{Node, Owner};
use super::process;
use crate::HasPrograms;

/// The most standard output that a command may print, in bytes.
const MAX_OUTPUT_BYTES: usize = 256 << 20;

/// Runs commands beside the current process of a node.
pub struct Exec {
    host: Host,
    run: RunContext,
    node: Rc<Node>,
    /// The output of the latest command.
    output: Rc<Captured>,
}

#[derive(Default)]
struct Captured {
    /// Standard output and standard error.
    streams: RefCell<[Vec<u8>; 2]>,
    is_health_check: bool,
}

impl Owner for Captured {
    fn take(&self, stream: Stream, bytes: &[u8]) -> bool {
        let kept = &mut self.streams.borrow_mut()[stream as usize];
        if kept.len() <= MAX_OUTPUT_BYTES {
            kept.extend(bytes);
        }
        // The errors of a health check are expected while a program starts.
        stream == Stream::Stdout || self.is_health_check
    }

    fn is_health_check(&self) -> bool {
        self.is_health_check
    }
}

impl Exec {
    pub fn new(host: Host, run: RunContext, node: Rc<Node>) -> Exec {
        Exec { host, run, node, output: Rc::default() }
    }

    pub fn for_health_checks(self) -> Exec {
        Exec { output: Rc::new(Captured { is_health_check: true, ..Captured::default() }), ..self }
    }

    pub fn folder(&self) -> &Folder {
        self.node.folder(self.run.programs()).expect("a node that has started has its folder")
    }

    /// Runs a command without placeholders to its end, and returns its standard output. `title` names it in errors.
    pub async fn execute(
        &self,
        title: String,
        command: Vec<String>,
        env: &[(&str, &str)],
    ) -> Result<String, InputError> {
        let own = &self.node.program;
        let mut program = Program::new(own.service.clone(), command);
        (program.dir, program.env) = (own.dir.clone(), own.env.clone());
        (program.shared_folders, program.volumes) = (own.shared_folders.clone(), own.volumes.clone());
        program.container = own.container.clone();
        program.container.iter_mut().for_each(|keys| (keys.entrypoint, keys.recreate) = (None, false));
        program.env.values_mut().for_each(|value| *value = self.node.expand(&self.run.plan, value));
        program.env.extend(env.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())));
        // Under the node's own name, the client's connections to that name would not leave its process.
        let name = format!("{}-client", own.service);
        let node = Node::owned(Name::new(&name), &program, self.output.clone());
        let node = node.with_container(self.node.container.as_ref().map(Container::for_exec));
        self.output.streams.take();
        let exit = match process::execute(&self.host, &self.run, &node, self.folder(), None).await {
            Ok((exit, _)) => exit,
            Err((_, Failure::Start(error))) => return Err(error),
            Err((_, Failure::Run { message, .. })) => return Err(message.into()),
        };
        let title = title.rsplit('/').next().unwrap_or(&title);
        if exit != Exit::Status(0) {
            let obstacles = describe_obstacles(&self.run.programs().log.borrow(), &own.service);
            return Err(format!("{title} ended with {exit}{obstacles}{}", self.quote_output()).into());
        }
        let stdout = &self.output.streams.borrow()[Stream::Stdout as usize];
        match stdout.len() > MAX_OUTPUT_BYTES {
            true => Err(format!("{title} printed more than {} MiB", MAX_OUTPUT_BYTES >> 20).into()),
            false => Ok(String::from_utf8_lossy(stdout).into_owned()),
        }
    }

    /// Quotes the latest command's standard error, or else its standard output, as a suffix for a sentence.
    pub fn quote_output(&self) -> String {
        let quote = |bytes: &Vec<u8>| {
            let (mut buffer, mut transcript) = (LineBuffer::default(), Transcript::default());
            let lines = buffer.push(bytes).into_iter().chain(buffer.finish());
            lines.for_each(|line| transcript.add(&self.folder().hide_path(line)));
            transcript.quote()
        };
        self.output.streams.borrow().iter().rev().map(quote).find(|quoted| !quoted.is_empty()).unwrap_or_default()
    }
}
