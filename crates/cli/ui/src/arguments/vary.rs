//! Parses `--vary PATH=A,B,C`.

const FORM: &str = "write PATH=A,B,C, such as topic.orders.partitions=3,6,12";

/// A path, and the values that a sweep gives it in turn.
#[derive(Clone, Debug)]
pub struct Vary {
    pub path: String,
    pub values: Vec<String>,
}

impl Vary {
    pub(super) fn parse(text: &str) -> Result<Vary, String> {
        let (path, list) = text.split_once('=').ok_or_else(|| format!("a `=` is missing; {FORM}"))?;
        let values = split(list);
        for (index, value) in values.iter().enumerate() {
            if value.is_empty() {
                return Err(format!("value {} is empty; {FORM}", index + 1));
            }
            if values[..index].contains(value) {
                return Err(format!("the value {value} is given twice; remove one"));
            }
        }
        Ok(Vary { path: path.trim().to_owned(), values: values.into_iter().map(str::to_owned).collect() })
    }
}

/// Splits at the commas outside of brackets and quotes, so that a value can be a list or a selector.
fn split(list: &str) -> Vec<&str> {
    let (mut depth, mut quote) = (0_usize, None);
    let is_separator = |character: char| {
        match (quote, character) {
            (Some(open), _) if open == character => quote = None,
            (Some(_), _) => {}
            (None, '"' | '\'') => quote = Some(character),
            (None, '[' | '{' | '(') => depth += 1,
            (None, ']' | '}' | ')') => depth = depth.saturating_sub(1),
            (None, _) => return character == ',' && depth == 0,
        }
        false
    };
    list.split(is_separator).map(str::trim).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commas_in_brackets_and_quotes_separate_no_values() {
        let vary = Vary::parse(r#"a.b=2s, ["x", "y"],"p,q",{ c = 1, d = 2 }"#).unwrap();
        assert_eq!(vary.values, ["2s", r#"["x", "y"]"#, r#""p,q""#, "{ c = 1, d = 2 }"]);
    }

    #[test]
    fn a_missing_empty_or_repeated_value_is_refused() {
        for (text, error) in
            [("a", "`=` is missing"), ("a=", "value 1 is empty"), ("a=1,,2", "value 2"), ("a=1,1", "twice")]
        {
            assert!(Vary::parse(text).unwrap_err().contains(error), "{text}");
        }
    }
}
