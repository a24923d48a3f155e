//! Finds the route of a request, and the id in its path.

use plan::StubRoute;
use strings::percent_decode;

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

/// Whether a part of a path matches, as it was sent or decoded. An encoded `/` separates no segments, and stays encoded.
fn matches_pattern(pattern: &str, path: &str) -> bool {
    let segments: Vec<_> = path.split('/').map(|segment| percent_decode(segment).replace('/', "%2F")).collect();
    matches_text(pattern, path) || matches_text(pattern, &segments.join("/"))
}

/// Whether the text matches a pattern in which `*` stands for any text.
fn matches_text(pattern: &str, text: &str) -> bool {
    let Some((prefix, pattern)) = pattern.split_once('*') else { return pattern == text };
    let (middle, suffix) = pattern.rsplit_once('*').unwrap_or(("", pattern));
    let inner = text.strip_prefix(prefix).and_then(|rest| rest.strip_suffix(suffix));
    inner.and_then(|inner| middle.split('*').try_fold(inner, |rest, piece| Some(rest.split_once(piece)?.1))).is_some()
}

#[cfg(test)]
mod tests {
    use super::matches_pattern;

    #[test]
    fn an_encoded_path_matches_a_plain_and_an_encoded_route() {
        assert!(matches_pattern("/städte/*", "/st%c3%A4dte/1") && matches_pattern("/a%20b", "/a%20b"));
        assert_eq!(super::id_in_path("/städte/{id}", "/st%C3%A4dte/a%2525").as_deref(), Some("a%25"));
        assert!(!matches_pattern("/a/b", "/a%2Fb"));
    }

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
