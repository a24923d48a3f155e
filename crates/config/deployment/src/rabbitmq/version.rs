//! Compares versions of RabbitMQ.

/// Whether `version` is `first` or later. A version without its last numbers stands for the latest of its series.
pub(super) fn is_at_least(version: &str, first: &[u32]) -> bool {
    let numbers = version.split(|it: char| !it.is_ascii_digit()).map_while(|number| number.parse::<u32>().ok());
    numbers.chain(std::iter::repeat(u32::MAX)).take(first.len()).ge(first.iter().copied())
}

/// The version in the tag of an image, such as `4.1.3` in `4.1.3-management`.
pub(crate) fn of_tag(tag: &str) -> Option<String> {
    let version = tag.split('-').next().filter(|it| it.split('.').all(|number| number.parse::<u16>().is_ok()))?;
    // Any other number is the owner's own tag.
    match version.split('.').next()? {
        "3" if version == "3" => Some("3.13".into()),
        "3" | "4" => Some(version.into()),
        _ => None,
    }
}
