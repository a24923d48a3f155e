/// Like [`slice::partition_point`], but fastest for a point near the end, where most lookups in a log are.
#[inline]
pub fn partition_point_near_end<T>(sorted: &[T], is_before: impl Fn(&T) -> bool) -> usize {
    let (mut end, mut step) = (sorted.len(), 1);
    while step <= end && !is_before(&sorted[end - step]) {
        end -= step;
        step *= 2;
    }
    let start = (end + 1).saturating_sub(step);
    start + sorted[start..end].partition_point(is_before)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_every_partition_point_of_short_slices() {
        for length in 0..70 {
            let sorted: Vec<usize> = (0..length).collect();
            (0..=length).for_each(|point| assert_eq!(partition_point_near_end(&sorted, |it| *it < point), point));
        }
    }
}
