//! Defines the requests to a machine's programs, their responses, and the positions between them.

use std::hash::Hasher;
use std::io;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use siphasher::sip128::{Hasher128, SipHasher13};

use super::dialogue::Exchange;
use crate::linux::checkpoint::encode;
use crate::linux::credentials::Identity;
use crate::linux::overlay::Tree;
use crate::{Access, Clock, ConnectionId, Input, Options, SocketReport, Step};

/// The size of a machine's changed files above which its programs get no tape. Such files rarely repeat, and hashing them takes long.
const MAX_HASHED_BYTES: u64 = 8 << 20;

/// A call of the caller on one program.
#[derive(Serialize)]
pub enum Request {
    Start { options: Box<Options>, identity: Identity },
    Input(Input),
    Connect { host: String, port: u16 },
    Step { clock: Clock, is_watched: bool },
    SyncFiles,
    Kill,
}

impl Request {
    /// Whether the caller learns nothing from the request, so that a tape needs no record of it.
    pub fn is_silent(&self) -> bool {
        matches!(self, Request::Input(_) | Request::SyncFiles | Request::Kill)
    }
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub enum Response {
    Nothing,
    Connected(Option<ConnectionId>),
    Step(Box<StepResult>),
}

/// A step, with all that the caller may ask for after it.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct StepResult {
    pub step: Step,
    pub sockets: SocketReport,
    pub unseeded_files: Vec<PathBuf>,
    pub unsignalled_child: Option<String>,
}

/// All that a request has caused.
#[derive(Serialize, Deserialize)]
pub struct Record {
    pub exchanges: Vec<Exchange>,
    pub response: Response,
    pub accesses: Vec<(PathBuf, Access)>,
}

/// A hash of the files of a machine, and of all that its programs have got since.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Position(u128);

struct Hashing(SipHasher13);

impl io::Write for Hashing {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.write(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Position {
    /// The position of a machine on which no program runs.
    pub fn of_files(tree: &Tree) -> io::Result<Position> {
        let mut hashing = Hashing(SipHasher13::new());
        tree.write_identity(&mut hashing, MAX_HASHED_BYTES).map(|()| Position(hashing.0.finish128().as_u128()))
    }

    /// The position after a request to the program with this number, before any answer.
    pub fn after_request(self, program: u32, request: &Request) -> io::Result<Position> {
        encode(&(program, request)).map(|bytes| self.after(&bytes))
    }

    /// The position after the answers to a request's questions.
    pub fn after_answers(self, exchanges: &[Exchange]) -> Position {
        self.after(&Vec::from_iter(exchanges.iter().flat_map(|it| it.answer.to_le_bytes())))
    }

    /// Reads the text that a position is displayed as.
    pub fn parse(text: &str) -> Option<Position> {
        u128::from_str_radix(text, 16).ok().map(Position)
    }

    fn after(self, bytes: &[u8]) -> Position {
        Position(SipHasher13::new_with_key(&self.0.to_le_bytes()).hash(bytes).as_u128())
    }
}

impl std::fmt::Display for Position {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:032x}", self.0)
    }
}
