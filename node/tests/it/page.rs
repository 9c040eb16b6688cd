//! `docs/reference/http-api.md`, made from the description of the API.

use crate::generated::assert_current;
use serde_json::{Map, Value};
use std::fmt::Write as _;

const HEAD: &str = "# The HTTP API

Use this API to query a park and submit signed events. This page is generated from the OpenAPI 3.1
description that every node serves at `/openapi.json`, which you can also use to generate a client.
";

const PATHS: &str = "
## Paths

Optional parameters are marked `?`. Any request can also return a
[`Problem`](#problem):

| | |
|---|---|
| 400 | the request is malformed |
| 401 | the request signature is missing or invalid |
| 408 | the request timed out after 30 seconds; try again |
| 500 | the node cannot read its data, or a bug stopped the request; see its log |
| 503 | the node is shutting down; try another node |
";

const TYPES: &str = "
## Types

Optional fields are marked `?`.

### Values

| value | JSON | meaning |
|---|---|---|
";

const WIDTH: usize = 100;

/// The page for a description.
fn page(description: &Value) -> String {
    let introduction = description["info"]["description"].as_str().unwrap();
    let mut page = format!("{HEAD}\n{}{PATHS}", linked(introduction));
    for tag in description["tags"].as_array().unwrap() {
        let name = text(&tag["name"]);
        let text = text(&tag["description"]);
        write!(page, "\n### {name}\n\n{}\n", wrapped(text)).unwrap();
        for (path, methods) in object(&description["paths"]) {
            let own = object(methods).iter();
            for (method, operation) in own.filter(|(_, one)| one["tags"][0] == *name) {
                let method = method.to_uppercase();
                write!(page, "\n#### `{method} {path}`\n\n").unwrap();
                page += &operation_of(operation);
            }
        }
    }
    page += TYPES;
    let all = object(&description["components"]["schemas"]);
    page += &types(all);
    for (name, _) in all.iter().filter(|(_, schema)| is_value(schema)) {
        let own = format!("](#{})", name.to_lowercase());
        page = page.replace(&own, "](#values)");
    }
    page
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn object(value: &Value) -> &Map<String, Value> {
    value.as_object().unwrap()
}

/// Names of other pages become links.
fn linked(text: &str) -> String {
    let mut linked = String::new();
    for (place, part) in text.split('`').enumerate() {
        match part.strip_prefix("docs/reference/") {
            Some(page) if place % 2 == 1 => write!(linked, "[{page}]({page})").unwrap(),
            _ if place % 2 == 1 => write!(linked, "`{part}`").unwrap(),
            _ => linked += part,
        }
    }
    linked
}

/// A paragraph in lines of at most [`WIDTH`].
fn wrapped(text: &str) -> String {
    let mut lines = vec![String::new()];
    for word in linked(text).split_whitespace() {
        let line = lines.last_mut().unwrap();
        if line.is_empty() {
            *line = word.to_owned();
        } else if line.chars().count() + 1 + word.chars().count() > WIDTH {
            lines.push(word.to_owned());
        } else {
            *line = format!("{line} {word}");
        }
    }
    lines.join("\n")
}

/// What a path does, and a table of what it takes and answers.
fn operation_of(operation: &Value) -> String {
    let whole = format!(
        "{}. {}",
        text(&operation["summary"]),
        text(&operation["description"])
    );
    let mut page = wrapped(&whole);
    if operation["security"]
        .as_array()
        .is_some_and(|all| !all.is_empty())
    {
        page += "\n\n[Signed](#sign-a-request).";
    }
    page += "\n\n| | type | meaning |\n|---|---|---|\n";
    let mut row = |name: &str, kind: &str, meaning: &Value| {
        writeln!(page, "| {name} | {kind} | {} |", linked(text(meaning))).unwrap();
    };
    for parameter in operation["parameters"].as_array().unwrap() {
        let may = if parameter["required"] == true {
            ""
        } else {
            "?"
        };
        let name = format!("`{}`{may}", text(&parameter["name"]));
        row(
            &name,
            &kind(&parameter["schema"]),
            &parameter["description"],
        );
    }
    if let Some(body) = operation.get("requestBody") {
        row("body", &contents(&body["content"]), &body["description"]);
    }
    for (status, answer) in object(&operation["responses"]) {
        // Responses common to all requests are listed at the top of the page.
        if answer.get("$ref").is_none() && !["400", "401"].contains(&&status[..]) {
            row(
                status,
                &contents(&answer["content"]),
                &answer["description"],
            );
        }
    }
    page
}

/// What a body can be.
fn contents(content: &Value) -> String {
    let Some(all) = content.as_object() else {
        return "nothing".to_owned();
    };
    let one = |(media, content): (&String, &Value)| match &media[..] {
        "application/octet-stream" => "bytes".to_owned(),
        "text/plain" => "text".to_owned(),
        _ => kind(&content["schema"]),
    };
    all.iter().map(one).collect::<Vec<_>>().join(" or ")
}

/// A schema in a few words.
fn kind(schema: &Value) -> String {
    if let Some(name) = schema["$ref"].as_str() {
        let name = name.rsplit('/').next().unwrap();
        let link = format!("[`{name}`](#{})", name.to_lowercase());
        let tag = schema["properties"].as_object().into_iter().flatten();
        let tag = tag.map(|(key, of)| format!(" with `{key}`: {}", kind(of)));
        return link + &tag.collect::<String>();
    }
    if let Some([value]) = schema["enum"].as_array().map(Vec::as_slice) {
        return format!("`{value}`");
    }
    for choice in ["anyOf", "oneOf"] {
        if let Some(all) = schema[choice].as_array() {
            return all.iter().map(kind).collect::<Vec<_>>().join(" or ");
        }
    }
    let word = |name: &Value| match text(name) {
        "integer" => "number".to_owned(),
        "string" => "text".to_owned(),
        "boolean" => "true or false".to_owned(),
        "array" => format!("list of {}", kind(&schema["items"])),
        "object" => match schema["properties"].as_object() {
            Some(keys) => {
                let keys = keys
                    .iter()
                    .map(|(key, of)| format!("`{key}`: {}", kind(of)));
                format!("{{ {} }}", keys.collect::<Vec<_>>().join(", "))
            }
            None => "object".to_owned(),
        },
        "null" => "null".to_owned(),
        _ => "any JSON".to_owned(),
    };
    match &schema["type"] {
        Value::Array(all) => all.iter().map(word).collect::<Vec<_>>().join(" or "),
        one => word(one),
    }
}

/// Whether a type is one number or text, and so needs no table of its own.
fn is_value(schema: &Value) -> bool {
    ["properties", "oneOf", "x-enum-descriptions"]
        .iter()
        .all(|key| schema.get(key).is_none())
}

/// Values in one table, then each other type with its own.
fn types(all: &Map<String, Value>) -> String {
    let mut page = String::new();
    for (name, schema) in all.iter().filter(|(_, schema)| is_value(schema)) {
        let meaning = linked(text(&schema["description"]));
        writeln!(page, "| `{name}` | {} | {meaning} |", kind(schema)).unwrap();
    }
    for (name, schema) in all.iter().filter(|(_, schema)| !is_value(schema)) {
        let meaning = wrapped(text(&schema["description"]));
        write!(page, "\n### `{name}`\n\n{meaning}\n").unwrap();
        let keys = keys(schema);
        if !keys.is_empty() {
            page += "\n| key | type | meaning |\n|---|---|---|\n";
        }
        for (key, is_there, of) in keys {
            let may = if is_there { "" } else { "?" };
            let meaning = linked(text(&of["description"]));
            writeln!(page, "| `{key}`{may} | {} | {meaning} |", kind(of)).unwrap();
        }
        if let Some(meanings) = schema["x-enum-descriptions"].as_array() {
            page += "\n| one of | meaning |\n|---|---|\n";
            for (name, meaning) in schema["enum"].as_array().unwrap().iter().zip(meanings) {
                writeln!(page, "| `{name}` | {} |", linked(text(meaning))).unwrap();
            }
        }
        if let Some(choices) = schema["oneOf"].as_array() {
            page += "\n| one of | meaning |\n|---|---|\n";
            for choice in choices {
                let meaning = linked(text(&choice["description"]));
                writeln!(page, "| {} | {meaning} |", kind(choice)).unwrap();
            }
        }
    }
    page
}

/// The keys of an object in the order of the code, and whether each is always there.
fn keys(schema: &Value) -> Vec<(&str, bool, &Value)> {
    let Some(all) = schema["properties"].as_object() else {
        return Vec::new();
    };
    let required = schema["required"].as_array();
    let required: Vec<&str> = required.into_iter().flatten().map(text).collect();
    let first = required.iter().map(|key| (*key, true, &all[*key]));
    let rest = all.iter().filter(|(key, _)| !required.contains(&&key[..]));
    first
        .chain(rest.map(|(key, of)| (&key[..], false, of)))
        .collect()
}

#[test]
fn http_api_page_is_made_from_the_openapi_description() {
    assert_current(
        "docs/reference/http-api.md",
        &page(&wattle_node::api::description()),
    );
}
