//! Reads the headline of a violation that was stored without one.

/// The headline of a violation, or else the first sentence of its summary. Earlier releases stored no headline, and the reason of
/// a run that fails without a violation has none.
pub fn headline_of<'a>(headline: Option<&'a str>, summary: &'a str) -> &'a str {
    headline.unwrap_or_else(|| summary.split_once(". ").map_or(summary, |(first, _)| first))
}

#[cfg(test)]
mod tests {
    use super::headline_of;

    #[test]
    fn a_stored_headline_is_whole_and_a_missing_one_is_the_first_sentence() {
        let summary = "1 input ended as `No. 5`. The first has key `a`";
        assert_eq!(headline_of(Some("1 input ended as `No. 5`"), summary), "1 input ended as `No. 5`");
        assert_eq!(headline_of(None, "1 input has no output. The first has key `a`"), "1 input has no output");
        assert_eq!(headline_of(None, "no input since 1.5 s"), "no input since 1.5 s");
    }
}
