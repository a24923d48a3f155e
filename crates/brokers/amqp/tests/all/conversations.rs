//! Replays conversations that were recorded with RabbitMQ 4.2.5, and requires the same responses.

use std::time::Duration;

use odradek_amqp::v091::{Method, Payload, ServerConfig};

use crate::support::{Server, conversations, decode, from_hex};

/// The time that the recording client waited for responses before it sent its next frame.
const PAUSE: Duration = Duration::from_millis(700);
/// The tolerance for the time of a response, in seconds.
const TOLERANCE: f64 = 1.0;

/// Describes a response. `connection.start` is compared without the product's name and version.
fn describe(bytes: Option<&[u8]>) -> String {
    match bytes {
        None => "closed".into(),
        Some(bytes) if bytes.starts_with(b"AMQP") => format!("protocol header {bytes:?}"),
        Some(bytes) => {
            let mut frame = decode(bytes);
            if let Payload::Method(Method::ConnectionStart { server_properties, .. }) = &mut frame.payload {
                *server_properties = Default::default();
            }
            format!("{frame:?}")
        }
    }
}

/// Sends each frame in pieces of `piece` bytes, and compares the responses.
fn assert_same_responses(name: &str, lines: &[&str], piece: usize) {
    let mut server = Server::new(ServerConfig::default());
    let mut exchanges = lines.chunk_by(|_, next| next.starts_with('<')).peekable();
    while let Some([request, responses @ ..]) = exchanges.next() {
        let sent_at = server.now;
        from_hex(&request[2..]).chunks(piece).for_each(|bytes| server.receive(bytes));
        server.wait(if exchanges.peek().is_some() { PAUSE } else { Duration::from_secs(45) });
        let ours = server.sent.drain(..).map(|(at, bytes)| ((at - sent_at).as_secs_f64(), describe(bytes.as_deref())));
        let real = responses.iter().map(|line| {
            let (seconds, frame) = line[2..].split_once(' ').unwrap();
            (seconds.parse::<f64>().unwrap(), describe((frame != "closed").then(|| from_hex(frame)).as_deref()))
        });
        let (our_times, our_frames): (Vec<_>, Vec<_>) = ours.unzip();
        let (real_times, real_frames): (Vec<_>, Vec<_>) = real.unzip();
        assert_eq!(our_frames, real_frames, "{name}");
        let is_on_time = our_times.iter().zip(&real_times).all(|(ours, real)| (ours - real).abs() <= TOLERANCE);
        assert!(is_on_time, "{name}: {our_times:?} s, but RabbitMQ took {real_times:?} s");
    }
    assert!(server.channels.is_empty(), "{name}: a channel outlives its connection");
}

#[test]
fn every_conversation_gets_rabbitmqs_responses_at_its_times() {
    assert_eq!(conversations().count(), 62);
    conversations().for_each(|(name, lines)| assert_same_responses(name, &lines, usize::MAX));
}

#[test]
fn the_responses_are_the_same_when_bytes_arrive_one_by_one() {
    conversations().for_each(|(name, lines)| assert_same_responses(name, &lines, 1));
}
