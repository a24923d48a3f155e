//! Applies power losses and the faults of disks to a program's private files.

use std::cell::RefCell;
use std::io;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use harness::context::{RunContext, latency};
use host::Entropy;
use host::sim::{DiskFault, Keep, LatencyTable};
use processes::{BitRot, Failure};
use sorted::Map;
use trace::{EventId, EventKind, Name};

use super::node::Node;
use super::original::folder_of;
use crate::HasPrograms;

/// The time that a healthy disk takes to sync a folder or a clean file. Servers sync thousands when they recover.
const CLEAN_SYNC_NS: u64 = 100_000;

/// The device under one node's files, with its active faults.
pub struct Device {
    latency: LatencyTable,
    entropy: RefCell<Entropy>,
    faults: RefCell<Vec<(EventId, DiskFault)>>,
    /// The number of calls that each fault has affected.
    hits: RefCell<Map<EventId, u64>>,
    bit_rot: RefCell<Map<EventId, BitRot>>,
}

impl Device {
    /// Returns the first result of `select` for a fault, from the latest on, and counts a hit for that fault.
    fn hit<T>(&self, select: impl Fn(&DiskFault) -> Option<T>) -> Option<T> {
        let (id, result) = self.faults.borrow().iter().rev().find_map(|(id, fault)| Some((*id, select(fault)?)))?;
        *self.hits.borrow_mut().entry(id).or_default() += 1;
        Some(result)
    }
}

impl tracer::Device for Device {
    fn sync_time(&self, bytes: u64) -> u64 {
        let slow = self.hit(|fault| match fault {
            DiskFault::Slow { sync, bandwidth } => Some((LatencyTable::new(*sync), *bandwidth)),
            _ => None,
        });
        let entropy = &mut self.entropy.borrow_mut();
        match slow {
            Some((latency, bandwidth)) => {
                let transfer = bandwidth.map_or(0, |rate| bytes.saturating_mul(1_000_000_000) / rate.max(1));
                latency.draw(entropy).saturating_add(transfer)
            }
            None if bytes == 0 => CLEAN_SYNC_NS,
            None => self.latency.draw(entropy),
        }
    }

    fn is_stalled(&self) -> bool {
        self.hit(|fault| matches!(fault, DiskFault::Stalled).then_some(())).is_some()
    }

    fn is_full(&self) -> bool {
        self.hit(|fault| matches!(fault, DiskFault::Full).then_some(())).is_some()
    }

    fn has_failed(&self) -> bool {
        self.hit(|fault| matches!(fault, DiskFault::Error { prefix } if prefix.is_empty()).then_some(())).is_some()
    }

    fn has_failed_at(&self, path: &dyn Fn() -> Option<PathBuf>) -> bool {
        let select = |fault: &DiskFault| match fault {
            DiskFault::Error { prefix } => path()?.starts_with(prefix).then_some(()),
            _ => None,
        };
        self.hit(select).is_some()
    }
}

/// The devices of all programs' nodes.
#[derive(Default)]
pub struct Disks(RefCell<Map<Name, Rc<Device>>>);

impl Disks {
    pub fn device(&self, run: &RunContext, node: Name) -> Rc<Device> {
        let create = || Device {
            latency: LatencyTable::new(latency(&run.plan.disk.sync)),
            entropy: run.world.entropy(&format!("disk/{node}")).into(),
            faults: RefCell::default(),
            hits: RefCell::default(),
            bit_rot: RefCell::default(),
        };
        self.0.borrow_mut().entry(node).or_insert_with(|| Rc::new(create())).clone()
    }

    /// Whether a fault has affected a call of any program.
    pub fn was_hit_by(&self, fault: EventId) -> bool {
        self.0.borrow().values().any(|device| device.hits.borrow().contains_key(&fault))
    }
}

/// Begins a fault on a node's disk: that of its program if it has one, or else the simulated one. A shared
/// folder gets the fault too.
pub fn add_fault(run: &RunContext, begun: EventId, node: Name, fault: DiskFault) {
    if run.programs().originals.exported_by(node).is_some() {
        run.programs().disks.device(run, node).faults.borrow_mut().push((begun, fault.clone()));
    }
    let Some(program) = run.programs().node(node) else { return run.world.disk_fault(begun, node, fault) };
    let device = run.programs().disks.device(run, node);
    let DiskFault::BitRot { path, position, length, flips } = fault else {
        return device.faults.borrow_mut().push((begun, fault));
    };
    let path = folder_of(run, node).expect("the file is in the node's folder").join(path);
    let entropy = &mut run.world.entropy(&format!("bit-rot/{node}/{}", begun.0));
    if let Some(rot) = or_fail(run, &program, begun, BitRot::apply(&path, position..position + length, flips, entropy))
    {
        device.bit_rot.borrow_mut().insert(begun, rot);
        // The tracer does not see every read, so a flip counts whether or not it is read.
        device.hits.borrow_mut().insert(begun, flips.into());
    }
}

/// Ends a fault on the disks of all nodes.
pub fn heal(run: &RunContext, begun: EventId) {
    run.world.heal(begun);
    for (name, device) in run.programs().disks.0.borrow().iter() {
        device.faults.borrow_mut().retain(|(id, _)| *id != begun);
        if let Some((rot, node)) = device.bit_rot.borrow_mut().remove(&begun).zip(run.programs().node(*name)) {
            or_fail(run, &node, begun, rot.heal());
        }
    }
}

/// Cuts a node's power. A program loses the changes to its files that are not durable.
pub fn lose_power(run: &RunContext, name: Name, cause: EventId, keep: Keep) {
    let seeded_keep = || match keep {
        Keep::None => tracer::Keep::None,
        Keep::All => tracer::Keep::All,
        Keep::Random => tracer::Keep::Random(
            run.world.entropy(&format!("power-loss/{name}/{}", run.world.now_ns())).below(u64::MAX),
        ),
    };
    if let Some(shared) = run.programs().originals.exported_by(name) {
        shared.on_power_loss(seeded_keep());
    }
    let files = run.programs().node(name).and_then(|node| {
        let keep = seeded_keep();
        let folder = node.created_folder()?;
        if keep != tracer::Keep::All {
            let has_data = |path: &PathBuf| !is_jvm_counters(path) && !folder.is_sqlite_index(path);
            for path in folder.overlay.mapped_files().into_iter().filter(has_data) {
                node.warn(run, cause, "mapped-file", &folder.relative(&path).display().to_string());
            }
        }
        let losses = folder.overlay.lose_power(node.monotonic_ns(), keep);
        or_fail(run, &node, cause, losses)
    });
    match files {
        Some(tracer::Losses { pages_kept, pages_lost, entries_lost, .. }) => {
            run.world.power_loss_with(name, cause, EventKind::UnsyncedLost { pages_kept, pages_lost, entries_lost })
        }
        None => run.world.power_loss(name, cause, keep),
    };
}

/// Whether the file has the performance counters that each JVM maps, and that no later process needs.
fn is_jvm_counters(path: &Path) -> bool {
    path.iter().any(|name| name.as_encoded_bytes().starts_with(b"hsperfdata_"))
}

/// Replaces the disk of a node that is down. A program has the files of its first start again.
pub fn replace(run: &RunContext, name: Name, cause: EventId) {
    run.world.replace_disk(name);
    if let Some(node) = run.programs().node(name)
        && let Some(folder) = node.created_folder()
    {
        or_fail(run, &node, cause, folder.replace_disk());
    }
}

/// Ends the run if the real files could not be changed.
fn or_fail<T>(run: &RunContext, node: &Node, cause: EventId, result: io::Result<T>) -> Option<T> {
    let failure = |error| {
        let help = "set TMPDIR to a folder with free space that no other process changes";
        let message = format!("cannot apply a fault to the files of `{}`: {error}", node.name);
        Failure::Start(plan::InputError::new(message, help))
    };
    result.map_err(|error| node.fail(run, cause, failure(error))).ok()
}
