//! Runs tools and clients on a server's node, as `docker exec` does in a container.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;
use std::{fs, io};

use host::{Address, BoxFuture, Connection, Host};
use plan::Program;
use processes::lines::LineBuffer;
use processes::{Failure, Folder, TEMPORARY, describe_obstacles};
use servers::Transcript;
use servers::presets::Step;
use trace::{EventId, Name};
use tracer::{Exit, Stream};

use super::node::ServerNode;
use crate::program::node::{Node, Owner};
use crate::program::{listeners, process};
use crate::run_state::RunContext;

/// The most standard output that a command may print, in bytes.
const MAX_OUTPUT_BYTES: usize = 256 << 20;

/// The access of a preset, of `init` and of the queries to their server.
pub struct Client {
    pub host: Host,
    pub run: RunContext,
    pub server: Rc<ServerNode>,
    /// The output of the latest command.
    output: Rc<Captured>,
}

/// Standard output and standard error.
#[derive(Default)]
struct Captured(RefCell<[Vec<u8>; 2]>);

impl Owner for Captured {
    fn take(&self, stream: Stream, bytes: &[u8]) -> bool {
        let kept = &mut self.0.borrow_mut()[stream as usize];
        if kept.len() <= MAX_OUTPUT_BYTES {
            kept.extend(bytes);
        }
        stream == Stream::Stdout
    }
}

impl Client {
    pub fn new(host: Host, run: RunContext, server: Rc<ServerNode>) -> Client {
        Client { host, run, server, output: Rc::default() }
    }

    fn folder(&self) -> &Folder {
        self.server.node.folder(&self.run.state.programs).expect("a server that has started has its folder")
    }

    async fn execute(&self, title: String, command: Vec<String>, env: &[(&str, &str)]) -> Result<String, String> {
        let own = &self.server.node.program;
        let mut program = Program::new(own.service.clone(), command);
        (program.dir, program.env) = (own.dir.clone(), own.env.clone());
        (program.shared_folders, program.volumes) = (own.shared_folders.clone(), own.volumes.clone());
        program.env.extend(env.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())));
        // Under the server's own name, the client's connections to that name would not leave its process.
        let name = format!("{}-client", own.service);
        let node = Node::owned(Name::new(&name), &program, self.output.clone());
        self.output.0.take();
        let exit = match process::execute(&self.host, &self.run, &node, self.folder()).await {
            Ok((exit, _)) => exit,
            Err((_, Failure::Start(message))) => {
                return Err(message.split_once("`: ").map_or(&*message, |it| it.1).into());
            }
            Err((_, Failure::Run { message, .. })) => return Err(message),
        };
        let title = title.rsplit('/').next().unwrap_or(&title);
        if exit != Exit::Status(0) {
            let obstacles = describe_obstacles(&self.run.state.programs.log.borrow(), &own.service);
            return Err(format!("{title} ended with {exit}{obstacles}{}", self.quote_output()));
        }
        let stdout = &self.output.0.borrow()[Stream::Stdout as usize];
        match stdout.len() > MAX_OUTPUT_BYTES {
            true => Err(format!("{title} printed more than {} MiB", MAX_OUTPUT_BYTES >> 20)),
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
        self.output.0.borrow().iter().rev().map(quote).find(|quoted| !quoted.is_empty()).unwrap_or_default()
    }

    fn change(&self, path: &str, change: impl FnOnce(std::path::PathBuf) -> io::Result<()>) -> Result<(), String> {
        let changed = self.folder().overlay.working_directory().and_then(|folder| change(folder.join(path)));
        changed.map_err(|error| format!("cannot write {path}: {error}"))
    }
}

impl servers::Client for Client {
    fn cause(&self) -> EventId {
        self.run.world.last_event()
    }

    fn sleep(&self, duration: Duration) -> BoxFuture<'_, ()> {
        Box::pin(self.host.sleep(duration))
    }

    fn run<'a>(&'a self, command: Vec<String>, env: &'a [(&str, &str)]) -> Step<'a, String> {
        Box::pin(self.execute(command[0].clone(), command, env))
    }

    fn run_with_input<'a>(&'a self, command: Vec<String>, env: &'a [(&str, &str)], path: &str) -> Step<'a, String> {
        let (title, shell) = (command[0].clone(), ["/bin/sh", "-c", r#"exec "$@" < "$0""#, path].map(str::to_owned));
        Box::pin(self.execute(title, [shell.into(), command].concat(), env))
    }

    fn connect(&self) -> Step<'_, Connection> {
        Box::pin(async {
            let address = Address::new(self.host.name(), self.server.server.port);
            let connection = self.host.connect(address, listeners::tcp_framing(), self.cause()).await;
            connection.map_err(|failure| format!("cannot connect to the server: {failure:?}"))
        })
    }

    fn create_folder(&self, path: &str) -> Result<(), String> {
        self.change(path, fs::create_dir)
    }

    fn write(&self, path: &str, text: &str) -> Result<(), String> {
        self.change(path, |path| fs::write(path, text))
    }

    fn write_temporary(&self, name: &str, text: &str) -> Result<String, String> {
        self.write(&format!("{TEMPORARY}/{name}"), text)?;
        Ok(Folder::shown_temporary().join(name).display().to_string())
    }
}
