//! Responds to the requests for one machine: from the tapes while they have them, and then from its live programs.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::io;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::time::Duration;

use super::claim::Claim;
use super::dialogue::{Dialogue, Exchange, Question};
use super::store::{Cache, length_of};
use super::tape::{Position, Record, Request, Response, StepResult};
use crate::linux::checkpoint::encode;
use crate::linux::sys::own_cpu_time;
use crate::linux::{LiveProgram, Overlay};
use crate::{Error, Output, Watcher};

/// While recording, a checkpoint must save this many times the work that it takes, since no later run may use it.
const RECORDING_FACTOR: u32 = 8;
/// The same at a position that a second run has reached.
const REPEATING_FACTOR: u32 = 1;
/// The work below which no checkpoint is worth its restore.
const MIN_WORK: Duration = Duration::from_millis(20);

/// A request that only a tape has responded to.
struct Skipped {
    program: u32,
    request: Request,
    /// `None` for a silent request.
    record: Option<Record>,
    /// The position after the request and its answers.
    position: Position,
}

#[derive(Default)]
struct State {
    /// The live programs by number. Empty while the tapes respond.
    programs: BTreeMap<u32, LiveProgram>,
    /// The programs that the caller has, and the number of all since the root.
    running: u32,
    started: u32,
    /// The position at which the first of these programs started, and the current one. `None` after the tape has ended.
    tape: Option<(Position, Position)>,
    /// The requests since the root, if no program is live.
    skipped: Option<Vec<Skipped>>,
    /// The encoded records that are not stored yet.
    records: Vec<(Position, Vec<u8>)>,
    /// Held from the first request that no tape has, until the recording ends.
    claim: Option<Claim>,
    /// The CPU time of the steps since the latest checkpoint, and the latest estimate of the time that another takes.
    work: Duration,
    checkpoint_cost: Duration,
    /// The latest checkpoint of this run if no run has needed it yet, and the work that it saves.
    speculative: Option<(Position, Duration)>,
    /// Whether the latest request was a step.
    is_between_steps: bool,
}

impl State {
    /// The CPU time of the tracer's thread and of the live programs. Unlike real time, it does not grow with the load on the machine.
    fn cpu_time(&self) -> Duration {
        own_cpu_time() + self.programs.values().map(LiveProgram::cpu_time).sum::<Duration>()
    }
}

/// The programs of one overlay.
pub struct Player {
    cache: Cache,
    /// The overlay without this player. Its files lack the changes of the skipped requests.
    overlay: Overlay,
    /// Whether new steps are added to the tape.
    pub is_recording: Cell<bool>,
    /// The originals that the skipped requests have copied.
    new_copies: RefCell<Vec<PathBuf>>,
    state: RefCell<State>,
}

fn differs() -> Error {
    io::Error::other("a program did not repeat its recorded steps").into()
}

impl Player {
    pub fn new(cache: Cache, overlay: Overlay) -> Player {
        Player {
            cache,
            overlay,
            is_recording: Cell::new(true),
            new_copies: RefCell::default(),
            state: RefCell::default(),
        }
    }

    pub fn has_copied(&self, original: &Path) -> bool {
        self.overlay.has_copied(original) || self.new_copies.borrow().iter().any(|it| it == original)
    }

    /// Brings the files up to date, and ends the tape, because the caller is about to use them.
    pub fn expose_files(&self) {
        let state = &mut *self.state.borrow_mut();
        // After an error, the cache's usage tells the caller to discard the run.
        _ = self.catch_up(state);
        self.end_tape(state);
    }

    /// Starts a program, and returns its number.
    pub fn start(&self, request: Request) -> Result<u32, Error> {
        if self.state.borrow().running == 0 {
            self.expose_files();
            let root = Position::of_files(&self.overlay.tree()).ok();
            let root = root.filter(|root| self.cache.load_tapes(*root).is_ok());
            self.state.replace(State { tape: root.zip(root), skipped: root.map(|_| Vec::new()), ..State::default() });
        }
        let program = self.state.borrow().started;
        self.send(program, request, None)?;
        let mut state = self.state.borrow_mut();
        (state.running, state.started) = (state.running + 1, program + 1);
        Ok(program)
    }

    pub fn kill(&self, program: u32) {
        _ = self.send(program, Request::Kill, None);
        let state = &mut *self.state.borrow_mut();
        state.programs.remove(&program);
        state.running -= 1;
        if state.running == 0 {
            self.store_records(state);
            state.claim = None;
        }
    }

    /// See [`LiveProgram::take_outputs`]. A step that a tape has did not fail, and so leaves none.
    pub fn take_outputs(&self, program: u32) -> Vec<Output> {
        self.state.borrow_mut().programs.get_mut(&program).map(LiveProgram::take_outputs).unwrap_or_default()
    }

    pub fn send(&self, program: u32, request: Request, mut watcher: Option<Watcher<'_>>) -> Result<Response, Error> {
        let state = &mut *self.state.borrow_mut();
        let position = state.tape.and_then(|(_, before)| before.after_request(program, &request).ok());
        let mut answered = Vec::new();
        if let Some((skipped, position)) = state.skipped.as_mut().zip(position) {
            let mut record = if request.is_silent() { None } else { self.play(position, &mut answered, &mut watcher) };
            if record.is_none() && !request.is_silent() && answered.is_empty() && self.is_recording.get() {
                let claim = self.cache.claim(position);
                state.tape.inspect(|(root, _)| _ = self.cache.load_tapes(*root));
                record = self.play(position, &mut answered, &mut watcher);
                state.claim = claim.filter(|_| record.is_none());
            }
            if request.is_silent() || record.is_some() {
                let response = record.as_ref().map_or(Response::Nothing, |record| record.response.clone());
                let position = position.after_answers(&answered);
                skipped.push(Skipped { program, request, record, position });
                state.tape = state.tape.map(|(root, _)| (root, position));
                return Ok(response);
            }
        }
        self.catch_up(state)?;
        let position = position.filter(|_| self.is_recording.get());
        if position.is_none() {
            self.end_tape(state);
        } else if state.is_between_steps && matches!(request, Request::Input(_) | Request::Connect { .. }) {
            // Runs begin to differ at an input.
            state.tape.inspect(|(_, before)| self.save_if_worthwhile(state, *before, RECORDING_FACTOR));
        }
        if position.is_none() && answered.is_empty() {
            return self.execute(state, program, &request, watcher);
        }
        let record =
            self.record(state, program, &request, (answered, false), watcher).inspect_err(|_| self.end_tape(state))?;
        match position.zip(encode(&record).ok()) {
            Some((position, bytes)) => {
                state.records.extend((!request.is_silent()).then_some((position, bytes)));
                state.tape = state.tape.map(|(root, _)| (root, position.after_answers(&record.exchanges)));
            }
            None => self.end_tape(state),
        }
        Ok(record.response)
    }

    /// Asks the caller the recorded questions of a request. Returns the record that has the caller's answers, if any has.
    fn play(
        &self,
        position: Position,
        answered: &mut Vec<Exchange>,
        watcher: &mut Option<Watcher<'_>>,
    ) -> Option<Record> {
        let (mut records, device) = (self.cache.records(position), self.overlay.tree().disk.device.clone());
        while let Some(Exchange { question, .. }) = records.first()?.exchanges.get(answered.len()) {
            if let Question::Copied(copied) = question {
                self.new_copies.borrow_mut().extend_from_slice(copied);
            }
            let exchange = Exchange { answer: question.ask(&*device, watcher), question: question.clone() };
            records.retain(|record| record.exchanges.get(answered.len()) == Some(&exchange));
            answered.push(exchange);
        }
        let (record, mut tree) = (records.swap_remove(0), self.overlay.tree());
        record.accesses.iter().for_each(|(path, access)| tree.accesses.add(path, *access));
        self.cache.usage().replayed += 1;
        Some(record)
    }

    /// Creates the live programs at the current position, unless they exist.
    fn catch_up(&self, state: &mut State) -> Result<(), Error> {
        let Some(skipped) = state.skipped.take() else { return Ok(()) };
        let accesses = self.overlay.tree().accesses.untaken().len();
        let result = self.repeat(state, skipped);
        // The caller has got these paths from the tape.
        self.overlay.tree().accesses.untaken().truncate(accesses);
        self.new_copies.take();
        result.inspect_err(|error| {
            self.cache.usage().mismatch.get_or_insert(error.to_string());
            state.tape = None;
            state.programs.clear();
        })
    }

    fn repeat(&self, state: &mut State, skipped: Vec<Skipped>) -> Result<(), Error> {
        // Other runs share the way up to the last record, and not the inputs after it.
        let (last_shared, mut first) = (skipped.iter().rposition(|it| it.record.is_some()), 0);
        let positions: Vec<Position> = skipped.iter().map(|it| it.position).collect();
        if let Some((index, checkpoint)) = self.cache.last_checkpoint(&positions)? {
            let restored = LiveProgram::restore(&checkpoint, length_of(&checkpoint)?, &self.overlay);
            let restored =
                restored.map_err(|error| io::Error::other(format!("cannot restore a checkpoint: {error}")))?;
            let is_killed = |program| {
                skipped[..=index].iter().any(|it| it.program == program && matches!(it.request, Request::Kill))
            };
            state.programs.insert((0..).find(|program| !is_killed(*program)).expect("the range is endless"), restored);
            self.cache.usage().restored += 1;
            first = index + 1;
        }
        for (index, Skipped { program, request, record, position }) in skipped.into_iter().enumerate().skip(first) {
            let (exchanges, response) =
                record.map_or((Vec::new(), Response::Nothing), |it| (it.exchanges, it.response));
            if self.record(state, program, &request, (exchanges, true), None)?.response != response {
                return Err(differs());
            }
            if Some(index) == last_shared {
                self.save_if_worthwhile(state, position, REPEATING_FACTOR);
            }
        }
        Ok(())
    }

    /// Executes a request of which the caller has answered some questions, or with `is_complete` all.
    fn record(
        &self,
        state: &mut State,
        program: u32,
        request: &Request,
        (answered, is_complete): (Vec<Exchange>, bool),
        mut watcher: Option<Watcher<'_>>,
    ) -> Result<Record, Error> {
        let mut tree = self.overlay.tree();
        let device = tree.disk.device.clone();
        let accesses = tree.accesses.untaken().len();
        let mut reported_copies = tree.copied.len();
        drop(tree);
        let dialogue = Rc::new(Dialogue::new(device.clone(), answered, is_complete));
        let mut report_changes = || {
            let tree = self.overlay.tree();
            let copied = tree.copied[reported_copies..].to_vec();
            reported_copies = tree.copied.len();
            if !copied.is_empty() {
                dialogue.ask(Question::Copied(copied), &mut None);
            }
        };
        let mut watch = |action| {
            report_changes();
            if dialogue.ask(Question::Action(action), &mut watcher) == 0 {
                ControlFlow::Continue(())
            } else {
                ControlFlow::Break(())
            }
        };
        self.overlay.set_device(dialogue.clone());
        let began = state.cpu_time();
        let response = self.execute(state, program, request, Some(&mut watch));
        // A process that has ended takes its time with it.
        state.work += state.cpu_time().saturating_sub(began);
        self.overlay.set_device(device);
        report_changes();
        let Some(exchanges) = dialogue.finish() else {
            self.cache.usage().mismatch.get_or_insert(differs().to_string());
            return Err(differs());
        };
        Ok(Record {
            exchanges,
            response: response?,
            accesses: self.overlay.tree().accesses.untaken()[accesses..].to_vec(),
        })
    }

    /// Passes a request to a live program.
    fn execute(
        &self,
        state: &mut State,
        number: u32,
        request: &Request,
        watcher: Option<Watcher<'_>>,
    ) -> Result<Response, Error> {
        state.is_between_steps = matches!(request, Request::Step { .. });
        if let Request::Start { options, identity } = request {
            state.programs.insert(number, LiveProgram::start(options, &self.overlay, identity)?);
        }
        let program = state.programs.get_mut(&number).ok_or_else(differs)?;
        match request {
            Request::Start { .. } => {}
            Request::Input(input) => program.input(input.clone()),
            Request::SyncFiles => self.overlay.tree().disk.sync_all(),
            Request::Kill => _ = state.programs.remove(&number),
            Request::Connect { host, port } => return Ok(Response::Connected(program.connect_from(host, *port))),
            Request::Step { clock, is_watched } => {
                let step = program.run(*clock, watcher.filter(|_| *is_watched));
                if let Some(path) = self.overlay.tree().changed_outside.take() {
                    let reason = format!("a program has changed {}, which is in a shared folder", path.display());
                    self.cache.usage().mismatch.get_or_insert(reason);
                }
                return Ok(Response::Step(Box::new(StepResult {
                    step: step?,
                    sockets: program.report_sockets(),
                    unseeded_files: program.take_unseeded_files(),
                    unsignalled_child: program.take_unsignalled_child(),
                })));
            }
        }
        Ok(Response::Nothing)
    }

    /// Saves the only program, if the work since the latest checkpoint is `factor` times that of saving.
    fn save_if_worthwhile(&self, state: &mut State, position: Position, factor: u32) {
        let is_worthwhile = |state: &State| state.work > MIN_WORK.max(state.checkpoint_cost) * factor;
        if state.programs.len() != 1 || !is_worthwhile(state) {
            return;
        }
        let bytes;
        (bytes, state.checkpoint_cost) = state.programs.values().next().expect("there is one").checkpoint_cost();
        if is_worthwhile(state) {
            let program = state.programs.values_mut().next().expect("there is one");
            // A later run most likely needs the last checkpoint of a recording, which so replaces those before it.
            let work = state.work + state.speculative.map_or(Duration::ZERO, |(_, work)| work);
            match self.cache.add_checkpoint(position, bytes, work, &mut |output| program.save(output)) {
                Ok(()) => {
                    state.speculative.inspect(|(earlier, _)| self.cache.demote(*earlier));
                    state.speculative = (factor == RECORDING_FACTOR).then_some((position, work));
                }
                Err(error) => self.cache.usage().refusal = Some(error.to_string()),
            }
            state.work = Duration::ZERO;
            self.store_records(state);
        }
    }

    fn end_tape(&self, state: &mut State) {
        self.store_records(state);
        (state.tape, state.claim) = (None, None);
    }

    fn store_records(&self, state: &mut State) {
        let records = std::mem::take(&mut state.records);
        if let Some((root, _)) = state.tape.filter(|_| !records.is_empty())
            && let Err(error) = self.cache.add_tape(root, &records)
        {
            self.cache.usage().refusal = Some(error.to_string());
        }
    }
}
