//! Checks that the scheduler and madsim's executor give the same run under random operations on tasks and nodes.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use host::sim::{Finished, World, WorldOptions, run, run_on_scheduler};
use host::{Entropy, Host, LocalBoxFuture, Notify, Task, Time};
use trace::{EventKind, Name};

use crate::support::{ROOT, node, options};

const NODES: [&str; 3] = ["a", "b", "c"];

/// The state that all tasks of all nodes share.
struct SharedState {
    entropy: RefCell<Entropy>,
    notify: Notify,
    hosts: RefCell<Vec<Host>>,
    tasks: RefCell<Vec<Task>>,
}

impl SharedState {
    fn below(&self, bound: usize) -> usize {
        self.entropy.borrow_mut().below(bound as u64) as usize
    }

    /// Picks one of the six newest items at random.
    fn pick_recent<'a, T>(&self, all: &'a [T]) -> Option<&'a T> {
        all.iter().rev().nth(self.below(6))
    }
}

/// Performs random operations. All tasks draw from one stream, so that any difference in their order changes the rest
/// of the run.
fn random_task(host: Host, shared: Rc<SharedState>, steps: usize) -> LocalBoxFuture<()> {
    Box::pin(async move {
        for _ in 0..steps {
            host.emit(ROOT, EventKind::Mark { mark: Name::new("step") });
            let short_delay = Duration::from_nanos(shared.below(600) as u64);
            match shared.below(200) {
                0 => host.exit(ROOT),
                1 => panic!("on purpose"),
                2..20 => {
                    // The chosen host may belong to another node.
                    let other = shared.pick_recent(&shared.hosts.borrow()).unwrap_or(&host).clone();
                    let task = other.spawn("more", random_task(other.clone(), shared.clone(), 8));
                    shared.tasks.borrow_mut().push(task);
                }
                20..35 => shared.pick_recent(&shared.tasks.borrow()).into_iter().for_each(Task::cancel),
                35..50 => shared.notify.notify_one(),
                50..60 => shared.notify.notify_waiters(),
                60..90 => _ = host.timeout(10 * short_delay, shared.notify.notified()).await,
                90..120 => host.yield_now().await,
                120..130 => host.sleep_until(Time::ZERO).await,
                _ => host.sleep(short_delay).await,
            }
        }
    })
}

fn random_world(world: World) -> LocalBoxFuture<Finished> {
    Box::pin(async move {
        let entropy = RefCell::new(world.entropy("anything"));
        let shared = Rc::new(SharedState {
            entropy,
            notify: Notify::new(),
            hosts: RefCell::default(),
            tasks: RefCell::default(),
        });
        for name in NODES {
            let shared = shared.clone();
            node(&world, name, move |host| {
                shared.hosts.borrow_mut().push(host.clone());
                random_task(host, shared.clone(), 200)
            });
        }
        world.follow(|| {});
        for round in 0..300 {
            let name = NODES[shared.below(NODES.len())];
            match shared.below(8) {
                _ if round == 150 => world.reseed(1),
                _ if !world.is_up(name) => _ = world.start(name, ROOT),
                0 => _ = world.kill(name, ROOT),
                1 | 2 => _ = world.pause(name, ROOT),
                _ => _ = world.resume(name, ROOT),
            }
            world.sleep(shared.below(3000) as u64).await;
        }
        shared.hosts.take();
        shared.tasks.take();
        world.finish()
    })
}

#[test]
#[ignore = "slow"]
fn both_executors_give_the_same_events_and_fingerprint() {
    for seed in 0..60 {
        let options = || WorldOptions { seed, schedule_seed: seed + 100, ..options() };
        let (on_madsim, on_scheduler) =
            (run(options(), random_world).unwrap(), run_on_scheduler(options(), random_world).unwrap());
        assert!(on_madsim.events.len() > 1000, "seed {seed} produced too few events");
        assert_eq!(
            on_madsim.events.iter().zip(&on_scheduler.events).find(|(one, other)| one != other),
            None,
            "seed {seed}"
        );
        assert_eq!(on_madsim.fingerprint, on_scheduler.fingerprint, "seed {seed}");
    }
}

#[test]
fn scheduler_reports_deadlock_and_world_panic_as_errors() {
    let stuck = run_on_scheduler(options(), |_| Box::pin(std::future::pending::<()>()));
    assert!(stuck.unwrap_err().message.contains("all tasks will block forever"));
    let broken = run_on_scheduler(options(), |world| {
        Box::pin(async move {
            world.spawn(async { panic!("on purpose") });
            world.sleep(1000).await;
        })
    });
    assert!(broken.unwrap_err().message.contains("on purpose"));
}
