//! Loads a trace from memory in short steps. A web page has one thread, which must also draw and handle input.

use std::io::Cursor;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use web_time::Instant;

use super::{
    ChunkReader, Counters, CountingReader, LoadError, Loaded, ReadPosition, append_chunk, describe_problem, open,
    parse_chunk,
};
use crate::layout::grouped;
use crate::model::Model;

/// A million events take about 320 MB in a browser.
const MAX_EVENTS: usize = 1_000_000;
/// A step ends with the first chunk after this time.
const STEP: Duration = Duration::from_millis(80);

pub(super) struct StepLoader {
    chunks: ChunkReader<'static>,
    is_compressed: bool,
    counters: Arc<Counters>,
    /// `None` once it was returned.
    model: Option<Model>,
    position: ReadPosition,
    verdict: Option<String>,
    max_events: usize,
}

impl StepLoader {
    pub fn new(trace: Arc<[u8]>, verdict: Option<String>, counters: Arc<Counters>) -> Result<StepLoader, LoadError> {
        counters.total.store(trace.len() as u64, Ordering::Relaxed);
        let trace = open(CountingReader { inner: Cursor::new(trace), counters: Arc::clone(&counters) })?;
        Ok(StepLoader {
            chunks: trace.chunks,
            is_compressed: trace.is_compressed,
            counters,
            model: Some(Model::empty(trace.header)),
            position: ReadPosition::AFTER_HEADER,
            verdict,
            max_events: MAX_EVENTS,
        })
    }

    /// Reads for a moment. Returns the result when the trace has ended.
    pub fn step(&mut self) -> Option<Result<Loaded, LoadError>> {
        let Some(mut model) = self.model.take() else { return Some(Err(super::stopped())) };
        let start = Instant::now();
        while start.elapsed() < STEP {
            let chunk = self.chunks.read(&self.counters);
            let is_last = chunk.end.is_some();
            let problem = append_chunk(&mut model, parse_chunk(chunk), &mut self.position);
            self.counters.events.store(model.len() as u64, Ordering::Relaxed);
            if model.len() > self.max_events {
                return Some(Err(LoadError(format!(
                    "It has more than {} events, which is too many for a browser. Open it in the desktop app with `odradek view`.",
                    grouped(self.max_events as u64)
                ))));
            }
            if is_last || problem.is_some() {
                match describe_problem(problem, self.is_compressed) {
                    Ok(problem) => model.finish_reading(problem),
                    Err(error) => return Some(Err(error)),
                }
                if let Some(verdict) = &self.verdict {
                    model.set_verdict(verdict);
                }
                return Some(Ok(Loaded { model, follower: None }));
            }
        }
        self.model = Some(model);
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{EXAMPLE, EXAMPLE_VERDICT};

    fn load(trace: &[u8], max_events: usize) -> Result<Model, LoadError> {
        let loader = StepLoader::new(trace.into(), Some(EXAMPLE_VERDICT.to_owned()), Arc::default())?;
        let mut loader = StepLoader { max_events, ..loader };
        loop {
            if let Some(result) = loader.step() {
                return result.map(|loaded| loaded.model);
            }
        }
    }

    #[test]
    fn loading_in_steps_gives_the_events_and_the_verdict_of_loading_with_threads() {
        let model = load(EXAMPLE, MAX_EVENTS).unwrap();
        let expected = Model::example();
        assert!(model.events() == expected.events() && model.problem().is_none());
        assert_eq!(model.record(), expected.record());
    }

    #[test]
    fn a_trace_with_too_many_events_is_refused_with_the_command_that_opens_it() {
        let error = load(EXAMPLE, 1000).err().unwrap().0;
        assert!(error.contains("more than 1,000 events") && error.contains("odradek view"), "{error}");
    }

    #[test]
    fn a_trace_that_is_cut_off_keeps_its_first_events() {
        let model = load(&EXAMPLE[..EXAMPLE.len() / 4], MAX_EVENTS).unwrap();
        assert!(model.problem().is_some() && !model.is_empty());
    }
}
