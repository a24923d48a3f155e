//! Gives a preset access to its server's node.

use std::rc::Rc;
use std::time::Duration;
use std::{fs, io};

use harness::context::RunContext;
use host::{Address, BoxFuture, Connection, Host};
use plan::Problem;
use processes::{Folder, TEMPORARY};
use servers::presets::Step;
use trace::EventId;

use super::node::ServerNode;
use crate::exec::Exec;
use crate::listeners;

/// The access of a preset, of `init` and of the queries to their server.
pub struct Client {
    pub host: Host,
    pub run: RunContext,
    pub server: Rc<ServerNode>,
    pub exec: Exec,
}

impl Client {
    pub fn new(host: Host, run: RunContext, server: Rc<ServerNode>) -> Client {
        Client { exec: Exec::new(host.clone(), run.clone(), server.node.clone()), host, run, server }
    }

    fn run_for_preset<'a>(&'a self, title: String, command: Vec<String>, env: &'a [(&str, &str)]) -> Step<'a, String> {
        Box::pin(async move { self.exec.execute(title, command, env).await.map_err(|error| error.problem) })
    }

    fn change(&self, path: &str, change: impl FnOnce(std::path::PathBuf) -> io::Result<()>) -> Result<(), Problem> {
        let changed = self.exec.folder().overlay.working_directory().and_then(|folder| change(folder.join(path)));
        changed.map_err(|error| format!("cannot write {path}: {error}").into())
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
        self.run_for_preset(command[0].clone(), command, env)
    }

    fn run_with_input<'a>(&'a self, command: Vec<String>, env: &'a [(&str, &str)], path: &str) -> Step<'a, String> {
        let (title, shell) = (command[0].clone(), ["/bin/sh", "-c", r#"exec "$@" < "$0""#, path].map(str::to_owned));
        self.run_for_preset(title, [shell.into(), command].concat(), env)
    }

    fn connect(&self) -> Step<'_, Connection> {
        Box::pin(async {
            let address = Address::new(self.host.name(), self.server.server.port);
            let connection = self.host.connect(address, listeners::tcp_framing(), self.cause()).await;
            connection.map_err(|failure| format!("cannot connect to the server: {failure:?}").into())
        })
    }

    fn create_folder(&self, path: &str) -> Result<(), Problem> {
        self.change(path, fs::create_dir)
    }

    fn write(&self, path: &str, text: &str) -> Result<(), Problem> {
        self.change(path, |path| fs::write(path, text))
    }

    fn write_temporary(&self, name: &str, text: &str) -> Result<String, Problem> {
        self.write(&format!("{TEMPORARY}/{name}"), text)?;
        Ok(Folder::shown_temporary().join(name).display().to_string())
    }
}
