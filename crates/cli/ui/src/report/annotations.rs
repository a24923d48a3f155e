//! Writes findings as workflow commands of GitHub Actions, which a pull request shows at their lines. They need no permission.

use std::path::Path;

use results::page::Page;
use runner::programs::files::shorten;

use super::sarif::{line_of, message, new_findings};

/// One `::error` for each new finding. One without a line is shown at its scenario.
pub fn of_pages(pages: &[Page]) -> String {
    let mut text = String::new();
    for entry in new_findings(pages) {
        let line = entry.code.iter().find_map(line_of);
        let (file, number) = line.map_or((entry.file.as_str(), 1), |line| (line.file.as_str(), line.line));
        text += &command("error", &shorten(Path::new(file)), number as usize, &entry.name, &message(entry));
    }
    text
}

/// One annotation of a line. `level` is `error` or `warning`.
pub fn command(level: &str, file: &str, line: usize, title: &str, message: &str) -> String {
    let (file, title) = (escape_property(file), escape_property(title));
    format!("::{level} file={file},line={line},title={title}::{}\n", escape(message))
}

/// A line break would let a user's text begin a command of its own.
fn escape(text: &str) -> String {
    state::printable(text).replace('%', "%25").replace('\r', "%0D").replace('\n', "%0A")
}

fn escape_property(text: &str) -> String {
    escape(text).replace(':', "%3A").replace(',', "%2C")
}

#[cfg(test)]
mod tests {
    use results::explanation::Explanation;
    use results::page::Entry;

    use super::*;

    #[test]
    fn a_finding_is_one_command_whatever_its_text() {
        let explanation = Explanation { harm: "100%\n::stop-commands::x".into(), ..Explanation::default() };
        let entry = Entry { name: "a,b::c".into(), label: "LOST".into(), explanation, ..Entry::default() };
        let text = of_pages(&[Page { entries: vec![Entry { file: "s.toml".into(), ..entry }], ..Page::default() }]);
        assert!(text.starts_with("::error file=s.toml,line=1,title=a%2Cb%3A%3Ac::LOST: 100%25%0A"), "{text}");
        assert_eq!(text.lines().count(), 1);
    }
}
