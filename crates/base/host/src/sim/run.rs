//! Runs a world on a fresh thread, with a fresh executor.

use std::cell::Cell;
use std::future::poll_fn;
use std::rc::Rc;
use std::sync::{Arc, Mutex};
use std::task::Poll;

use super::executor::Executor;
use super::heap;
use super::scheduler::Scheduler;
use super::task::TaskFuture;
use super::world::{self, Inner, World};
use super::{Panic, WorldOptions};
use crate::LocalBoxFuture;
use crate::panic::{catch, catch_poll, install_hook, message};

type Main = Box<dyn FnOnce(World) -> LocalBoxFuture<()> + Send>;

/// Runs `main` in a new simulated world, and returns its output. All other tasks are dropped when `main` completes.
///
/// With `--cfg madsim` the world runs in a madsim runtime. In other builds this is [`run_on_scheduler`].
///
/// # Errors
/// If `main` or another world task panics, or all tasks are blocked forever. A node's panic is recorded as an event
/// instead.
pub fn run<T: Send + 'static>(
    options: WorldOptions,
    main: impl FnOnce(World) -> LocalBoxFuture<T> + Send + 'static,
) -> Result<T, Panic> {
    #[cfg(madsim)]
    return run_with(block_on_madsim, options, main);
    #[cfg(not(madsim))]
    run_on_scheduler(options, main)
}

/// Like [`run`], with the same result bit for bit, but faster. Nodes must do everything through their [`crate::Host`]:
/// unlike user services, they cannot use madsim's tasks and timers, the standard library's clocks or `current`.
///
/// # Errors
/// The same as [`run`].
pub fn run_on_scheduler<T: Send + 'static>(
    options: WorldOptions,
    main: impl FnOnce(World) -> LocalBoxFuture<T> + Send + 'static,
) -> Result<T, Panic> {
    run_with(block_on_scheduler, options, main)
}

/// Runs a world on the current thread.
type Runner = fn(WorldOptions, Main) -> Result<(), String>;

fn run_with<T: Send + 'static>(
    runner: Runner,
    options: WorldOptions,
    main: impl FnOnce(World) -> LocalBoxFuture<T> + Send + 'static,
) -> Result<T, Panic> {
    let output = Arc::new(Mutex::new(None));
    let slot = output.clone();
    run_boxed(
        runner,
        options,
        Box::new(move |world| {
            let main = main(world);
            Box::pin(async move {
                let value = main.await;
                slot.lock().expect("the output lock is not poisoned").replace(value);
            })
        }),
    )?;
    let value = output.lock().expect("the output lock is not poisoned").take();
    Ok(value.expect("a successful run has an output"))
}

/// Not generic, so that the runtime is compiled once instead of once per test.
fn run_boxed(runner: Runner, options: WorldOptions, main: Main) -> Result<(), Panic> {
    install_hook();
    // Use a fresh OS thread, because std seeds `RandomState` once per thread, and madsim derives that from the schedule
    // seed.
    let thread = std::thread::Builder::new().name("simulation".into()).spawn(move || runner(options, main));
    let thread = thread.map_err(|error| Panic { message: format!("cannot start a thread: {error}") })?;
    match thread.join() {
        Ok(result) => result.map_err(|message| Panic { message }),
        Err(payload) => Err(Panic { message: message(payload.as_ref()) }),
    }
}

#[cfg(madsim)]
fn block_on_madsim(options: WorldOptions, main: Main) -> Result<(), String> {
    let runtime = madsim::runtime::Runtime::with_seed_and_config(options.schedule_seed, madsim::Config::default());
    let result = catch(|| {
        runtime.block_on(async {
            let inner = Rc::new(Inner::new(options, Executor::Madsim(madsim::runtime::Handle::current())));
            world::enter(&inner);
            run_world(inner, main).await
        })
    });
    world::leave();
    drop(runtime);
    result?
}

fn block_on_scheduler(options: WorldOptions, main: Main) -> Result<(), String> {
    let result = catch(|| {
        let scheduler = Rc::new(Scheduler::new(options.schedule_seed));
        let inner = Rc::new(Inner::new(options, Executor::Scheduler(scheduler.clone())));
        world::enter(&inner);
        let (world_future, result) = (run_world(inner.clone(), main), Rc::new(Cell::new(None)));
        let slot = result.clone();
        scheduler.run(&inner.heap, TaskFuture::World(Box::pin(async move { slot.set(Some(world_future.await)) })));
        result.take().expect("the main task has ended")
    });
    world::leave();
    result?
}

async fn run_world(inner: Rc<Inner>, main: Main) -> Result<(), String> {
    let driver = inner.executor.spawn(TaskFuture::World(Box::pin(heap::drive(inner.clone()))));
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
