//! Finds the route of a request, and the id in its path.

use plan::StubRoute;

/// The first route that matches. A route for GET also serves HEAD.
pub fn find<'a>(routes: &'a [StubRoute], method: &str, path: &str) -> Option<&'a StubRoute> {
    let allows = |allowed: &String| allowed == method || allowed == "GET" && method == "HEAD";
    let matches = |pattern: &str| matches_pattern(pattern, path) || id_in_path(pattern, path).is_some();
    routes.iter().find(|route| route.method.as_ref().is_none_or(allows) && matches(&route.path))
}

/// The decoded segment of the path at the pattern's `{id}`. `None` if the pattern has none, or does not match.
pub fn id_in_path(pattern: &str, path: &str) -> Option<String> {
    let (before, after) = pattern.split_once(StubRoute::ID)?;
    path.match_indices('/').find_map(|(slash, _)| {
        let (head, rest) = path.split_at(slash + 1);
        let (id, tail) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
        (!id.is_empty() && matches_pattern(before, head) && matches_pattern(after, tail)).then(|| percent_decode(id))
    })
}

/// Decodes `%XX` (RFC 3986, section 2.1), and keeps any other `%`.
pub fn percent_decode(text: &str) -> String {
    let mut pieces = text.split('%');
    let mut bytes = Vec::from(pieces.next().unwrap_or_default());
    for piece in pieces {
        let digits = piece.get(..2).filter(|digits| !digits.starts_with('+'));
        let byte = digits.and_then(|digits| u8::from_str_radix(digits, 16).ok());
        bytes.push(byte.unwrap_or(b'%'));
        bytes.extend(piece.bytes().skip(if byte.is_some() { 2 } else { 0 }));
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

/// Whether the text matches a pattern in which `*` stands for any text.
fn matches_pattern(pattern: &str, text: &str) -> bool {
    let Some((prefix, pattern)) = pattern.split_once('*') else { return pattern == text };
    let (middle, suffix) = pattern.rsplit_once('*').unwrap_or(("", pattern));
    let inner = text.strip_prefix(prefix).and_then(|rest| rest.strip_suffix(suffix));
    inner.and_then(|inner| middle.split('*').try_fold(inner, |rest, piece| Some(rest.split_once(piece)?.1))).is_some()
}

#[cfg(test)]
mod tests {
    use super::matches_pattern;

    #[test]
    fn a_star_in_a_route_matches_any_text() {
        for (pattern, path) in [("/a", "/a"), ("*", "/"), ("/a/*", "/a/"), ("/a/*/b/*.json", "/a/1/2/b/c.json")] {
            assert!(matches_pattern(pattern, path), "{pattern} {path}");
        }
        for (pattern, path) in [("/a", "/ab"), ("/a/*", "/a"), ("/a*a", "/a"), ("/*/b/*", "/a/c/d")] {
            assert!(!matches_pattern(pattern, path), "{pattern} {path}");
        }
    }
}
