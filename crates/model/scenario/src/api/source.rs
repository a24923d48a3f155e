//! Keeps the input of a scenario, which is parsed again with the settings that a seed draws.

use std::collections::BTreeMap;
use std::path::{Component, Path};

use plan::Plan;

use super::paths::original_paths;
use crate::options::Options;
use crate::syntax::changes::Changes;
use crate::syntax::variants::Layout;
use crate::table::files::Files;

/// The text of a scenario and its command-line overrides.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Source {
    pub(crate) text: String,
    pub(crate) options: Options,
    pub(crate) files: Files,
    /// The changes of the built-in variant that the options name, if they name one.
    pub(crate) built_in: Option<Vec<String>>,
    /// See [`Scenario::set_digest`].
    pub(crate) digests: BTreeMap<String, String>,
}

impl Source {
    /// The changes of the document under these options, which name a variant of this `layout` or a built-in one.
    pub(super) fn changes<'a>(&'a self, options: &'a Options, layout: &'a Layout, drawn: &'a [String]) -> Changes<'a> {
        let built_in = self.built_in.as_deref().unwrap_or_default();
        Changes { options, variant: layout.choose(options.variant.as_deref()), drawn, built_in }
    }

    /// Adds the digests, and makes the `dir` of each program, the files of secrets and the paths of the original absolute, if the folder of the text is known.
    pub(super) fn locate_programs(&self, plan: &mut Plan) {
        for program in plan.all_programs_mut() {
            if let Some((container, digest)) = program.container.as_mut().zip(self.digests.get(&program.service)) {
                container.digest = Some(digest.clone());
            }
        }
        let Some(folder) = &self.options.folder else { return };
        let locate = |path: &mut String| {
            let (mut absolute, mut rest) = (folder.path.clone(), Path::new(path).components().peekable());
            // Only a leading `..` can be removed, since any other may follow a symbolic link.
            while let Some(part) = rest.next_if(|part| matches!(part, Component::CurDir | Component::ParentDir)) {
                if part == Component::ParentDir {
                    absolute.pop();
                }
            }
            absolute.extend(rest);
            *path = absolute.display().to_string();
        };
        plan.all_programs_mut().for_each(|program| locate(&mut program.dir));
        plan.secrets.iter_mut().filter_map(|secret| secret.file.as_mut()).for_each(locate);
        original_paths(plan).for_each(locate);
    }
}
