//! Replaces known secrets in any text.

use std::ops::Range;

use strings::percent_encode;

use super::hide_url_passwords;

/// A shorter secret is too likely to be a part of other text.
const MIN_SEARCHED_LENGTH: usize = 6;

/// The secrets of one plan.
#[derive(Clone, Default)]
pub struct Secrets {
    /// Each text that is searched for, with its replacement. The longest is first, since one may contain another.
    forms: Vec<(String, String)>,
}

impl Secrets {
    /// Applies [`Secrets::hide`] to each text.
    pub fn hide_all<'a>(&self, texts: impl IntoIterator<Item = &'a mut String>) {
        texts.into_iter().for_each(|text| *text = self.hide(std::mem::take(text)));
    }

    /// Adds a secret as it is, and as URLs and JSON write it. A secret that is short, or is also a name in the scenario, is only
    /// recognised in a URL or in quotes after `password=`.
    pub(crate) fn add(&mut self, secret: &str, is_name: bool) {
        let (encoded, hidden) = (percent_encode(secret), mask(secret));
        let mut forms = vec![
            (format!(":{encoded}@"), format!(":{hidden}@")),
            (format!("password=\"{secret}\""), format!("password=\"{hidden}\"")),
        ];
        if secret.len() >= MIN_SEARCHED_LENGTH && !is_name {
            let escaped = secret.replace('\\', "\\\\").replace('"', "\\\"");
            forms.extend([(encoded, hidden.clone()), (escaped, hidden)]);
            // A program's output is masked line by line.
            let lines = secret.lines().filter(|line| line.len() >= MIN_SEARCHED_LENGTH);
            forms.extend(lines.map(|line| (line.to_owned(), mask(line))));
        }
        for form in forms {
            if form.0 != form.1 && !self.forms.contains(&form) {
                self.forms.insert(self.forms.partition_point(|other| other.0.len() >= form.0.len()), form);
            }
        }
    }

    /// Replaces each secret, and the password of any URL, by as many asterisks.
    pub fn hide(&self, mut text: String) -> String {
        for (form, hidden) in &self.forms {
            if text.contains(form) {
                text = text.replace(form, hidden);
            }
        }
        // A quotation may have been cut inside a secret.
        let cuts: Vec<usize> = text.match_indices("...").chain(text.match_indices("…")).map(|(at, _)| at).collect();
        for cut in cuts {
            if let Some(length) = self.beginning_at_end(&text[..cut]) {
                overwrite(&mut text, cut - length..cut);
            }
        }
        hide_url_passwords(text)
    }

    /// The length of the longest beginning of a secret with which the text ends.
    fn beginning_at_end(&self, text: &str) -> Option<usize> {
        let bare = self.forms.iter().filter(|(_, hidden)| hidden.starts_with('*'));
        let beginnings = bare.flat_map(|(form, _)| (MIN_SEARCHED_LENGTH..form.len()).filter_map(|end| form.get(..end)));
        beginnings.filter(|beginning| text.ends_with(beginning)).map(str::len).max()
    }
}

/// One asterisk for each byte.
pub(crate) fn mask(secret: &str) -> String {
    "*".repeat(secret.len())
}

pub(crate) fn overwrite(text: &mut String, range: Range<usize>) {
    text.replace_range(range.clone(), &"*".repeat(range.len()));
}
