//! Runs a world: a fresh thread, a fresh madsim runtime.

use std::cell::Cell;
use std::future::poll_fn;
use std::rc::Rc;
use std::sync::{Arc, Mutex};
use std::task::Poll;

use madsim::runtime::Runtime;

use super::executor::Executor;
use super::heap;
use super::scheduler::Scheduler;
use super::task::Work;
use super::world::{self, Inner, World};
use super::{Panic, WorldOptions};
use crate::LocalBoxFuture;
use crate::panic::{catch, catch_poll, install_hook, message};

type Main = Box<dyn FnOnce(World) -> LocalBoxFuture<()> + Send>;

/// Runs `main` in a new world and returns what it returns. The run ends with it; what else goes on then is dropped.
///
/// # Errors
/// The panic of `main` or of another task of the world (nodes' panics are findings, not errors), or that nothing can ever
/// happen any more.
pub fn run<T: Send + 'static>(
    options: WorldOptions,
    main: impl FnOnce(World) -> LocalBoxFuture<T> + Send + 'static,
) -> Result<T, Panic> {
    run_with(Choice::Madsim, options, main)
}

/// As [`run`], with the same result bit for bit and in less time, for a world whose nodes do everything through their [`crate::Host`].
/// They cannot use madsim's tasks and timers, the standard library's clocks or [`crate::current`].
///
/// # Errors
/// As [`run`].
pub fn run_without_guests<T: Send + 'static>(
    options: WorldOptions,
    main: impl FnOnce(World) -> LocalBoxFuture<T> + Send + 'static,
) -> Result<T, Panic> {
    run_with(Choice::Own, options, main)
}

/// Which [`Executor`] a run gets.
#[derive(Clone, Copy)]
enum Choice {
    Madsim,
    Own,
}

fn run_with<T: Send + 'static>(
    choice: Choice,
    options: WorldOptions,
    main: impl FnOnce(World) -> LocalBoxFuture<T> + Send + 'static,
) -> Result<T, Panic> {
    let output = Arc::new(Mutex::new(None));
    let slot = output.clone();
    run_boxed(
        choice,
        options,
        Box::new(move |world| {
            let main = main(world);
            Box::pin(async move {
                let value = main.await;
                slot.lock().expect("nobody panics with it").replace(value);
            })
        }),
    )?;
    let value = output.lock().expect("nobody panics with it").take();
    Ok(value.expect("the run has ended well"))
}

/// Without a type parameter, so that the runtime is compiled once and not anew for each test.
fn run_boxed(choice: Choice, options: WorldOptions, main: Main) -> Result<(), Panic> {
    install_hook();
    // A fresh OS thread: std's RandomState is seeded once a thread, by madsim from the schedule seed.
    let thread = std::thread::Builder::new().name("simulation".into()).spawn(move || in_thread(choice, options, main));
    let thread = thread.map_err(|error| Panic { message: format!("cannot start a thread: {error}") })?;
    match thread.join() {
        Ok(result) => result.map_err(|message| Panic { message }),
        Err(payload) => Err(Panic { message: message(payload.as_ref()) }),
    }
}

fn in_thread(choice: Choice, options: WorldOptions, main: Main) -> Result<(), String> {
    let runtime = Runtime::with_seed_and_config(options.schedule_seed, madsim::Config::default());
    let result = catch(|| runtime.block_on(in_runtime(choice, options, main)));
    world::leave();
    drop(runtime);
    result?
}

async fn in_runtime(choice: Choice, options: WorldOptions, main: Main) -> Result<(), String> {
    let executor = match choice {
        Choice::Madsim => Executor::Madsim(madsim::runtime::Handle::current()),
        Choice::Own => Executor::Own(Scheduler::new(options.schedule_seed)),
    };
    let inner = Rc::new(Inner::new(options, executor));
    world::enter(&inner);
    let whole = run_world(inner.clone(), main);
    let Executor::Own(scheduler) = &inner.executor else { return whole.await };
    let result = Rc::new(Cell::new(None));
    let slot = result.clone();
    scheduler.run(&inner.heap, Work::OfWorld(Box::pin(async move { slot.set(Some(whole.await)) })));
    result.take().expect("the main task has ended")
}

async fn run_world(inner: Rc<Inner>, main: Main) -> Result<(), String> {
    let driver = inner.executor.spawn(Work::OfWorld(Box::pin(heap::drive(inner.clone()))));
    let result = run_main(&inner, main).await;
    inner.end();
    driver.abort();
    result
}

async fn run_main(inner: &Rc<Inner>, main: Main) -> Result<(), String> {
    let mut main = catch(|| main(World(inner.clone())))?;
    poll_fn(|cx| {
        inner.failure.set_waker(cx.waker());
        if let Some(message) = inner.failure.take() {
            return Poll::Ready(Err(message));
        }
        match catch_poll(main.as_mut(), cx) {
            Ok(Poll::Pending) => Poll::Pending,
            Ok(Poll::Ready(value)) => Poll::Ready(Ok(value)),
            Err(message) => Poll::Ready(Err(message)),
        }
    })
    .await
}
