//! Finds frame boundaries in the client and quorum protocols, and labels frames for the trace.

use host::{BadFrame, Framing, Label};
use trace::{Name, Protocol};
use wire::jute::{self, OpCode};

/// In bytes. A snapshot of a large tree must fit into one frame.
pub(crate) const MAX_QUORUM_FRAME_SIZE: usize = 256 << 20;

/// Framing between clients and members: Jute, or a four-letter word and its response.
pub fn client() -> Framing {
    Framing {
        protocol: Protocol::ZooKeeper,
        maximum: jute::MAXIMUM_FRAME + 4,
        length: |buffered| match jute::text_length(buffered) {
            Some(length) => Ok(Some(length)),
            None => jute::frame_length(buffered).map_err(|_| BadFrame),
        },
        describe: |frame, from_client| {
            if let Some(word) = jute::four_letter_word(frame) {
                return Label { api: Some(Name::new(word)), correlation: 0 };
            }
            let label = jute::describe(frame, from_client);
            let operation = label.api.and_then(|api| OpCode::from_code(i32::from(api)));
            Label { api: operation.map(|operation| Name::new(op_name(operation))), correlation: label.correlation }
        },
    }
}

/// Framing between members, on the quorum and election ports.
pub(crate) fn quorum() -> Framing {
    Framing {
        protocol: Protocol::Quorum,
        maximum: MAX_QUORUM_FRAME_SIZE,
        length: |buffered| {
            let Some(prefix) = buffered.first_chunk() else { return Ok(None) };
            let length = u32::from_be_bytes(*prefix) as usize;
            if length < MAX_QUORUM_FRAME_SIZE - 4 { Ok(Some(length + 4)) } else { Err(BadFrame) }
        },
        describe: |frame, _| {
            let (name, correlation) = crate::zab::describe(frame).unwrap_or(("UNKNOWN", 0));
            Label { api: Some(Name::new(name)), correlation }
        },
    }
}

/// ZooKeeper's name for an operation.
fn op_name(operation: OpCode) -> &'static str {
    match operation {
        OpCode::Notification => "notification",
        OpCode::Create => "create",
        OpCode::Delete => "delete",
        OpCode::Exists => "exists",
        OpCode::GetData => "getData",
        OpCode::SetData => "setData",
        OpCode::GetAcl => "getACL",
        OpCode::SetAcl => "setACL",
        OpCode::GetChildren => "getChildren",
        OpCode::Sync => "sync",
        OpCode::Ping => "ping",
        OpCode::GetChildren2 => "getChildren2",
        OpCode::Check => "check",
        OpCode::Multi => "multi",
        OpCode::Create2 => "create2",
        OpCode::Auth => "auth",
        OpCode::SetWatches => "setWatches",
        OpCode::SetWatches2 => "setWatches2",
        OpCode::CheckWatches => "checkWatches",
        OpCode::RemoveWatches => "removeWatches",
        OpCode::AddWatch => "addWatch",
        OpCode::CreateSession => "connect",
        OpCode::CloseSession => "closeSession",
        OpCode::Error => "error",
    }
}
