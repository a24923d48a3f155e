//! The scheduler and madsim's executor give one run, whatever happens to tasks and nodes.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use host::sim::{Finished, World, WorldOptions, run, run_without_guests};
use host::{Entropy, Host, LocalBoxFuture, Notify, Task, Time};
use trace::{EventKind, Name};

use crate::support::{ROOT, node, options};

const NODES: [&str; 3] = ["a", "b", "c"];

/// What all tasks of all nodes can reach.
struct Common {
    entropy: RefCell<Entropy>,
    news: Notify,
    hosts: RefCell<Vec<Host>>,
    tasks: RefCell<Vec<Task>>,
}

impl Common {
    fn below(&self, bound: usize) -> usize {
        self.entropy.borrow_mut().below(bound as u64) as usize
    }

    /// One of the newest items.
    fn recent<'a, T>(&self, all: &'a [T]) -> Option<&'a T> {
        all.iter().rev().nth(self.below(6))
    }
}

/// Does anything, step by step. All tasks draw from one stream, so that one difference in their order changes all that follows.
fn busy(host: Host, common: Rc<Common>, steps: usize) -> LocalBoxFuture<()> {
    Box::pin(async move {
        for _ in 0..steps {
            host.emit(ROOT, EventKind::Mark { mark: Name::new("step") });
            let short = Duration::from_nanos(common.below(600) as u64);
            match common.below(200) {
                0 => host.exit(ROOT),
                1 => panic!("on purpose"),
                2..20 => {
                    // Perhaps on another node.
                    let other = common.recent(&common.hosts.borrow()).unwrap_or(&host).clone();
                    let task = other.spawn("more", busy(other.clone(), common.clone(), 8));
                    common.tasks.borrow_mut().push(task);
                }
                20..35 => common.recent(&common.tasks.borrow()).into_iter().for_each(Task::cancel),
                35..50 => common.news.notify_one(),
                50..60 => common.news.notify_waiters(),
                60..90 => _ = host.timeout(10 * short, common.news.notified()).await,
                90..120 => host.yield_now().await,
                120..130 => host.sleep_until(Time::ZERO).await,
                _ => host.sleep(short).await,
            }
        }
    })
}

fn anything(world: World) -> LocalBoxFuture<Finished> {
    Box::pin(async move {
        let entropy = RefCell::new(world.entropy("anything"));
        let common =
            Rc::new(Common { entropy, news: Notify::new(), hosts: RefCell::default(), tasks: RefCell::default() });
        for name in NODES {
            let common = common.clone();
            node(&world, name, move |host| {
                common.hosts.borrow_mut().push(host.clone());
                busy(host, common.clone(), 200)
            });
        }
        world.follow(|| {});
        for round in 0..300 {
            let name = NODES[common.below(NODES.len())];
            match common.below(8) {
                _ if round == 150 => world.reseed(1),
                _ if !world.is_up(name) => _ = world.start(name, ROOT),
                0 => _ = world.kill(name, ROOT),
                1 | 2 => _ = world.pause(name, ROOT),
                _ => _ = world.resume(name, ROOT),
            }
            world.sleep(common.below(3000) as u64).await;
        }
        common.hosts.take();
        common.tasks.take();
        world.finish()
    })
}

#[test]
fn both_executors_give_the_same_events_at_the_same_times_and_one_fingerprint() {
    for seed in 0..60 {
        let options = || WorldOptions { seed, schedule_seed: seed + 100, ..options() };
        let (madsims, own) = (run(options(), anything).unwrap(), run_without_guests(options(), anything).unwrap());
        assert!(madsims.events.len() > 1000, "seed {seed} did little");
        assert_eq!(madsims.events.iter().zip(&own.events).find(|(one, other)| one != other), None, "seed {seed}");
        assert_eq!(madsims.fingerprint, own.fingerprint, "seed {seed}");
    }
}

#[test]
fn without_guests_a_world_that_waits_for_nothing_or_panics_is_an_error_too() {
    let stuck = run_without_guests(options(), |_| Box::pin(std::future::pending::<()>()));
    assert!(stuck.unwrap_err().message.contains("all tasks will block forever"));
    let broken = run_without_guests(options(), |world| {
        Box::pin(async move {
            world.spawn(async { panic!("on purpose") });
            world.sleep(1000).await;
        })
    });
    assert!(broken.unwrap_err().message.contains("on purpose"));
}
