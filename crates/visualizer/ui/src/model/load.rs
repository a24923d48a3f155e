//! Loads a trace in the background. One thread reads chunks of lines, two parse them, and another builds the model.
//! `in_steps` does the same without threads.

mod in_steps;

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{BufRead, BufReader, Read};
use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, TryRecvError, channel, sync_channel};
use std::sync::{Arc, Mutex};
use std::thread;

use trace::{Event, EventId, Header, TraceError, TraceReader};

use self::in_steps::StepLoader;
use super::record::read_verdict;
use super::{Follower, Model};

/// Large enough that passing a chunk between threads is cheap, and small enough for smooth progress.
const CHUNK_BYTES: usize = 1 << 20;
const PARSER_THREADS: usize = 2;
/// The number of chunks queued between two threads, which bounds memory use.
const QUEUE_CAPACITY: usize = 4;
/// A longer line cannot be an event, and ends reading.
const MAX_LINE_BYTES: usize = 64 << 20;

/// The reason why a file cannot be opened at all.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LoadError(pub String);

impl std::fmt::Display for LoadError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for LoadError {}

/// The progress of a load.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Progress {
    /// Bytes read from the file.
    pub bytes: u64,
    /// The file's size in bytes, or 0 if unknown.
    pub total: u64,
    /// Events read.
    pub events: u64,
}

impl Progress {
    /// The fraction of the file that was read, from 0 to 1.
    pub fn fraction(&self) -> f32 {
        if self.total == 0 { 0.0 } else { (self.bytes as f32 / self.total as f32).min(1.0) }
    }
}

#[derive(Default)]
struct Counters {
    bytes: AtomicU64,
    total: AtomicU64,
    events: AtomicU64,
    cancelled: AtomicBool,
}

/// The result of a load.
pub struct Loaded {
    /// The indexed trace.
    pub model: Model,
    /// Follows the file as it grows. `None` for a compressed file.
    pub follower: Option<Follower>,
}

/// A load in progress. Dropping it cancels the load.
pub struct Loading {
    counters: Arc<Counters>,
    worker: Mutex<Worker>,
}

enum Worker {
    Thread(Receiver<Result<Loaded, LoadError>>),
    /// Works during each call of [`Loading::poll`].
    Steps(Box<StepLoader>),
}

/// Starts loading a file.
pub fn load(path: &Path) -> Loading {
    let counters = Arc::new(Counters::default());
    let (sender, receiver) = channel();
    let (thread_counters, path) = (Arc::clone(&counters), path.to_owned());
    thread::spawn(move || {
        // The receiver is gone if the load was dropped.
        let _ = sender.send(load_file(&path, &thread_counters));
    });
    Loading { counters, worker: Mutex::new(Worker::Thread(receiver)) }
}

/// Starts loading a trace from memory, without a thread. `verdict` is the text of its `verdict.json`.
pub(crate) fn load_in_steps(trace: Arc<[u8]>, verdict: Option<String>) -> Result<Loading, LoadError> {
    let counters = Arc::new(Counters::default());
    let loader = StepLoader::new(trace, verdict, Arc::clone(&counters))?;
    Ok(Loading { counters, worker: Mutex::new(Worker::Steps(Box::new(loader))) })
}

impl Loading {
    /// The bytes and events read so far.
    pub fn progress(&self) -> Progress {
        let read_counter = |counter: &AtomicU64| counter.load(Ordering::Relaxed);
        Progress {
            bytes: read_counter(&self.counters.bytes),
            total: read_counter(&self.counters.total),
            events: read_counter(&self.counters.events),
        }
    }

    /// Takes the result, or returns `None` if the load is still running.
    pub fn poll(&mut self) -> Option<Result<Loaded, LoadError>> {
        match self.worker.get_mut().unwrap_or_else(std::sync::PoisonError::into_inner) {
            Worker::Thread(receiver) => match receiver.try_recv() {
                Ok(result) => Some(result),
                Err(TryRecvError::Empty) => None,
                Err(TryRecvError::Disconnected) => Some(Err(stopped())),
            },
            Worker::Steps(loader) => loader.step(),
        }
    }

    /// Waits for the result.
    ///
    /// # Errors
    /// If the file cannot be read, or is not a trace that this build supports.
    pub fn wait(self) -> Result<Loaded, LoadError> {
        match &mut *self.worker.lock().unwrap_or_else(std::sync::PoisonError::into_inner) {
            Worker::Thread(receiver) => receiver.recv().unwrap_or_else(|_| Err(stopped())),
            Worker::Steps(loader) => loop {
                if let Some(result) = loader.step() {
                    return result;
                }
            },
        }
    }

    /// Stops the load. The result contains the events read so far.
    pub fn cancel(&self) {
        self.counters.cancelled.store(true, Ordering::Relaxed);
    }
}

fn stopped() -> LoadError {
    LoadError("loading stopped unexpectedly".into())
}

impl Drop for Loading {
    fn drop(&mut self) {
        self.cancel();
    }
}

/// Parses a whole trace from memory.
///
/// # Errors
/// If `bytes` is not a trace that this build supports.
pub fn parse_bytes(bytes: &[u8]) -> Result<Model, LoadError> {
    let counters = Counters::default();
    counters.total.store(bytes.len() as u64, Ordering::Relaxed);
    read(bytes, &counters).map(|(model, _)| model)
}

fn load_file(path: &PathBuf, counters: &Counters) -> Result<Loaded, LoadError> {
    let fail = |error: std::io::Error| LoadError(format!("{}: {error}", path.display()));
    let file = File::open(path).map_err(fail)?;
    let metadata = file.metadata().map_err(fail)?;
    if metadata.is_dir() {
        return Err(LoadError(format!("{} is a folder; open a trace file in it", path.display())));
    }
    counters.total.store(metadata.len(), Ordering::Relaxed);
    let (mut model, end) = read(file, counters).map_err(|error| LoadError(format!("{}: {error}", path.display())))?;
    if let Some(verdict) = path.parent().and_then(read_verdict) {
        model.set_verdict(&verdict);
    }
    let follower = end.map(|end| Follower::new(path.clone(), end));
    Ok(Loaded { model, follower })
}

/// The position up to which an uncompressed file was read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ReadPosition {
    /// The byte after the last whole line.
    pub(crate) byte: u64,
    /// The number of lines read.
    pub(crate) line: u64,
    /// The id of the last event read.
    pub(crate) last: EventId,
}

impl ReadPosition {
    /// The bytes of the header are added when reading ends.
    const AFTER_HEADER: ReadPosition = ReadPosition { byte: 0, line: 1, last: EventId::ROOT };
}

/// Counts the bytes read.
struct CountingReader<R, C> {
    inner: R,
    counters: C,
}

impl<R: Read, C: Deref<Target = Counters>> Read for CountingReader<R, C> {
    fn read(&mut self, into: &mut [u8]) -> std::io::Result<usize> {
        let count = self.inner.read(into)?;
        self.counters.bytes.fetch_add(count as u64, Ordering::Relaxed);
        Ok(count)
    }
}

/// A run of whole lines.
struct Chunk {
    index: usize,
    bytes: Vec<u8>,
    /// `Some` for the last chunk, with the read error if there was one.
    end: Option<Option<std::io::Error>>,
}

/// A chunk's events, up to the first invalid line.
struct ParsedChunk {
    events: Vec<Event>,
    bytes: usize,
    problem: Option<LineError>,
}

/// An error in a line whose number is not known yet.
enum LineError {
    /// The file ends in the middle of the line.
    Truncated,
    /// The line is not a valid event.
    Line { column: usize, reason: String },
    /// Reading the line failed.
    Unreadable(std::io::Error),
}

impl LineError {
    fn at(self, line: u64, complete: u64) -> TraceError {
        match self {
            LineError::Truncated => TraceError::Truncated { line, complete },
            LineError::Line { column, reason } => TraceError::Line { line, column, reason },
            LineError::Unreadable(source) => TraceError::Read { line, source },
        }
    }
}

/// Reads a trace. For an uncompressed one, also returns the position at which reading ended.
fn read(input: impl Read + Send, counters: &Counters) -> Result<(Model, Option<ReadPosition>), LoadError> {
    let OpenTrace { header, header_bytes, is_compressed, mut chunks } =
        open(CountingReader { inner: input, counters })?;
    let (mut model, mut end, problem) = thread::scope(|scope| {
        let (to_parsers, unparsed) = sync_channel::<Chunk>(QUEUE_CAPACITY);
        let unparsed = Arc::new(Mutex::new(unparsed));
        let (to_index, parsed) = sync_channel::<(usize, ParsedChunk)>(QUEUE_CAPACITY);
        for _ in 0..PARSER_THREADS {
            let (unparsed, to_index) = (Arc::clone(&unparsed), to_index.clone());
            scope.spawn(move || parse_chunks(&unparsed, &to_index));
        }
        // Only the parsers may hold these, so that the channels close when the parsers exit.
        drop((unparsed, to_index));
        scope.spawn(move || {
            loop {
                let chunk = chunks.read(counters);
                let is_last = chunk.end.is_some();
                if to_parsers.send(chunk).is_err() || is_last {
                    return;
                }
            }
        });
        build_model(header, &parsed, counters)
    });
    model.finish_reading(describe_problem(problem, is_compressed)?);
    end.byte += header_bytes;
    Ok((model, if is_compressed { None } else { Some(end) }))
}

/// Describes the error after which the earlier events are shown. The checksum of a compressed file is at its end, so any error but a
/// truncation means that those events may be wrong too.
fn describe_problem(problem: Option<TraceError>, is_compressed: bool) -> Result<Option<String>, LoadError> {
    match problem {
        Some(error) if is_compressed && !matches!(error, TraceError::Truncated { .. }) => {
            Err(LoadError(error.to_string()))
        }
        problem => Ok(problem.map(|error| error.to_string())),
    }
}

/// A trace whose first line has been read.
struct OpenTrace<'a> {
    header: Header,
    header_bytes: u64,
    is_compressed: bool,
    chunks: ChunkReader<'a>,
}

fn open<'a>(input: impl Read + Send + 'a) -> Result<OpenTrace<'a>, LoadError> {
    let load_error = |error: TraceError| LoadError(error.to_string());
    let failed = |source| load_error(TraceError::Read { line: 1, source });
    let mut input = BufReader::with_capacity(1 << 16, input);
    let is_compressed = trace::is_compressed(input.fill_buf().map_err(failed)?);
    let mut input: Box<dyn Read + Send + 'a> =
        if is_compressed { Box::new(trace::decompress(input).map_err(failed)?) } else { Box::new(input) };
    let (head, rest) = first_line(&mut input).map_err(failed)?;
    let header = TraceReader::new(head.as_slice()).map_err(load_error)?.header().clone();
    let chunks = ChunkReader { input, rest, count: 0 };
    Ok(OpenTrace { header, header_bytes: head.len() as u64, is_compressed, chunks })
}

/// Returns the first line and the bytes that were read beyond it.
fn first_line(input: &mut dyn Read) -> std::io::Result<(Vec<u8>, Vec<u8>)> {
    let mut bytes = Vec::new();
    let mut buffer = vec![0; 1 << 16];
    loop {
        let scanned = bytes.len();
        let count = input.read(&mut buffer)?;
        bytes.extend_from_slice(&buffer[..count]);
        if let Some(end) = bytes[scanned..].iter().position(|byte| *byte == b'\n') {
            let rest = bytes.split_off(scanned + end + 1);
            return Ok((bytes, rest));
        }
        if count == 0 || bytes.len() > MAX_LINE_BYTES {
            return Ok((bytes, Vec::new()));
        }
    }
}

/// Splits the events of a trace into chunks.
struct ChunkReader<'a> {
    input: Box<dyn Read + Send + 'a>,
    /// The bytes that were read beyond the last chunk.
    rest: Vec<u8>,
    /// The number of chunks so far.
    count: usize,
}

impl ChunkReader<'_> {
    fn read(&mut self, counters: &Counters) -> Chunk {
        let mut bytes = std::mem::take(&mut self.rest);
        // A line longer than a chunk makes the chunk longer.
        let (lines, end) = loop {
            bytes.reserve(CHUNK_BYTES);
            let scanned = bytes.len();
            let result = self.input.by_ref().take(CHUNK_BYTES as u64).read_to_end(&mut bytes);
            let ended =
                result.as_ref().is_ok_and(|count| *count < CHUNK_BYTES) || counters.cancelled.load(Ordering::Relaxed);
            if result.is_err() || ended {
                break (bytes.len(), Some(result.err()));
            }
            if let Some(last) = bytes[scanned..].iter().rposition(|byte| *byte == b'\n') {
                break (scanned + last + 1, None);
            }
            if bytes.len() > MAX_LINE_BYTES {
                break (bytes.len(), Some(None));
            }
        };
        self.rest = bytes.split_off(lines);
        self.count += 1;
        Chunk { index: self.count - 1, bytes, end }
    }
}

fn parse_chunks(chunks: &Mutex<Receiver<Chunk>>, to_index: &SyncSender<(usize, ParsedChunk)>) {
    loop {
        let next = chunks.lock().unwrap_or_else(std::sync::PoisonError::into_inner).recv();
        let Ok(chunk) = next else { return };
        if to_index.send((chunk.index, parse_chunk(chunk))).is_err() {
            return;
        }
    }
}

fn parse_chunk(chunk: Chunk) -> ParsedChunk {
    let mut parsed = parse_lines(&chunk.bytes, chunk.end.is_some());
    if let (None | Some(LineError::Truncated), Some(error)) = (&parsed.problem, chunk.end.flatten()) {
        let is_truncated = error.kind() == std::io::ErrorKind::UnexpectedEof;
        parsed.problem = Some(if is_truncated { LineError::Truncated } else { LineError::Unreadable(error) });
    }
    parsed
}

/// Parses whole lines. With `at_end`, the last one may be truncated.
fn parse_lines(bytes: &[u8], at_end: bool) -> ParsedChunk {
    let mut parsed = ParsedChunk { events: Vec::with_capacity(bytes.len() / 120), bytes: 0, problem: None };
    for text in bytes.split_inclusive(|byte| *byte == b'\n') {
        // `from_slice` checks the UTF-8 of each string by itself, which is slower than checking the line.
        match str::from_utf8(text).map_or_else(|_| serde_json::from_slice(text), serde_json::from_str) {
            Ok(event) => parsed.events.push(event),
            Err(_) if at_end && !text.ends_with(b"\n") => {
                parsed.problem = Some(LineError::Truncated);
                break;
            }
            Err(error) => {
                let message = error.to_string();
                let reason = message.rfind(" at line ").map_or(message.as_str(), |end| &message[..end]).to_owned();
                parsed.problem = Some(LineError::Line { column: error.column(), reason });
                break;
            }
        }
        parsed.bytes += text.len();
    }
    parsed
}

/// Puts the parsed chunks in order, checks ids and causes, and builds the model.
fn build_model(
    header: Header,
    parsed: &Receiver<(usize, ParsedChunk)>,
    counters: &Counters,
) -> (Model, ReadPosition, Option<TraceError>) {
    let mut model = Model::empty(header);
    let mut end = ReadPosition::AFTER_HEADER;
    let mut out_of_order = BTreeMap::new();
    let mut next_chunk = 0;
    while let Ok((index, chunk)) = parsed.recv() {
        out_of_order.insert(index, chunk);
        while let Some(chunk) = out_of_order.remove(&next_chunk) {
            next_chunk += 1;
            let problem = append_chunk(&mut model, chunk, &mut end);
            counters.events.store(model.len() as u64, Ordering::Relaxed);
            reserve(&mut model, counters, next_chunk);
            if problem.is_some() {
                return (model, end, problem);
            }
        }
    }
    (model, end, None)
}

/// After a few chunks, estimates the number of events from the file's size and allocates once, to avoid repeated
/// doubling.
fn reserve(model: &mut Model, counters: &Counters, chunks: usize) {
    let (bytes, total) = (counters.bytes.load(Ordering::Relaxed), counters.total.load(Ordering::Relaxed));
    if chunks == 8 && bytes > 0 {
        let expected = model.len() as u128 * u128::from(total) * 21 / (u128::from(bytes) * 20);
        model.reserve(usize::try_from(expected).unwrap_or(0).min(40_000_000));
    }
}

/// Appends a chunk's valid events to the model, and returns the error that follows them, if any. All earlier lines must
/// have been events or the header.
fn append_chunk(model: &mut Model, chunk: ParsedChunk, end: &mut ReadPosition) -> Option<TraceError> {
    let ParsedChunk { mut events, bytes, problem } = chunk;
    let (valid, failure) = check_order(&events, end.line + 1, end.last, model.is_empty());
    if valid == events.len() {
        end.byte += bytes as u64;
    }
    events.truncate(valid);
    end.last = events.last().map_or(end.last, |event| event.id);
    end.line += valid as u64;
    model.append(events);
    failure.or(problem.map(|problem| problem.at(end.line + 1, model.len() as u64)))
}

/// Returns how many leading events have consecutive ids and earlier causes, and the error of the next one.
fn check_order(events: &[Event], first_line: u64, mut last: EventId, mut first: bool) -> (usize, Option<TraceError>) {
    for (index, event) in events.iter().enumerate() {
        let line = first_line + index as u64;
        let is_in_order = if first { event.id > last } else { Some(event.id.0) == last.0.checked_add(1) };
        if !is_in_order {
            return (index, Some(TraceError::OutOfOrder { line, found: event.id, last }));
        }
        if event.cause >= event.id {
            return (index, Some(TraceError::CauseInFuture { line, found: event.id, cause: event.cause }));
        }
        (last, first) = (event.id, false);
    }
    (events.len(), None)
}

/// Appends new whole lines of a followed file, and returns the number of events added.
pub(crate) fn append_lines(model: &mut Model, bytes: &[u8], end: &mut ReadPosition) -> usize {
    let before = model.len();
    // The last event may have been read before its newline was written.
    let bytes = match bytes.split_first() {
        Some((b'\n', rest)) => {
            end.byte += 1;
            rest
        }
        _ => bytes,
    };
    let parsed = parse_lines(bytes, false);
    let problem = append_chunk(model, parsed, end).map(|error| error.to_string());
    model.set_problem(problem);
    model.len() - before
}
