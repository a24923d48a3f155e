//! Reads Amazon MSK clusters and Kafka topics from Terraform files.
//!
//! hcl-rs parses the files. Its evaluator is not used: it has no unknown values, no lines and no bound on its work.

mod blocks;
mod clusters;
mod edits;
mod evaluator;
mod files;
mod functions;
mod module;
mod msk;
mod nesting;
mod operators;
mod providers;
mod settings;
mod source;
mod template;
mod text;
mod topics;
mod value;
mod variables;
mod walk;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use regex_lite::Regex;

use self::evaluator::Budget;
use self::walk::{Calls, Walk};
use super::{File, Format};
use crate::paths::clean;
use crate::reader::Reader;
use crate::{Input, Message};

pub(super) const FORMAT: Format = Format { name: "Terraform", recognises, read };

fn recognises(file: &File<'_>) -> bool {
    static BLOCK: LazyLock<Regex> = LazyLock::new(|| {
        let pattern = r#"(?m)^((resource|data|variable|module|provider|output)( +"[\w-]+"){1,2}|locals|terraform) *\{"#;
        Regex::new(pattern).expect("the pattern is valid")
    });
    let input = file.input;
    // Other files in a folder, such as a README, may quote Terraform.
    input.path.extension().is_some_and(|extension| extension == "tf" || extension == "tfvars")
        || (!input.is_from_folder && BLOCK.is_match(&input.text))
}

fn read(files: &[File<'_>], reader: &mut Reader<'_>) -> Result<(), Message> {
    let (values, code): (Vec<&Input>, Vec<&Input>) =
        files.iter().map(|file| file.input).partition(|it| it.path.extension().is_some_and(|it| it == "tfvars"));
    let folder_of = |input: &Input| clean(input.path.parent().unwrap_or(Path::new("")));
    let (inputs, folders, declared) = Default::default();
    let mut walk = Walk { inputs, folders, budget: Budget::default(), reader, declared };
    for input in code {
        walk.inputs.entry(folder_of(input)).or_default().push(input);
    }
    let mut roots = BTreeMap::new();
    for (path, inputs) in walk.inputs.clone() {
        roots.insert(path.clone(), (walk.folder(&path, inputs[0])?, inputs[0]));
    }
    let called: BTreeSet<PathBuf> = roots.values().flat_map(|(folder, _)| folder.called_folders()).collect();
    let mut applied = BTreeSet::new();
    for (path, (folder, first)) in roots.iter().filter(|(path, _)| !called.contains(*path)) {
        let applies = |input: &&Input| match folder_of(input) {
            own if own == *path => !input.is_from_folder || variables::is_automatic(input),
            own => !input.is_from_folder && !roots.contains_key(&own),
        };
        let value_files: Vec<&Input> = values.iter().copied().filter(applies).collect();
        applied.extend(value_files.iter().map(|input| &input.path));
        let (root, count) =
            (variables::root_module(folder, first, &value_files, &walk.budget, walk.reader)?, walk.declared.len());
        walk.read_module(&root, &Calls::none(&root, first))?;
        if walk.declared.len() == count {
            let text = "this Terraform module has no MSK cluster and no Kafka topic";
            walk.reader.skipped.push(Message::new(first.at(1), text));
        }
    }
    let Walk { declared, reader, .. } = walk;
    let is_beside_kafka = |input: &Input| {
        let own = folder_of(input);
        let nearest = own.ancestors().find(|folder| roots.contains_key(*folder));
        declared.iter().any(|declared| nearest.is_none_or(|root| declared.root == root))
    };
    for input in values.iter().filter(|input| !applied.contains(&input.path) && is_beside_kafka(input)) {
        let text = "these values are not applied: Terraform reads them only with -var-file";
        reader.warnings.push(Message::new(input.at(1), text).help("name the file after the folder to apply them"));
    }
    clusters::add(declared, reader)
}
