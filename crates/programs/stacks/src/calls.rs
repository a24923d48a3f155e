//! Knows the names of the calls with which client libraries make each kind of step.

use outcome::causes::Action;
use steps::StepName;

/// The calls that run a library's event loop. The steps that it makes there are not those of the calling line.
const LOOPS: &str =
    "run run_forever run_until_complete start start_consuming process_data_events serve_forever main poll sleep";

fn keywords(action: Action) -> &'static str {
    match action {
        Action::Acknowledge => {
            "commit ack acknowledge nack reject acceptmessage rejectmessage releasemessage modifymessage settle"
        }
        Action::Publish => "produce send publish flush writemessages confirms confirmation",
        Action::Statement => "exec execute query commit save insert update delete eval process",
        Action::Request => "post put patch delete fetch urlopen request roundtrip do send sendmail exchange invoke",
        _ => "",
    }
}

/// The words of identifiers in lower case: `basic_ack` and `BasicAck` both have `basic` and `ack`.
pub fn words(text: &str) -> Vec<String> {
    let (mut words, mut previous) = (Vec::<String>::new(), ' ');
    for character in text.chars() {
        if character.is_alphabetic() {
            if !previous.is_alphabetic() || previous.is_lowercase() && character.is_uppercase() {
                words.push(String::new());
            }
            words.last_mut().expect("a word has begun").extend(character.to_lowercase());
        }
        previous = character;
    }
    words
}

/// Whether a function's name has a keyword of the action, as one word or as two.
pub fn is_call_of(action: Action, function: &str) -> bool {
    let words = words(function);
    let pairs = words.windows(2).map(<[String]>::concat);
    words.iter().cloned().chain(pairs).any(|word| keywords(action).split(' ').any(|keyword| keyword == word))
}

pub fn is_loop(function: &str) -> bool {
    LOOPS.split(' ').any(|name| function.rsplit('.').next() == Some(name))
}

/// The names of the functions that a line of source code calls. A comment calls none.
pub fn called_in(line: &str) -> impl Iterator<Item = &str> {
    let is_comment = ["//", "#", "*", "/*"].iter().any(|start| line.trim_start().starts_with(start));
    let before_parentheses =
        line.split_inclusive('(').filter_map(|part| part.strip_suffix('(')).filter(move |_| !is_comment);
    before_parentheses.filter_map(|part| part.rsplit(|it: char| !it.is_alphanumeric() && it != '_').next())
}

/// Rates how much a line resembles the call that makes a step: 0 for not at all, and one more for each word of the step's name.
pub fn resemblance(action: Action, step: &StepName, line: &str) -> usize {
    let of_line = words(line);
    // The `to` of a name such as `SendToBank` is in too many lines to tell them apart.
    let shared = step.parts().flat_map(words).filter(|word| word != "to" && of_line.contains(word)).count();
    // The verb and the table of a statement are often in a constant.
    let is_statement = action == Action::Statement && shared >= 2;
    if is_statement || called_in(line).any(|name| is_call_of(action, name)) { 1 + shared } else { 0 }
}
