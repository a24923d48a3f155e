//! Writes a run's events to disk while the run goes on, so that no process holds them all.
//!
//! The events go to a temporary file without a name, so a run that is killed leaves nothing behind. After the run,
//! that file is copied to each trace file.

use std::fs::File;
use std::io::{self, Seek};
use std::path::Path;
use std::sync::mpsc::sync_channel;
use std::thread::{self, JoinHandle};

use plan::Plan;
use results::explanation::is_needed_for_steps;
use sim::Outcome;
use sorted::Set;
use trace::{Event, EventId, EventKind, EventSink, Header, TraceReader, TraceWriter};

use crate::build;
use crate::files::output::{Kind, OutputFile};

/// The number of chunks of events by which the run may be ahead of the writing thread.
const MAX_WAITING_CHUNKS: usize = 4;

/// The number of events above which a trace is not read back for the steps of its explanation. `show --why` still finds them.
const MAX_READ_EVENTS: u64 = 3_000_000;

/// A thread that serializes and compresses the events of one run.
pub struct SpoolWriter {
    sink: EventSink,
    thread: JoinHandle<io::Result<Spool>>,
}

impl SpoolWriter {
    /// Starts to write to a temporary file in `folder`.
    pub fn start(folder: &Path, plan: &Plan) -> io::Result<SpoolWriter> {
        SpoolWriter::with_file(tempfile::tempfile_in(folder)?, plan)
    }

    fn with_file(file: File, plan: &Plan) -> io::Result<SpoolWriter> {
        let header = Header::new(&plan.name, plan.seed, plan.document().masked(), build::commit());
        let (sink, chunks) = sync_channel(MAX_WAITING_CHUNKS);
        let hide_secrets = sim::hide_secrets(plan);
        let chunks = chunks.into_iter().map(move |mut chunk: Vec<Event>| {
            hide_secrets(&mut chunk);
            chunk
        });
        let thread = thread::Builder::new().name("trace".into()).spawn(|| write_chunks(file, header, chunks))?;
        Ok(SpoolWriter { sink, thread })
    }

    /// Returns the sink to which the run sends its events.
    pub fn sink(&self) -> EventSink {
        self.sink.clone()
    }

    /// Waits until the events of the finished run are written.
    pub fn finish(self) -> io::Result<Spool> {
        // An empty chunk ends the stream, because a world that has panicked may never drop its sink.
        let _ = self.sink.send(Vec::new());
        self.thread.join().map_err(|_| io::Error::other("the thread that writes the trace panicked"))?
    }
}

fn write_chunks(file: File, header: Header, chunks: impl Iterator<Item = Vec<Event>>) -> io::Result<Spool> {
    let mut writer = TraceWriter::new(file, &header, true)?;
    let (mut events, mut violations) = (0, 0);
    let mut cited = Set::new();
    for chunk in chunks.take_while(|chunk| !chunk.is_empty()) {
        writer.lines(&trace::lines_of(&chunk))?;
        events += chunk.len() as u64;
        for event in &chunk {
            if let EventKind::Violation { evidence, .. } = &event.kind {
                violations += 1;
                cited.extend(evidence.iter().copied().chain([event.cause]));
            }
        }
    }
    Ok(Spool { file: writer.finish()?, header, events, violations, cited })
}

/// Returns a sink that discards its events at once, for a run that records a trace and writes no file.
pub fn discarding_sink() -> EventSink {
    sync_channel(0).0
}

/// The kind of a trace's file.
pub const TRACE_FILE: Kind = Kind("a trace", |file| File::open(file).is_ok_and(|file| TraceReader::new(file).is_ok()));

/// The compressed trace of a finished run, in a temporary file.
pub struct Spool {
    file: File,
    /// The file's header, which was written before the run.
    header: Header,
    events: u64,
    /// The number of violations among the events.
    pub violations: usize,
    /// The causes and the evidence of the violations.
    cited: Set<EventId>,
}

impl Spool {
    /// Reads the events that the steps of an explanation need, without the texts of records.
    pub fn read_for_steps(&self) -> io::Result<Vec<Event>> {
        let mut events = Vec::new();
        if self.events > MAX_READ_EVENTS {
            return Ok(events);
        }
        let mut spooled = &self.file;
        spooled.rewind()?;
        for event in TraceReader::new(spooled).map_err(io::Error::other)? {
            let mut event = event.map_err(io::Error::other)?;
            if let EventKind::RecordSent { text, .. } | EventKind::MessagePublished { text, .. } = &mut event.kind
                && !self.cited.contains(&event.id)
            {
                text.0 = None;
            }
            if is_needed_for_steps(&event.kind) || self.cited.contains(&event.id) {
                events.push(event);
            }
        }
        Ok(events)
    }

    /// Creates or replaces a trace file.
    pub fn copy_to(&self, path: &Path, plan: &Plan, outcome: &Outcome) -> io::Result<()> {
        // The number of events that a ring has dropped and the hashes of a program's files are known only now.
        let header =
            Header { dropped: outcome.record.events - self.events, ..outcome.trace_header(plan, build::commit()) };
        let compressed = path.extension().is_some_and(|extension| extension == "zst");
        let (mut spooled, mut out) = (&self.file, OutputFile::create(path, TRACE_FILE)?);
        spooled.rewind()?;
        if compressed && header == self.header {
            io::copy(&mut spooled, &mut out)?;
        } else {
            let mut writer = TraceWriter::new(&mut out, &header, compressed)?;
            writer.copy_lines(TraceReader::new(spooled).map_err(io::Error::other)?)?;
            writer.finish()?;
        }
        out.commit()
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use sim::RunRequest;
    use trace::Mode;

    use super::*;

    /// A plan whose run has several chunks of events.
    fn plan() -> Plan {
        let text = r#"
            schema = 1
            name = "spool"
            intent = "Sends some messages."
            cluster = { system = "activemq", brokers = 1 }
            queue = [{ name = "mail" }]
            producer = [{ name = "shop", queue = "mail", rate = "50/s" }]
            consumer = [{ name = "mailer", queues = ["mail"] }]
            phases = { warmup = "3s", chaos = "3s", settle = "4s" }
        "#;
        scenario::Scenario::parse("spool.toml", text, &Default::default()).unwrap().resolve(1, None).unwrap()
    }

    fn run_streamed(plan: &Plan, writer: &SpoolWriter) -> Outcome {
        sim::run(plan, RunRequest { trace: Mode::Full, sink: Some(writer.sink()), ..RunRequest::default() }).unwrap()
    }

    #[test]
    fn a_streamed_trace_equals_the_one_written_from_memory_also_with_a_changed_header() {
        let (folder, plan) = (tempfile::tempdir().unwrap(), plan());
        let kept = sim::run(&plan, RunRequest { trace: Mode::Full, ..RunRequest::default() }).unwrap();
        let writer = SpoolWriter::start(folder.path(), &plan).unwrap();
        let streamed = run_streamed(&plan, &writer);
        assert!(streamed.events.is_empty() && kept.events.len() > 5_000, "{}", kept.events.len());
        let spool = writer.finish().unwrap();
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 0, "the temporary file has no name");
        let mut changed = plan.clone();
        changed.intent = "Another header.".into();
        for (name, plan) in [("same.jsonl.zst", &plan), ("changed.jsonl.zst", &changed), ("plain.jsonl", &plan)] {
            let header = kept.trace_header(plan, build::commit());
            let mut expected = TraceWriter::new(Vec::new(), &header, name.ends_with("zst")).unwrap();
            kept.events.iter().for_each(|event| expected.event(event).unwrap());
            let path = folder.path().join(name);
            spool.copy_to(&path, plan, &streamed).unwrap();
            assert!(fs::read(path).unwrap() == expected.finish().unwrap(), "{name}");
        }
    }

    #[test]
    fn a_write_error_is_returned_after_the_run() {
        let (file, plan) = (tempfile::NamedTempFile::new().unwrap(), plan());
        let read_only = File::open(file.path()).unwrap();
        let writer = SpoolWriter::with_file(read_only, &plan).unwrap();
        run_streamed(&plan, &writer);
        assert!(writer.finish().is_err());
    }

    #[test]
    fn the_writer_finishes_although_a_sink_is_still_open() {
        let folder = tempfile::tempdir().unwrap();
        let writer = SpoolWriter::start(folder.path(), &plan()).unwrap();
        let _leaked = writer.sink();
        assert_eq!(writer.finish().unwrap().events, 0);
    }
}
