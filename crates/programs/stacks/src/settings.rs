//! Finds the line at which a client gets the setting behind a mistake.

use outcome::causes::{Action, Cause, SettingLine, SourceLine};

use crate::Project;

/// The spellings of one setting in the usual libraries, in lower case and with only letters and digits.
struct Spellings {
    /// The setting with its harmful value.
    harmful: &'static [&'static str],
    /// The setting with a value that cannot have caused the mistake.
    safe: &'static [&'static str],
    /// The setting with any value, which may be an expression.
    names: &'static [&'static str],
    /// The call or the setting that is certain to be where the client is configured.
    neighbours: &'static [&'static str],
}

const AUTOMATIC_ACKNOWLEDGEMENT: Spellings = Spellings {
    harmful: &["autoacktrue", "noacktrue", "ackauto", "autoacknowledge", "acknowledgemodenone", "ackmodeauto"],
    safe: &["autoackfalse", "noackfalse"],
    names: &["autoack", "noack", "ackmode", "acknowledgemode"],
    neighbours: &["basicconsume", "subscribe", "consume"],
};

const AUTOMATIC_COMMIT: Spellings = Spellings {
    harmful: &["autocommittrue", "autocommitconfigtrue", "autocommitenabletrue", "offsetstoretrue", "commitinterval"],
    safe: &["autocommitfalse", "autocommitconfigfalse", "autocommitenablefalse", "disableautocommit"],
    names: &["enableautocommit", "autooffsetstore"],
    neighbours: &["groupid", "consumergroup"],
};

const NO_ACKS: Spellings = Spellings {
    harmful: &["acks0", "acksconfig0", "requirenone", "noresponse"],
    safe: &[],
    names: &[],
    neighbours: &[],
};

/// The signs of a client that commits on a timer, but only the offsets that the program has stored.
const STORED_BY_HAND: [&str; 3] = ["offsetstorefalse", "autocommitmarks", "consumeclaim"];
/// The calls that store an offset.
const STORES: [&str; 5] = ["storeoffset", "offsetsstore", "storemessage", "markcommitrecords", "markmessage"];

impl Project {
    /// The line of the setting that has caused a mistake, if it is one of a setting and the files have one such line.
    pub fn setting_of(&self, cause: &Cause) -> Option<SettingLine> {
        // A commit that no thread of the user's code waits for comes from the client's timer.
        let is_committed_by_library = cause.marks.iter().any(|mark| {
            let has_no_caller = mark.code.as_ref().is_some_and(|code| code.is_guess || code.stacks.is_empty());
            mark.action == Action::Acknowledge && mark.step == "OffsetCommit" && has_no_caller
        });
        match cause.mistake.as_ref()?.slug.as_str() {
            "automatic-acknowledgement" => self.line_of_setting(&AUTOMATIC_ACKNOWLEDGEMENT),
            "publishing-without-confirms" => self.line_of_setting(&NO_ACKS),
            // The settings are right, so the call that stores the offset is wrong.
            _ if is_committed_by_library && self.stores_offsets_by_hand() => {
                Some(SettingLine { line: only(self.lines_with(&STORES))?, is_default: false, is_call: true })
            }
            "acknowledging-first" | "no-flush-on-sigterm" if is_committed_by_library => {
                self.line_of_setting(&AUTOMATIC_COMMIT)
            }
            _ => None,
        }
    }

    /// Whether each file that configures a consumer says so. Several services may share a folder.
    fn stores_offsets_by_hand(&self) -> bool {
        let signs = self.lines_with(&STORED_BY_HAND);
        let consumers = self.lines_with(AUTOMATIC_COMMIT.neighbours);
        !signs.is_empty() && consumers.iter().all(|consumer| signs.iter().any(|sign| sign.file == consumer.file))
    }

    fn line_of_setting(&self, spellings: &Spellings) -> Option<SettingLine> {
        let mut lines = self.lines_with(spellings.harmful);
        if lines.is_empty() {
            if !self.lines_with(&[spellings.safe, &STORED_BY_HAND].concat()).is_empty() {
                return None;
            }
            lines = self.lines_with(spellings.names);
        }
        let is_default = lines.is_empty();
        if is_default {
            lines = spellings.neighbours.iter().map(|it| self.lines_with(&[it])).find(|lines| !lines.is_empty())?;
        }
        Some(SettingLine { line: only(lines)?, is_default, is_call: false })
    }

    fn lines_with(&self, spellings: &[&str]) -> Vec<SourceLine> {
        let is_match = |line: &str| {
            let code = line.split(['#']).next().unwrap_or_default().split(" //").next().unwrap_or_default();
            let is_code =
                !["//", "*", "/*", "import ", "from "].iter().any(|start| code.trim_start().starts_with(start));
            let letters: String = code.chars().filter(char::is_ascii_alphanumeric).collect();
            is_code && spellings.iter().any(|spelling| letters.to_ascii_lowercase().contains(spelling))
        };
        [self.search(is_match), self.search_settings(is_match)].concat()
    }
}

fn only(lines: Vec<SourceLine>) -> Option<SourceLine> {
    let [line] = lines.try_into().ok()?;
    Some(line)
}
