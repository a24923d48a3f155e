//! Recognises documents, scripts and source code. They may quote any format, and so are never configuration.

use crate::Input;
use crate::formats::{File, tool_output};

const DOCUMENTS: &str = "md markdown mdx rst adoc asciidoc org tex html htm ipynb feature svg css scss";
const SCRIPTS: &str = "sh bash zsh ksh fish bats bat cmd ps1 psm1 mk awk sql http";
const SOURCE_CODE: &str = "java kt kts scala sbt groovy gradle clj py rb php pl lua go rs c h cc cpp hpp cs fs swift \
    js jsx mjs cjs ts tsx vue erl hrl ex exs dart proto";
/// The names, without an extension and in lower case, of documents and of scripts for build tools.
const NAMES: &str = "readme changelog license notice contributing todo notes makefile jenkinsfile justfile vagrantfile \
    tiltfile rakefile";
/// A file with one of these extensions is configuration, even if it has a `#!` line or quotes Markdown.
const CONFIGURATION: &str = "yml yaml json properties conf config cfg xml tf tfvars";

/// Whether a list of words that spaces separate has this word.
pub(super) fn is_among(words: &str, word: &str) -> bool {
    words.split(' ').any(|it| it.eq_ignore_ascii_case(word))
}

/// Whether a file is a document, a script or source code.
pub(crate) fn is_prose(file: &File<'_>) -> bool {
    let Input { path, text, is_from_folder } = file.input;
    let extension = path.extension().unwrap_or_default().to_string_lossy();
    // People keep the output of Kafka's tools in notes and logs.
    let may_be_output = !is_from_folder || is_among("txt log out", &extension);
    if is_among(CONFIGURATION, &extension) || (may_be_output && (tool_output::FORMAT.recognises)(file)) {
        return false;
    }
    [DOCUMENTS, SCRIPTS, SOURCE_CODE].iter().any(|extensions| is_among(extensions, &extension))
        || is_among(NAMES, &path.file_stem().unwrap_or_default().to_string_lossy())
        || is_document_or_script(text)
        || (*is_from_folder && extension == "txt" && text.lines().any(is_sentence))
}

/// Whether a text is Markdown or a script.
pub(crate) fn is_document_or_script(text: &str) -> bool {
    text.starts_with("#!") || text.lines().any(|line| line.starts_with("```"))
}

/// Whether a line begins with three words that have only letters.
fn is_sentence(line: &str) -> bool {
    line.split_whitespace().take(3).filter(|word| word.chars().all(char::is_alphabetic)).count() == 3
}
