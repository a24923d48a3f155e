//! Creates a server's initial data: runs the server and its `init` in a simulation of their own, with a fixed seed.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use harness::conclude::Abort;
use harness::context::RunContext;
use host::sim::WorldOptions;
use images::{Container, Image};
use indexmap::IndexMap;
use plan::{InputError, Plan, Server, ServerInit};
use processes::Input;
use servers::inputs::{self, Inputs};
use servers::{Cache, Client as _, InitialData, Installation};
use trace::{EventId, Mode};

use super::client::Client;
use super::{PrepareError, Prepared, initial_rows, install, nodes};
use crate::{HasPrograms, launch};

/// The simulated time for which the start, `init` and the shutdown may each take.
const TIMEOUT: Duration = Duration::from_secs(600);
/// The time by which this simulation's clock is behind a run's, in milliseconds, so that the data is from the past.
const AGE_MS: i64 = 3_600_000;
const HELP: &str = "correct the server's `settings` or its `init`";

/// Returns the server's initial data, from the cache if it is there.
pub(super) fn initial_data(
    plan: &Plan,
    server: &Server,
    installation: Option<Installation>,
    container: Option<Container>,
) -> Result<InitialData, PrepareError> {
    let dir = Path::new(&server.program.dir).canonicalize().map_err(|error| {
        let help = "set `dir` to a folder, relative to the scenario";
        InputError::new(format!("cannot read {}: {error}", server.program.dir), help).problem.to_string()
    })?;
    let mut server = only_inputs(plan, server);
    // Another build of Odradek may simulate differently. The server's own executable is among the files that are read.
    let own_build = std::env::current_exe().map(|path| inputs::file_state(&path, false)).ok();
    let executable = installation.as_ref().map(Installation::executable);
    let machine = container
        .as_ref()
        .map_or_else(|| format!("{:?}", Vec::from_iter(launch::inherited())), |it| it.image.digest.clone());
    let key = format!("{server:?} {executable:?} {own_build:?} {machine}");
    server.program.dir = dir.display().to_string();
    Cache::of_user().get_or_build(&key, &dir, |data| {
        let (started, plan, data) = (SystemTime::now(), alone(plan, server), data.to_owned());
        let defaults = WorldOptions::default();
        let options = WorldOptions { trace: Mode::None, start_wall_ms: defaults.start_wall_ms - AGE_MS, ..defaults };
        let used = host::sim::run_on_scheduler(options, move |world| {
            let run = RunContext::new(world.into(), plan);
            crate::Prepared::default().install(&run, None, None);
            install(&run, vec![Prepared { installation, initial: None, container, rows: Default::default() }]);
            Box::pin(create(run, data))
        });
        let used = used.map_err(|panic| panic.to_string())?.map_err(PrepareError::OfRun)?;
        Ok(Inputs::record(&dir, used, started))
    })
}

/// The server without the keys that have no effect on its initial data, and with its placeholders replaced.
fn only_inputs(plan: &Plan, server: &Server) -> Server {
    let (queries, mut server) = (initial_rows::needed_queries(plan, server), server.clone());
    let mut program = plan::Program::new(server.name.clone(), server.program.command);
    (program.env, program.grace) = (server.program.env, plan::Duration::from_secs(TIMEOUT.as_secs()));
    (program.shared_folders, program.volumes) = (server.program.shared_folders, server.program.volumes);
    (program.container, program.health) = (server.program.container, server.program.health);
    // The queries for the first rows start the container again, and need its files.
    program.container.iter_mut().for_each(|keys| keys.recreate = false);
    let expand = |text: &mut String| *text = plan.expand(text, &server.name);
    program.commands_mut().flatten().for_each(expand);
    program.env.values_mut().for_each(expand);
    if let Some(ServerInit::Command { command, env }) = &mut server.init {
        command.iter_mut().chain(env.values_mut()).for_each(expand);
    }
    (server.program, server.queries, server.checks) = (program, queries, IndexMap::new());
    server
}

/// A plan in which the server is the only node that programs can reach.
fn alone(plan: &Plan, server: Server) -> Plan {
    Plan {
        cluster: None,
        original: Default::default(),
        servers: vec![server],
        producers: Vec::new(),
        consumers: Vec::new(),
        services: Vec::new(),
        stubs: Vec::new(),
        callers: Vec::new(),
        ..plan.clone()
    }
}

/// Writes the initial data to `data`, and returns the paths that were used.
async fn create(run: RunContext, data: PathBuf) -> Result<Vec<Input>, String> {
    let programs = run.programs();
    programs.servers.inputs.replace(Some(Default::default()));
    tokio::select! {
        biased;
        _ = run.state.abort.wait() => {}
        () = run_server(&run, &data) => {}
    }
    let result = match run.state.abort.get() {
        None => Ok(programs.servers.inputs.take().unwrap_or_default()),
        Some(Abort::BadInput(error)) => Err(error.describe("server")),
        Some(abort) => Err(InputError::new(abort.message(), HELP).problem.to_string()),
    };
    run.world.clone().finish();
    result
}

async fn run_server(run: &RunContext, data: &Path) {
    let node = nodes(run).remove(0);
    let fail = |error: InputError| node.end_run(run, node.setup_failure("init", error));
    node.add_to(run);
    node.require_readiness(run, EventId::ROOT);
    node.wait_until_ready(run, TIMEOUT).await;
    if let Err(error) = node.with_client(run, TIMEOUT, |client| Box::pin(initialise(client))).await {
        fail(error.map_message(|message| format!("failed in `init`: {message}"))).await;
    }
    // A container whose process 1 ignores its stop signal is killed, as in Docker.
    if !node.stop(run, EventId::ROOT).await && node.node.container.is_none() {
        fail(format!("did not shut down after `init`{}", node.quote_output()).into()).await;
    }
    let (folder, name) = (node.node.folder(run.programs()).expect("the server has run"), node.data_folder());
    if node.node.container.is_some() {
        if let Err(error) = Image::commit(&folder.overlay, data) {
            let help = "set XDG_CACHE_HOME to a folder with free space";
            fail(InputError::new(format!("could not store its files: {error}"), help)).await;
        }
        crate::process::record_inputs(run.programs(), &node.node, folder);
    } else if let Err(error) = folder.overlay.export_image(name, data) {
        let help = format!("let the server keep its data in the folder `{name}` of its working folder");
        fail(InputError::new(format!("left no data after `init`: {error}"), &help)).await;
    }
    if let Err(error) = initial_rows::store(run, &node, data).await {
        fail(format!("could not store the rows of `init`: {error}").into()).await;
    }
}

async fn initialise(client: &Client) -> Result<(), InputError> {
    let preset = client.server.preset.as_deref();
    if let Some(preset) = preset {
        preset.configure(client).await?;
    }
    match &client.server.server.init {
        Some(ServerInit::Command { command, env }) => {
            let env: Vec<(&str, &str)> = env.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
            client.exec.execute(command[0].clone(), command.clone(), &env).await?;
        }
        Some(ServerInit::Files(files)) => {
            for file in files {
                run_file(client, file).await.map_err(|error| error.map_message(|it| format!("{file}: {it}")))?;
            }
        }
        None => {}
    }
    match preset {
        Some(preset) => Ok(preset.save(client).await?),
        None => Ok(()),
    }
}

async fn run_file(client: &Client, file: &str) -> Result<(), InputError> {
    let preset = client.server.preset.as_deref().expect("only a preset can have files in `init`");
    let dir = &client.server.server.program.dir;
    let (path, help) = (Path::new(dir).join(file), format!("write the path of each file, relative to {dir}"));
    let bytes = fs::read(&path).map_err(|error| InputError::new(error.to_string(), &help))?;
    if let Some(inputs) = &mut *client.run.programs().servers.inputs.borrow_mut() {
        inputs.push(Input { name: file.to_owned(), state: None, is_own: true });
    }
    let text = encoding::Charset::Utf8.decode_verbatim(&bytes)?.replace("\r\n", "\n");
    // The original keeps its place, so that it can include the files beside it.
    let shown = match text.as_bytes() == bytes && client.server.node.container.is_none() {
        true => file.to_owned(),
        false => client.write_temporary(&path.file_name().unwrap_or_default().to_string_lossy(), &text)?,
    };
    Ok(preset.run_file(client, &shown, &text).await?)
}
