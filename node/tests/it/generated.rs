//! Reference pages that are generated from the code.

use crate::park::Park;
use crate::watching::{figures, metrics};
use std::fmt::Write as _;
use std::fs;
use std::path::Path;
use wattle_formats::rejection::Rejection;
use wattle_words::language;

const METRICS: &str = "# Node metrics

`GET /metrics` returns these metrics in the Prometheus text format. This page is generated from that
response. Alert rules and a Grafana dashboard are in `packaging/monitoring`.

Metric names are stable. Counters (`_total`) reset when the process restarts. Ledger timestamps and
ages use park time, which is real time except in a testnet. All nodes report the same market data.

| name | type | description |
|---|---|---|
";

const REJECTIONS: &str = "# Rejection codes / 拒绝代码

Codes and names are stable, but the wording may change. Codes 1 to 99 mean that the submission adds
no ledger entry. Rejections from 100 up are recorded in the ledger. This page is generated from
`ledger/formats/src/rejection.rs` and the Chinese message catalog.

代码和名称保持不变，提示文字可能调整。代码为 1 至 99 的，本次提交不记入账本；100 及以上的，拒绝结果记入账本。

| code | name | reason and remedy | 原因及处理方法 |
|---|---|---|---|
";

/// Fails if the file differs from `page`. With `WATTLE_WRITE_PAGES` set, updates the file first.
pub fn assert_current(file: &str, page: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(file);
    if std::env::var_os("WATTLE_WRITE_PAGES").is_some() {
        fs::write(&path, page).unwrap();
    }
    assert!(
        fs::read_to_string(&path).unwrap_or_default() == page,
        "{file} is out of date; regenerate it with \
         WATTLE_WRITE_PAGES=1 cargo test --workspace --all-features --test node page_is_made_from"
    );
}

#[test]
fn metrics_page_is_made_from_a_scrape() {
    let park = Park::new(1);
    let scrape = metrics(&park.start(1));
    let mut page = METRICS.to_owned();
    for (name, (kind, help)) in figures(&scrape) {
        let help = help.replace('|', "\\|");
        writeln!(page, "| `{name}` | {kind} | {help} |").unwrap();
    }
    assert_current("docs/reference/metrics.md", &page);
}

#[test]
fn rejections_page_is_made_from_the_rules_and_the_catalog() {
    let mut page = REJECTIONS.to_owned();
    for rejection in Rejection::ALL {
        let code = rejection.code();
        let name = rejection.name();
        let english = rejection.sentence();
        let chinese = language::within(language::Language::Chinese, language::catalog).get(english);
        let chinese = chinese.unwrap_or_else(|| panic!("zh-CN.po has no translation for {name}"));
        writeln!(page, "| {code} | `{name}` | {english} | {chinese} |").unwrap();
    }
    assert_current("docs/reference/rejections.md", &page);
}
