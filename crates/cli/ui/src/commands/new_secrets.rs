//! Keeps the secrets of a compose file, a command or a sample out of the scenario that `odradek new` writes.

use std::path::Path;

use plan::Secret;
use plan::secrets::{Document, Masker};
use runner::files::output::{folder_of, relative};

/// A scenario that refers to its secrets.
pub(super) struct Referring {
    pub text: String,
    /// The names of the secrets that are in no file and in no variable.
    pub unavailable: Vec<String>,
}

/// Replaces the secrets of the scenario at `path` by references. `existing` is the text that the user has written, whose secrets stay
/// as they are. `variables` are those of `--var`.
fn refer(document: Document, existing: &Document, path: &Path, variables: &[(String, String)]) -> Referring {
    let folder = folder_of(path).canonicalize().unwrap_or_default();
    let environment = crate::deployment_files::default_options().environment;
    let document = document.except(existing);
    let locate = |secret: &mut Secret, masker: &Masker| {
        runner::secrets::locate(secret, masker, None);
        if let Some(file) = &mut secret.file {
            *file = relative(Path::new(file), &folder).display().to_string();
            return;
        }
        let all = variables.iter().map(|(name, value)| (name, value)).chain(&environment);
        let equal = Vec::from_iter(all.filter(|(_, value)| secret.value.as_ref() == Some(value)).map(|(name, _)| name));
        if !equal.contains(&&secret.name)
            && let Some(name) = equal.iter().find(|name| plan::secrets::is_valid_name(name))
        {
            secret.name.clone_from(name);
        }
    };
    let (text, secrets) = document.with_references(&locate);
    let is_unavailable = |secret: &&Secret| secret.file.is_none() && !environment.contains_key(&secret.name);
    let unavailable = secrets.iter().filter(is_unavailable).map(|secret| secret.name.clone()).collect();
    Referring { text: with_tables(text, &secrets), unavailable }
}

/// Appends the tables. A reference to a variable needs none.
fn with_tables(text: String, secrets: &[Secret]) -> String {
    let in_files = Vec::from_iter(secrets.iter().filter(|secret| secret.file.is_some()).cloned());
    if in_files.is_empty() {
        return text;
    }
    let comment = "# Each secret is read from its file, or else from the environment variable of its name.";
    format!("{text}\n{comment}{}", plan::write::secret_tables(&in_files))
}

impl Referring {
    /// The scenario of a new file.
    pub(super) fn new(text: String, path: &Path, variables: &[(String, String)]) -> Referring {
        refer(Document::new(text, &[]), &Document::new(String::new(), &[]), path, variables)
    }

    /// The user's own scenario with what learning has added.
    pub(super) fn completed(original: &str, text: String, path: &Path) -> Referring {
        refer(Document::new(text, &[]), &Document::new(original.to_owned(), &[]), path, &[])
    }

    /// Says which variables the scenario needs.
    pub(super) fn print_note(&self) {
        if !self.unavailable.is_empty() {
            errln!(
                "note: the scenario has no secret, so set these environment variables before you run it: {}",
                self.unavailable.join(", ")
            );
        }
    }
}
