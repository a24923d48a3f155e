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
            keys: u64::from(self.keys.max(1)),
            key_form: Template::new(&self.key, &["k"]),
            form,
            key: String::new(),
            text: String::new(),
            value: Vec::new(),
        }
    }
}

/// Renders the records of one node, with templates that are parsed once and into memory that is reused.
pub struct Renderer {
    client: String,
    stream: u64,
    keys: u64,
    key_form: Template,
    form: Form,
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
        let Renderer { client, key, text, value, .. } = self;
        let draw = mix(self.stream ^ n);
        let (mut n_digits, mut k_digits) = (itoa::Buffer::new(), itoa::Buffer::new());
        let (n, k) = (n_digits.format(n), k_digits.format(draw % self.keys));
        let key = self.key_form.fill(&[k], key);
        let places = [n, k, key, client];
        value.clear();
        match &self.form {
            Form::Filler(size) => filler(value, (client, n), *size, draw),
            Form::Text(template) => value.extend_from_slice(template.fill(&places, text).as_bytes()),
            Form::Fields(fields) => {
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
    let start = value.len();
    // Whole vectors of 16 bytes, which the processor turns into letters at once.
    value.resize(start + size.saturating_sub(start).next_multiple_of(16), 0);
    let mut state = draw;
    for word in value[start..].as_chunks_mut::<8>().0 {
        state = mix(state);
        *word = state.to_le_bytes();
    }
    value[start..].iter_mut().for_each(|byte| *byte = b'a' + *byte % 26);
    value.truncate(size);
}

#[cfg(test)]
mod tests {
    use super::*;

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
