//! Assigns the items of a run to its inputs, and hides the values that differ between equal inputs.
//!
//! A value is never hidden only because it varies, since the result of a race varies too.

use std::collections::{BTreeMap, BTreeSet};

use plan::Reference;
use strings::{has_any_word, name_words};

use super::batches;
use super::effects::{Effects, Kind};
use super::masked::{Hidden, MaskedFields, MaskedText};
use crate::collect::without_response;
use crate::ids::{FlatFields, Owners, Piece, unique_fields};

/// The length from which a word with a digit may be generated.
const MIN_TOKEN_BYTES: usize = 8;
/// The number of times that the generated ids in an input's items lead to further items.
const MAX_LINKS: usize = 3;

/// The rules that both runs of a comparison are read with. They follow from the reference.
pub struct Rules<'a> {
    /// The fields that differ between all inputs of a source, by its name.
    unique: BTreeMap<&'a str, BTreeSet<String>>,
    /// The tokens that several inputs or their items have, and that are therefore not generated.
    known_tokens: BTreeSet<String>,
    except: &'a [String],
    /// The words for which a field or a place is not compared, with spaces between them.
    ignored_words: String,
}

/// A run whose items are assigned to its inputs.
pub struct Assigned<'a> {
    pub owners: Owners,
    /// One for each input.
    pub inputs: Vec<InputEffects<'a>>,
}

#[derive(Default)]
pub struct InputEffects<'a> {
    /// By the label of their place.
    pub items: BTreeMap<&'a str, Vec<Masked<'a>>>,
    /// The places at which an item belongs to other inputs too, as a batch or a list does.
    pub shared_places: BTreeSet<&'a str>,
}

/// An item with the form in which it is compared.
pub struct Masked<'a> {
    pub original: &'a FlatFields,
    pub fields: MaskedFields,
    /// Whether the item is a message that a reader has finished.
    pub is_finished: bool,
}

/// An item with its place and its inputs.
struct Owned<'a> {
    place: &'a str,
    fields: &'a FlatFields,
    inputs: BTreeSet<usize>,
    is_finished: bool,
}

impl<'a> Rules<'a> {
    pub fn new(reference: &'a Effects, settings: &'a Reference) -> Rules<'a> {
        let mut unique = BTreeMap::new();
        for source in reference.inputs.iter().map(|input| input.source.as_str()) {
            let inputs = reference.inputs.iter().filter(|input| input.source == source);
            unique.entry(source).or_insert_with(|| unique_fields(inputs.map(|input| &input.fields)));
        }
        let ignored_words = match &settings.except_words {
            Some(words) => name_words(&words.join(" ")).join(" "),
            None => former_words(reference),
        };
        let mut rules = Rules { unique, known_tokens: BTreeSet::new(), except: &settings.except, ignored_words };
        let owners = rules.owners(reference);
        let items = rules.owned_items(reference, &owners);
        let of_inputs = reference.inputs.iter().enumerate().map(|(index, input)| (index, &input.fields));
        let shared = inputs_by_token(of_inputs.chain(items.iter().filter_map(Owned::of_one_input)), &owners);
        rules.known_tokens =
            shared.into_iter().filter(|(_, inputs)| inputs.len() > 1).map(|(token, _)| token.to_owned()).collect();
        rules
    }

    /// The values that equal inputs share.
    pub fn class_of(&self, effects: &Effects, input: usize) -> (String, FlatFields) {
        let input = &effects.inputs[input];
        let mut fields = without_response(&input.fields);
        fields.retain(|name, _| !self.is_unique(&input.source, name));
        (input.source.clone(), fields)
    }

    /// The first value that only this input has, with its field's name. Ids come first.
    pub fn id_of<'e>(&self, effects: &'e Effects, input: usize) -> Option<(&'e String, &'e String)> {
        let input = &effects.inputs[input];
        let own = input.fields.iter().filter(|(name, _)| self.is_unique(&input.source, name));
        own.min_by_key(|(name, _)| !has_any_word(name, "id"))
    }

    /// Whether the responses to a source have ids that its requests lack. A caller does not learn the id of a lost response.
    pub fn has_returned_ids(&self, source: &str) -> bool {
        let mut unique = self.unique.get(source).into_iter().flatten();
        unique.any(|name| name.split('.').next() == Some("response"))
    }

    fn is_unique(&self, source: &str, field: &str) -> bool {
        self.unique.get(source).is_some_and(|fields| fields.contains(field))
    }

    fn owners(&self, effects: &Effects) -> Owners {
        let mut owners = Owners::default();
        for (index, input) in effects.inputs.iter().enumerate() {
            for (_, value) in input.fields.iter().filter(|(name, _)| self.is_unique(&input.source, name)) {
                owners.add(index, value);
            }
        }
        owners
    }

    pub fn compares_place(&self, place: &str) -> bool {
        !self.except.iter().any(|entry| entry == place) && !has_any_word(place, &self.ignored_words)
    }

    /// An entry of `except` also covers the parts of its field.
    fn compares_field(&self, place: &str, field: &str) -> bool {
        let entry = Reference::entry_for(place, field);
        let is_excepted = |other: &String| {
            entry.strip_prefix(other.as_str()).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
        };
        !self.except.iter().any(is_excepted) && !has_any_word(field, &self.ignored_words)
    }

    pub fn assign<'e>(&self, effects: &'e Effects) -> Assigned<'e> {
        let owners = self.owners(effects);
        let mut items = self.owned_items(effects, &owners);
        for _ in 0..MAX_LINKS {
            self.follow_tokens(&mut items, &owners);
        }
        let mut stores: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
        for item in
            items.iter().filter(|item| effects.places[item.place].kind == Kind::Rows && self.compares_place(item.place))
        {
            for token in tokens_of(item.fields, &owners) {
                stores.entry(token).or_default().insert(item.place);
            }
        }
        let mut inputs: Vec<InputEffects> = effects.inputs.iter().map(|_| InputEffects::default()).collect();
        for item in &items {
            let Some((input, original)) = item.of_one_input() else {
                item.inputs.iter().for_each(|input| _ = inputs[*input].shared_places.insert(item.place));
                continue;
            };
            let mask = |text: &str| self.mask(text, &owners, &stores);
            let named = original.iter().map(|(name, value)| (mask(name).to_string(), value));
            let compared = named.filter(|(name, _)| self.compares_field(item.place, name));
            let mut fields = compared.map(|(name, value)| (name, mask(value))).collect();
            if effects.places[item.place].kind != Kind::Rows {
                batches::remove_repeats(&mut fields);
            }
            inputs[input].items.entry(item.place).or_default().push(Masked {
                original,
                fields,
                is_finished: item.is_finished,
            });
        }
        Assigned { owners, inputs }
    }

    /// Gives each item without an input to the one whose items have its generated id.
    fn follow_tokens(&self, items: &mut [Owned<'_>], owners: &Owners) {
        let by_token = inputs_by_token(items.iter().filter_map(Owned::of_one_input), owners);
        for item in items.iter_mut().filter(|item| item.inputs.is_empty()) {
            let generated =
                tokens_of(item.fields, owners).into_iter().filter(|token| !self.known_tokens.contains(*token));
            item.inputs = generated.filter_map(|token| by_token.get(token)).flatten().copied().collect();
        }
    }

    /// `stores` has the tables that have each token.
    fn mask(&self, text: &str, owners: &Owners, stores: &BTreeMap<&str, BTreeSet<&str>>) -> MaskedText {
        let mut masked = MaskedText::default();
        for piece in owners.split(text) {
            match piece {
                Piece::Text(plain) => self.mask_tokens(&mut masked, plain, stores),
                Piece::Time => masked.push_hidden(Hidden::Time),
                Piece::Own(_) => masked.push_hidden(Hidden::OwnId),
            }
        }
        masked
    }

    fn mask_tokens(&self, masked: &mut MaskedText, text: &str, stores: &BTreeMap<&str, BTreeSet<&str>>) {
        // Base64 has these characters at random positions.
        let is_in_word = |character: char| is_in_token(character) || "+/=".contains(character);
        for chunk in text.split_inclusive(|character| !is_in_word(character)) {
            let word = chunk.trim_end_matches(|character| !is_in_word(character));
            let generated: Vec<&str> = tokens(word).filter(|token| !self.known_tokens.contains(*token)).collect();
            if generated.is_empty() {
                masked.push_text(chunk);
                continue;
            }
            let tables: BTreeSet<&str> =
                generated.iter().filter_map(|token| stores.get(token)).flatten().copied().collect();
            masked.push_hidden(Hidden::Generated(tables.into_iter().map(str::to_owned).collect()));
            masked.push_text(&chunk[word.len()..]);
        }
    }

    /// Leaves out the places in `except`, which a run need not read.
    fn owned_items<'e>(&self, effects: &'e Effects, owners: &Owners) -> Vec<Owned<'e>> {
        let mut items = Vec::new();
        for (label, place) in effects.places.iter().filter(|(label, _)| !self.except.contains(label)) {
            for (index, fields) in place.items.iter().enumerate() {
                let is_finished = place.finished.contains(&index);
                items.push(Owned { place: label, fields, inputs: owners.of(fields), is_finished });
            }
        }
        items
    }
}

impl<'a> Owned<'a> {
    fn of_one_input(&self) -> Option<(usize, &'a FlatFields)> {
        if self.inputs.len() == 1 { Some((*self.inputs.first()?, self.fields)) } else { None }
    }
}

/// The words of a scenario without `except_words`.
fn former_words(reference: &Effects) -> String {
    let names: BTreeSet<String> =
        reference.inputs.iter().flat_map(|input| without_response(&input.fields).into_keys()).collect();
    // The header `Host` belongs to every request.
    let is_data = |word: &str| names.iter().any(|name| !name.starts_with("header(") && has_any_word(name, word));
    let circumstances: Vec<&str> = Reference::FORMER_CIRCUMSTANCES.split(' ').filter(|word| !is_data(word)).collect();
    format!("{} {}", Reference::FORMER_WORDS, circumstances.join(" "))
}

fn inputs_by_token<'a>(
    items: impl Iterator<Item = (usize, &'a FlatFields)>,
    owners: &Owners,
) -> BTreeMap<&'a str, BTreeSet<usize>> {
    let mut inputs: BTreeMap<&str, BTreeSet<usize>> = BTreeMap::new();
    for (input, fields) in items {
        for token in tokens_of(fields, owners) {
            inputs.entry(token).or_default().insert(input);
        }
    }
    inputs
}

fn tokens_of<'a>(fields: &'a FlatFields, owners: &Owners) -> Vec<&'a str> {
    let mut found = Vec::new();
    for piece in fields.values().filter(|value| value.len() >= MIN_TOKEN_BYTES).flat_map(|value| owners.split(value)) {
        if let Piece::Text(text) = piece {
            found.extend(tokens(text));
        }
    }
    found
}

/// The words that may be generated: long ones with a digit, or with random letter case.
fn tokens(text: &str) -> impl Iterator<Item = &str> {
    let has_random_case = |word: &str| {
        let capitals = word.bytes().filter(u8::is_ascii_uppercase).count();
        4 * capitals > word.len() && word.bytes().any(|byte| byte.is_ascii_lowercase())
    };
    let words = text.split(|character| !is_in_token(character)).filter(|word| word.len() >= MIN_TOKEN_BYTES);
    words.filter(move |word| word.bytes().any(|byte| byte.is_ascii_digit()) || has_random_case(word))
}

fn is_in_token(character: char) -> bool {
    character.is_ascii_alphanumeric() || "-_".contains(character)
}
