//! Runs batches of jobs on worker processes that are kept between the batches.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::channel;

use crate::error::CliError;
use crate::worker::Worker;

/// Returns the value of `--jobs`, which is at least 1, or else the number of cores.
pub fn size(jobs: Option<usize>) -> usize {
    jobs.unwrap_or_else(|| std::thread::available_parallelism().map_or(1, usize::from)).max(1)
}

/// One or more worker processes.
pub struct WorkerPool(Vec<Worker>);

impl WorkerPool {
    /// Starts as many workers as `--jobs` says.
    pub fn start(jobs: Option<usize>) -> Result<WorkerPool, CliError> {
        (0..size(jobs)).map(|_| Worker::start()).collect::<Result<_, _>>().map(WorkerPool)
    }

    /// Calls `run` for each item with a free worker, and `on_finished` after each. Returns the results in the order of
    /// the items, or the error of the first item that has one. No item is started after an error.
    pub fn map<I: Sync, T: Send, E: Send>(
        &mut self,
        items: &[I],
        run: impl Fn(&mut Worker, &I) -> Result<T, E> + Sync,
        mut on_finished: impl FnMut(),
    ) -> Result<Vec<T>, E> {
        let next = AtomicUsize::new(0);
        let (sender, receiver) = channel();
        let mut results: Vec<_> = std::thread::scope(|scope| {
            for worker in &mut self.0 {
                let (sender, next, run) = (sender.clone(), &next, &run);
                scope.spawn(move || {
                    loop {
                        let index = next.fetch_add(1, Ordering::Relaxed);
                        let Some(item) = items.get(index) else { return };
                        let result = run(worker, item);
                        if result.is_err() {
                            next.store(items.len(), Ordering::Relaxed);
                        }
                        sender.send((index, result)).expect("the receiver outlives the threads");
                    }
                });
            }
            drop(sender);
            receiver.iter().inspect(|_| on_finished()).collect()
        });
        results.sort_by_key(|(index, _)| *index);
        results.into_iter().map(|(_, result)| result).collect()
    }
}
