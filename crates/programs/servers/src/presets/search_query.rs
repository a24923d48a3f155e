//! Runs a query of a search engine, whose rows are the documents that a search finds.

use plan::Problem;
use serde_json::{Map, Value, json};
use strings::percent_encode;

use super::Client;
use super::search::{call, wait_for_shards};

/// The number of documents in one response.
const PAGE_SIZE: usize = 1000;
/// The keys of a search that select documents and their fields. The results of others, such as `aggs`, are not among the hits.
const KEYS: [&str; 8] =
    ["query", "post_filter", "min_score", "sort", "size", "_source", "runtime_mappings", "track_total_hits"];
const HELP: &str =
    r#"write an index, and optionally the body of a search, as in orders {"query": {"term": {"paid": true}}}"#;

#[derive(PartialEq, Debug)]
pub struct SearchQuery<'a> {
    /// Names and patterns, which commas separate.
    indexes: &'a str,
    body: Map<String, Value>,
    /// The search's `size`. Without one, all documents are read.
    limit: usize,
}

impl SearchQuery<'_> {
    pub fn parse(text: &str) -> Result<SearchQuery<'_>, Problem> {
        let (indexes, body) = text.trim().split_once(char::is_whitespace).unwrap_or((text.trim(), "{}"));
        let mut body: Map<String, Value> = serde_json::from_str(body).map_err(|error| format!("{error}; {HELP}"))?;
        if let Some(key) = body.keys().find(|key| !KEYS.contains(&key.as_str())) {
            return Err(format!(
                "`{key}` is not supported, since the rows are the documents that the search finds; use only {}, \
                 or write a command that prints the rows",
                KEYS.join(", ")
            )
            .into());
        }
        let limit = match body.remove("size").map(|size| size.as_u64()) {
            None => usize::MAX,
            Some(Some(size @ 1..)) => usize::try_from(size).unwrap_or(usize::MAX),
            Some(_) => return Err("`size` must be a number above 0; leave it out to read all documents".into()),
        };
        Ok(SearchQuery { indexes, body, limit })
    }

    /// Fails unless each name and each pattern has an index.
    pub async fn require_indexes(&self, client: &dyn Client) -> Result<(), Problem> {
        wait_for_shards(client).await?;
        for name in self.indexes.split(',').filter(|name| !name.starts_with('-')) {
            let target = format!("/{}/_search?ignore_unavailable=true&size=0", percent_encode(name));
            if call(client, "POST", &target, "{}").await?["_shards"]["total"] == 0 {
                return Err(
                    format!("there is no index `{name}`; correct the name, or create the index in `init`").into()
                );
            }
        }
        Ok(())
    }

    /// The source of each document, with its `_id`.
    pub async fn rows(self, client: &dyn Client) -> Result<Vec<String>, Problem> {
        let indexes = percent_encode(self.indexes);
        wait_for_shards(client).await?;
        // A search sees a write only after a refresh.
        call(client, "POST", &format!("/{indexes}/_refresh?ignore_unavailable=true"), "").await?;
        let target = format!("/{indexes}/_search?ignore_unavailable=true&scroll=1m&size={PAGE_SIZE}");
        let mut page = call(client, "POST", &target, &Value::from(self.body).to_string()).await?;
        let mut rows = Vec::new();
        loop {
            let hits = hits(&page)?;
            for hit in hits {
                let mut row = hit["_source"].as_object().cloned().unwrap_or_default();
                row.insert("_id".to_owned(), hit["_id"].clone());
                rows.push(Value::from(row).to_string());
            }
            if hits.len() < PAGE_SIZE || rows.len() >= self.limit {
                rows.truncate(self.limit);
                return Ok(rows);
            }
            let next = json!({ "scroll": "1m", "scroll_id": page["_scroll_id"] });
            page = call(client, "POST", "/_search/scroll", &next.to_string()).await?;
        }
    }
}

/// The hits of a response, unless some may be missing.
fn hits(page: &Value) -> Result<&Vec<Value>, Problem> {
    if page["_shards"]["failed"] != 0 {
        return Err(format!("not all shards could be read: {}", page["_shards"]).into());
    }
    if page["timed_out"] == true {
        return Err("the search timed out".into());
    }
    page["hits"]["hits"].as_array().ok_or_else(|| "the response has no list of hits".into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_search_whose_result_is_not_its_documents_is_refused() {
        for (body, named) in [
            (r#"{"size": 0, "aggs": {"ids": {"terms": {"field": "id", "min_doc_count": 2}}}}"#, "`aggs`"),
            (r#"{"aggregations": {}}"#, "`aggregations`"),
            (r#"{"suggest": {}}"#, "`suggest`"),
            (r#"{"_source": false, "fields": ["id"]}"#, "`fields`"),
            (r#"{"size": 0}"#, "`size`"),
        ] {
            assert!(SearchQuery::parse(&format!("orders {body}")).unwrap_err().message.starts_with(named), "{body}");
        }
    }

    #[test]
    fn a_size_limits_the_rows_and_without_one_all_are_read() {
        let limits = ["orders", r#"orders {"size": 2}"#].map(|text| SearchQuery::parse(text).unwrap().limit);
        assert_eq!(limits, [usize::MAX, 2]);
    }

    #[test]
    fn a_response_that_may_lack_hits_is_an_error() {
        let page = |failed, timed_out| json!({ "_shards": { "failed": failed }, "timed_out": timed_out, "hits": { "hits": [] } });
        let pages = [page(0, false), page(1, false), page(0, true), json!({ "_shards": { "failed": 0 } })];
        assert_eq!(pages.map(|page| hits(&page).is_ok()), [true, false, false, false]);
    }
}
