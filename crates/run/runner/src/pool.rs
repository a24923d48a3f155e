//! Runs many items on worker processes. Each worker has a thread, and takes the next item when it is free.

use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::channel;
use std::time::{Duration, Instant};

use crate::{Worker, interrupt};

/// Returns the value of `--jobs`, which is at least 1, or else the number of cores.
pub fn size(jobs: Option<usize>) -> usize {
    jobs.unwrap_or_else(|| std::thread::available_parallelism().map_or(1, usize::from)).max(1)
}

/// Decides whether a command starts further runs.
#[derive(Default)]
pub struct Limits {
    deadline: Option<Instant>,
    fail_fast: bool,
    is_stopped: AtomicBool,
}

impl Limits {
    /// Applies `--budget`, from now on, and `--fail-fast`.
    pub fn new(budget: Option<Duration>, fail_fast: bool) -> Limits {
        Limits { deadline: budget.map(|budget| Instant::now() + budget), fail_fast, ..Limits::default() }
    }

    /// Records that a run has failed.
    pub fn on_failure(&self) {
        self.is_stopped.fetch_or(self.fail_fast, Ordering::Relaxed);
    }

    /// Stops the command because of a failure. Returns whether it was still running.
    pub fn stop(&self) -> bool {
        !self.is_stopped.swap(true, Ordering::Relaxed)
    }

    /// Whether the budget or a failure has ended the command.
    pub fn is_reached(&self) -> bool {
        self.is_stopped.load(Ordering::Relaxed) || self.deadline.is_some_and(|deadline| Instant::now() >= deadline)
    }

    /// Whether neither a limit nor a signal has ended the command.
    pub fn may_start(&self) -> bool {
        !self.is_reached() && !interrupt::is_requested()
    }

    /// The reason why no further run starts, with the remedy.
    pub fn reason(&self) -> &'static str {
        match (interrupt::is_requested(), self.is_stopped.load(Ordering::Relaxed)) {
            (true, _) => "the sweep was interrupted; repeat the command to resume",
            (_, true) => "the sweep stopped at a failure",
            _ => "the budget ended; raise --budget, or repeat the command to resume",
        }
    }
}

/// The workers of a command. Their processes are kept between batches.
pub struct Pool {
    size: usize,
    workers: Vec<Worker>,
}

impl Pool {
    /// A pool with as many workers as `--jobs` says.
    pub fn new(jobs: Option<usize>) -> Pool {
        Pool { size: size(jobs), workers: Vec::new() }
    }

    /// Returns up to `count` workers.
    pub fn workers(&mut self, count: usize) -> &mut [Worker] {
        let count = count.min(self.size);
        self.workers.resize_with(count.max(self.workers.len()), Worker::default);
        &mut self.workers[..count]
    }

    /// Calls `run` for each index below `count` that `limits` lets start, and `on_result` on this thread as each ends.
    /// An item that a signal interrupts has no result.
    ///
    /// # Errors
    /// The error with the lowest index. No item is started after an error.
    pub fn for_each<T: Send, E: Send>(
        &mut self,
        count: usize,
        limits: &Limits,
        run: impl Fn(&mut Worker, usize) -> Result<T, E> + Sync,
        mut on_result: impl FnMut(usize, T) -> Result<(), E>,
    ) -> Result<(), E> {
        let indexes = Mutex::new(0..count);
        let lock = || indexes.lock().expect("the lock is not poisoned");
        let (next, cancel) = (|| lock().next().filter(|_| limits.may_start()), |_: &E| *lock() = 0..0);
        let (sender, results) = channel();
        std::thread::scope(|scope| {
            for worker in self.workers(count) {
                let (sender, run) = (sender.clone(), &run);
                scope.spawn(move || {
                    while let Some(index) = next() {
                        let result = run(worker, index).inspect_err(cancel);
                        if result.is_ok() || !interrupt::is_requested() {
                            sender.send((index, result)).expect("the receiver outlives the threads");
                        }
                    }
                });
            }
            drop(sender);
            let errors = results.iter().filter_map(|(index, result)| {
                Some((index, result.and_then(|value| on_result(index, value)).inspect_err(cancel).err()?))
            });
            errors.min_by_key(|(index, _)| *index).map_or(Ok(()), |(_, error)| Err(error))
        })
    }

    /// Runs all items, calls `on_finished` after each, and returns the results in the order of the items. After
    /// [`interrupt::defer`], a signal may leave out the last ones.
    pub fn map<I: Sync, T: Send, E: Send>(
        &mut self,
        items: &[I],
        run: impl Fn(&mut Worker, &I) -> Result<T, E> + Sync,
        mut on_finished: impl FnMut(),
    ) -> Result<Vec<T>, E> {
        let mut results: Vec<Option<T>> = items.iter().map(|_| None).collect();
        self.for_each(
            items.len(),
            &Limits::default(),
            |worker, index| run(worker, &items[index]),
            |index, result| {
                results[index] = Some(result);
                on_finished();
                Ok(())
            },
        )?;
        Ok(results.into_iter().map_while(|result| result).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn results_keep_the_order_of_their_items_and_the_first_error_is_returned() {
        let (mut pool, items) = (Pool::new(Some(4)), Vec::from_iter(0..100));
        assert_eq!(pool.map(&items, |_, item| Ok::<_, i32>(*item), || {}), Ok(items.clone()));
        assert_eq!(pool.map(&items, |_, item| if *item < 7 { Ok(()) } else { Err(*item) }, || {}), Err(7));
    }

    #[test]
    fn no_item_starts_after_a_failure_with_fail_fast_or_after_the_budget() {
        let finished = |limits: Limits| {
            let mut count = 0;
            let run = |_: &mut Worker, _| {
                limits.on_failure();
                Ok::<_, ()>(())
            };
            let on_result = |_, ()| {
                count += 1;
                Ok(())
            };
            Pool::new(Some(1)).for_each(5, &limits, run, on_result).unwrap();
            count
        };
        let limits = [Limits::default(), Limits::new(None, true), Limits::new(Some(Duration::ZERO), false)];
        assert_eq!(limits.map(finished), [5, 1, 0]);
    }
}
