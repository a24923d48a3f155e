//! What a producer's n-th record holds: a pure function of seed, client and n.

use crate::random::{mix, of_name};
use crate::{Payload, Producer};

/// The record header that carries [`Rendered::identity`], so that values stay as the scenario wrote them.
pub const IDENTITY_HEADER: &str = "odradek";

/// A record, ready to send.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rendered {
    /// Its key.
    pub key: String,
    /// Its value.
    pub value: String,
    /// `CLIENT/SEQUENCE`, such as `order-service-0/17`: the value of the header [`IDENTITY_HEADER`].
    pub identity: String,
}

impl Producer {
    /// Record `n` (from 0) of node `NAME-client_index`. It depends on nothing else than this producer's lines and `seed`.
    pub fn render(&self, seed: u64, client_index: u32, n: u64) -> Rendered {
        let mut renderer = self.renderer(seed, client_index);
        let identity = format!("{}/{n}", renderer.client);
        let (key, value) = renderer.render(n);
        Rendered { key: String::from_utf8_lossy(key).into(), value: String::from_utf8_lossy(value).into(), identity }
    }

    /// What renders many records of node `NAME-client_index`, as [`Producer::render`] does.
    pub fn renderer(&self, seed: u64, client_index: u32) -> Renderer {
        let client = format!("{}-{client_index}", self.name);
        let template = |text: &str| Template::new(text, &["n", "k", "key", "client"]);
        let form = match &self.payload {
            Payload::Bytes(size) => {
                Form::Filler(usize::try_from(size.0).expect("a value's size was checked when it was read"))
            }
            Payload::Template(text) => Form::Text(template(text)),
            Payload::Fields(fields) => {
                Form::Fields(fields.iter().map(|(name, text)| (name.clone(), template(text))).collect())
            }
        };
        Renderer {
            stream: mix(seed ^ of_name(&client)),
            client,
            keys: Divisor::new(self.keys.max(1)),
            key_form: Template::new(&self.key, &["k"]),
            form,
            known_keys: vec![String::new(); (self.keys as usize).clamp(1, KNOWN_KEYS)],
            key: String::new(),
            text: String::new(),
            value: Vec::new(),
        }
    }
}

/// So many keys are rendered once.
const KNOWN_KEYS: usize = 256;

/// Renders the records of one node, with templates that are parsed once and into memory that is reused.
pub struct Renderer {
    client: String,
    stream: u64,
    keys: Divisor,
    key_form: Template,
    form: Form,
    /// The first keys; empty until a record has had it.
    known_keys: Vec<String>,
    key: String,
    text: String,
    value: Vec<u8>,
}

/// A [`Payload`], parsed.
enum Form {
    Filler(usize),
    Text(Template),
    Fields(Vec<(String, Template)>),
}

impl Renderer {
    /// Key and value of record `n`.
    pub fn render(&mut self, n: u64) -> (&[u8], &[u8]) {
        let Renderer { client, known_keys, key, text, value, .. } = self;
        let draw = mix(self.stream ^ n);
        let (mut n_digits, mut k_digits) = (itoa::Buffer::new(), itoa::Buffer::new());
        let (n, k) = (n_digits.format(n), self.keys.remainder(draw));
        let key = match known_keys.get_mut(k as usize) {
            Some(known) if !known.is_empty() => known,
            unknown => self.key_form.fill(&[k_digits.format(k)], unknown.unwrap_or(key)),
        };
        value.clear();
        match &self.form {
            Form::Filler(size) => filler(value, (client, n), *size, draw),
            Form::Text(template) => {
                value.extend_from_slice(template.fill(&[n, k_digits.format(k), key, client], text).as_bytes());
            }
            Form::Fields(fields) => {
                let places = [n, k_digits.format(k), key, client];
                value.push(b'{');
                for (place, (name, template)) in fields.iter().enumerate() {
                    value.extend((place > 0).then_some(b','));
                    json(value, name);
                    value.push(b':');
                    json(value, template.fill(&places, text));
                }
                value.push(b'}');
            }
        }
        (key.as_bytes(), value)
    }
}

/// Divides by multiplying (Barrett reduction): a division of 64 bits takes as long as half of a record's letters.
struct Divisor {
    divisor: u64,
    reciprocal: u64,
}

impl Divisor {
    fn new(divisor: u32) -> Divisor {
        Divisor { divisor: divisor.into(), reciprocal: u64::MAX / u64::from(divisor) }
    }

    fn remainder(&self, of: u64) -> u64 {
        // It is the quotient, or one less.
        let quotient = ((u128::from(of) * u128::from(self.reciprocal)) >> 64) as u64;
        let rest = of - quotient * self.divisor;
        rest.min(rest.wrapping_sub(self.divisor))
    }
}

fn json(out: &mut Vec<u8>, text: &str) {
    serde_json::to_writer(out, text).expect("memory takes any text");
}

/// A text with places for values: each piece of text, and the value that follows it.
struct Template(Vec<(String, Option<usize>)>);

impl Template {
    /// Finds `{name}` for each of `names`; braces around anything else stay as they are.
    fn new(text: &str, names: &[&str]) -> Template {
        let (mut pieces, mut done) = (Vec::new(), 0);
        for (open, _) in text.match_indices('{') {
            let Some((name, _)) = text[open + 1..].split_once('}') else { break };
            if let Some(place) = names.iter().position(|known| *known == name) {
                pieces.push((text[done..open].to_owned(), Some(place)));
                done = open + name.len() + 2;
            }
        }
        pieces.extend((done < text.len()).then(|| (text[done..].to_owned(), None)));
        Template(pieces)
    }

    /// Replaces `out` by the text with these values, which come in the order of their names.
    fn fill<'a>(&self, values: &[&str], out: &'a mut String) -> &'a str {
        out.clear();
        for (text, place) in &self.0 {
            out.push_str(text);
            out.push_str(place.map_or("", |place| values[place]));
        }
        out
    }
}

/// `size` bytes that start with the identity and go on with drawn letters.
fn filler(value: &mut Vec<u8>, (client, n): (&str, &str), size: usize, draw: u64) {
    value.extend_from_slice(client.as_bytes());
    value.push(b'/');
    value.extend_from_slice(n.as_bytes());
    value.push(b' ');
    let mut state = draw;
    value.extend((0..size.saturating_sub(value.len()).div_ceil(8)).flat_map(|_| {
        state = mix(state);
        letters(state).to_le_bytes()
    }));
    value.truncate(size);
}

/// Turns each byte into the letter `b'a' + byte % 26`, all at once. For a byte, `* 79 >> 11` divides by 26.
fn letters(bytes: u64) -> u64 {
    let quotients = |bytes: u64| ((bytes & 0x00ff_00ff_00ff_00ff).wrapping_mul(79) >> 11) & 0x000f_000f_000f_000f;
    let multiples = (quotients(bytes) | quotients(bytes >> 8) << 8).wrapping_mul(26);
    bytes.wrapping_sub(multiples).wrapping_add(u64::from_le_bytes([b'a'; 8]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_remainder_is_that_of_a_division() {
        for divisor in (1..100).chain([1 << 31, u32::MAX]) {
            for of in (0..200).flat_map(|near| [near, u64::MAX - near, mix(near)]) {
                assert_eq!(Divisor::new(divisor).remainder(of), of % u64::from(divisor));
            }
        }
    }

    #[test]
    fn each_byte_becomes_its_own_letter() {
        for first in 0..=u8::MAX {
            let bytes = [0, 255, 1, 26, 100, 25, 77, 200].map(|step| first.wrapping_add(step));
            assert_eq!(letters(u64::from_le_bytes(bytes)).to_le_bytes(), bytes.map(|byte| b'a' + byte % 26));
        }
    }

    #[test]
    fn a_filler_has_its_size_and_begins_like_every_longer_one() {
        let of_size = |size| {
            let mut value = Vec::new();
            filler(&mut value, ("mail-0", "7"), size, 1);
            value
        };
        let long = of_size(100);
        assert!(long.starts_with(b"mail-0/7 ") && long[9..].iter().all(u8::is_ascii_lowercase));
        (0..100).for_each(|size| assert_eq!(of_size(size), long[..size]));
    }

    #[test]
    fn braces_around_anything_except_a_name_stay() {
        let template = Template::new("{{n}}{k}{ü} {n", &["n", "k"]);
        assert_eq!(template.fill(&["{k}", "2"], &mut "old".to_owned()), "{{k}}2{ü} {n");
    }
}
