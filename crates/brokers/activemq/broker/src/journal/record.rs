//! The records of the journal, and the checksummed batches in which they are written.

use std::rc::Rc;

use activemq_store::codec::{Reader, Writer};

use crate::audit::ProducerSequence;
use crate::destinations::{Declaration, QueueId};
use crate::message::{DeadLetterCause, Format, Message};

/// The first bytes of every file. The last one is the version of the format.
pub const PREAMBLE: &[u8] = b"odradek-activemq\x01";
/// The length and checksum of the records, and a checksum of these two and the batch's position.
const HEADER: usize = 16;
/// The bit in a message's tag which says that its bytes are OpenWire and not AMQP.
const OPENWIRE_BIT: u8 = 0x10;

#[derive(Clone)]
pub enum Record {
    Declare(QueueId, Declaration),
    Delete(QueueId),
    Add {
        entry: u64,
        queues: Vec<QueueId>,
        message: Rc<Message>,
    },
    Remove {
        entry: u64,
        queue: QueueId,
    },
    /// In a checkpoint: the entries of a queue, each with the number of the file that has its `Add`.
    Retain(QueueId, Vec<(u64, u64)>),
    /// Updates the producer audit.
    Producer(ProducerSequence),
}

impl Record {
    fn encode<'a>(&self, out: &'a mut Writer) -> &'a mut Writer {
        match self {
            Record::Declare(id, Declaration::Queue(name)) => out.u8(0).u64(*id).bytes(name),
            Record::Declare(id, Declaration::Subscription { client, name, topic, selector }) => {
                out.u8(1).u64(*id).bytes(client).bytes(name).bytes(topic).bytes(selector)
            }
            Record::Delete(id) => out.u8(2).u64(*id),
            Record::Add { entry, queues, message } => {
                out.u8(3).u64(*entry).u64(queues.len() as u64);
                encode_message(message, queues.iter().fold(out, |out, id| out.u64(*id)))
            }
            Record::Remove { entry, queue } => out.u8(4).u64(*entry).u64(*queue),
            Record::Retain(id, entries) => {
                out.u8(5).u64(*id).u64(entries.len() as u64);
                entries.iter().fold(out, |out, (entry, file)| out.u64(*entry).u64(*file))
            }
            Record::Producer(id) => out.u8(6).bytes(&id.producer).u64(id.sequence),
        }
    }

    fn decode(input: &mut Reader) -> Option<Record> {
        Some(match input.u8()? {
            0 => Record::Declare(input.u64()?, Declaration::Queue(input.text()?)),
            1 => {
                let (id, client, name) = (input.u64()?, input.text()?, input.text()?);
                Record::Declare(
                    id,
                    Declaration::Subscription { client, name, topic: input.text()?, selector: input.text()? },
                )
            }
            2 => Record::Delete(input.u64()?),
            3 => Record::Add {
                entry: input.u64()?,
                queues: (0..input.u64()?).map(|_| input.u64()).collect::<Option<_>>()?,
                message: Rc::new(decode_message(input)?),
            },
            4 => Record::Remove { entry: input.u64()?, queue: input.u64()? },
            5 => Record::Retain(
                input.u64()?,
                (0..input.u64()?).map(|_| input.u64().zip(input.u64())).collect::<Option<_>>()?,
            ),
            6 => Record::Producer(ProducerSequence { producer: input.text()?, sequence: input.u64()? }),
            _ => return None,
        })
    }
}

fn encode_message<'a>(message: &Message, out: &'a mut Writer) -> &'a mut Writer {
    out.u64(message.id).bytes(&message.bytes).u64(message.expiration.cast_unsigned());
    let format = if message.format == Format::OpenWire { OPENWIRE_BIT } else { 0 };
    match (&message.producer, &message.dead_letter) {
        (_, Some(cause)) => {
            out.u8(format | 2 | u8::from(cause.is_from_openwire)).bytes(&cause.destination).bytes(&cause.text)
        }
        (Some(id), None) => out.u8(format | 1).bytes(&id.producer).u64(id.sequence),
        (None, None) => out.u8(format),
    }
}

fn decode_message(input: &mut Reader) -> Option<Message> {
    let (id, bytes, expiration) = (input.u64()?, input.bytes()?, input.u64()?.cast_signed());
    let tag = input.u8()?;
    let format = if tag & OPENWIRE_BIT == 0 { Format::Amqp } else { Format::OpenWire };
    let mut message = Message { id, format, bytes, expiration, is_persistent: true, ..Message::default() };
    match tag & !OPENWIRE_BIT {
        0 => {}
        1 => message.producer = Some(ProducerSequence { producer: input.text()?, sequence: input.u64()? }),
        tag @ (2 | 3) => {
            message.dead_letter =
                Some(DeadLetterCause { destination: input.text()?, text: input.text()?, is_from_openwire: tag == 3 })
        }
        _ => return None,
    }
    Some(message)
}

/// The header of a batch that follows unsynced ones has its own checksum inverted.
fn header(position: u64, length: u64, checksum: u32, follows_sync: bool) -> Vec<u8> {
    let fields = [&length.to_be_bytes()[..], &checksum.to_be_bytes()].concat();
    let own = crc32c::crc32c_append(crc32c::crc32c(&position.to_be_bytes()), &fields);
    let own = if follows_sync { own } else { !own };
    [&fields[..], &own.to_be_bytes()].concat()
}

/// Encodes a batch that is valid only at `position` of a file. `follows_sync` says that all before it is durable.
pub fn encode_batch(records: &[Record], position: u64, follows_sync: bool) -> Vec<u8> {
    let mut body = Writer::default();
    records.iter().fold(&mut body, |out, record| record.encode(out));
    [header(position, body.0.len() as u64, crc32c::crc32c(&body.0), follows_sync), body.0].concat()
}

/// Returns the length and the checksum in the header at `position`, if it is valid.
fn header_at(file: &[u8], position: usize, follows_sync: bool) -> Option<(usize, u32)> {
    let found = file.get(position..)?.get(..HEADER)?;
    let length = Reader(found).u64().filter(|length| *length < 1 << 40)?;
    let checksum = u32::from_be_bytes(*found[8..].first_chunk()?);
    (found == header(position as u64, length, checksum, follows_sync))
        .then_some((usize::try_from(length).ok()?, checksum))
}

fn batch_at(file: &[u8], position: usize) -> Option<&[u8]> {
    let (length, checksum) = header_at(file, position, true).or_else(|| header_at(file, position, false))?;
    file[position + HEADER..].get(..length).filter(|body| crc32c::crc32c(body) == checksum)
}

/// Returns the records of a file, and its length without a torn tail.
///
/// The first batch is synced before the file gets its name. Another invalid batch is damage if a later one was written
/// after a sync, and otherwise the beginning of the torn tail.
pub fn decode_file(file: &[u8]) -> Result<(Vec<Record>, usize), String> {
    if !file.starts_with(PREAMBLE) {
        return Err("the file is damaged at its start, or has another version of the format".into());
    }
    let (mut position, mut records) = (PREAMBLE.len(), Vec::new());
    while let Some(body) = batch_at(file, position) {
        let mut input = Reader(body);
        while !input.0.is_empty() {
            records.push(
                Record::decode(&mut input).ok_or_else(|| format!("unknown record in the batch at byte {position}"))?,
            );
        }
        position += HEADER + body.len();
    }
    match position == PREAMBLE.len() || (position + 1..file.len()).any(|later| header_at(file, later, true).is_some()) {
        true => Err(format!("the batch at byte {position} is damaged")),
        false => Ok((records, position)),
    }
}
