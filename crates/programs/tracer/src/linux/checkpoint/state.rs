//! Saves and restores the tracer's own state of a program.

use std::collections::BTreeMap;
use std::io;

use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use rustix::event::PollFlags;

use super::{decode, encode, refuse};
use crate::linux::LiveProgram;
use crate::linux::descriptors::ready_events;
use crate::linux::shared_fd::SharedFd;
use crate::linux::thread::Id;

/// The seed, the stream and the position of a generator.
type Generator = ([u8; 32], u64, u128);

fn save_generator(generator: &ChaCha8Rng) -> Generator {
    (generator.get_seed(), generator.get_stream(), generator.get_word_pos())
}

fn restore_generator((seed, stream, position): Generator) -> ChaCha8Rng {
    let mut generator = ChaCha8Rng::from_seed(seed);
    generator.set_stream(stream);
    generator.set_word_pos(position);
    generator
}

impl LiveProgram {
    /// Refuses the parts of the state that [`LiveProgram::save_state`] leaves out. `living` are the processes that have not ended.
    pub(super) fn check_state(&self, living: &[Id]) -> io::Result<()> {
        // The other end of a closed netlink socket reports an event.
        let has_netlink =
            self.netlink.values().any(|end| ready_events(end, PollFlags::empty()).is_ok_and(|it| it.is_empty()));
        match self.overlay.tree().unsaved.clone() {
            Some(state) => refuse(state),
            None if self.exit.is_some() => refuse("a program that has ended"),
            None if self.mount.is_some() => refuse("a mounted folder"),
            None if !self.unix_sockets.is_empty() || has_netlink => refuse("a bound Unix socket or a netlink socket"),
            None if living.iter().any(|id| !self.threads.contains_key(id)) => {
                refuse("a process without its first thread")
            }
            None if self.processes.values().any(|it| !it.outdated.is_empty()) => refuse("a file that was just copied"),
            None => Ok(()),
        }
    }

    /// Returns the state, and the descriptors that it holds.
    pub(super) fn save_state(&self) -> io::Result<(Vec<u8>, Vec<SharedFd>)> {
        // This pattern names all fields, so that a new one is not forgotten.
        #[rustfmt::skip]
        let LiveProgram {
            threads, processes, next_id, last_thread, futex_waits, segments, socket_pairs, network,
            schedule, random, unseeded_files, inputs, outputs, reported, opened, spins,
            // A restored program has its own.
            watchdog: _, group: _, _core, clock: _, replaces_random: _, identity: _, overlay: _, control: _, streams: _,
            stream_readers: _,
            // These are empty, or refused.
            unix_sockets: _, netlink: _, mount: _, synced: _, exit: _, unsignalled_child: _,
        } = self;
        let state = (
            (threads, processes, next_id, last_thread, futex_waits, segments, socket_pairs, network),
            ([schedule, random].map(save_generator), unseeded_files, inputs, outputs, reported, opened, spins),
        );
        let (bytes, held) = SharedFd::with_list(Vec::new(), || encode(&state));
        Ok((bytes?, held))
    }

    /// `inodes` has the new inode of each socket by its former one.
    pub(super) fn restore_state(
        &mut self,
        bytes: &[u8],
        held: Vec<SharedFd>,
        inodes: &BTreeMap<u64, u64>,
    ) -> io::Result<()> {
        let (generators, pairs): ([Generator; 2], BTreeMap<u64, u64>);
        (
            (
                self.threads,
                self.processes,
                self.next_id,
                self.last_thread,
                self.futex_waits,
                self.segments,
                pairs,
                self.network,
            ),
            (generators, self.unseeded_files, self.inputs, self.outputs, self.reported, self.opened, self.spins),
        ) = SharedFd::with_list(held, || decode(bytes)).0?;
        [self.schedule, self.random] = generators.map(restore_generator);
        self.socket_pairs =
            pairs.iter().filter_map(|(own, other)| Some((*inodes.get(own)?, *inodes.get(other)?))).collect();
        // The program has closed the other sockets, and no socket has the inode 0.
        self.network.all_sockets().for_each(|socket| socket.inode = inodes.get(&socket.inode).copied().unwrap_or(0));
        Ok(())
    }
}
