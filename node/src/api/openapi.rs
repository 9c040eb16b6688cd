//! The description of the API (OpenAPI 3.1), made from [`paths`](super::paths) and from the types
//! of requests and answers with their documentation.

use super::{operation, paths};
use axum::http::header;
use axum::response::{IntoResponse, Response};
use schemars::SchemaGenerator;
use schemars::generate::SchemaSettings;
use serde_json::{Map, Value, json};
use std::sync::LazyLock;
use wattle_client::request::{KEY_HEADER, SIGNATURE_HEADER, TIME_HEADER};

/// The introduction to the API description.
const INTRODUCTION: &str = include_str!("openapi.md");

/// `GET /openapi.json`.
pub(super) async fn openapi() -> Response {
    static TEXT: LazyLock<String> = LazyLock::new(|| description().to_string());
    let kind = [(header::CONTENT_TYPE, "application/json")];
    (kind, TEXT.as_str()).into_response()
}

/// The whole description.
pub fn description() -> Value {
    let settings = SchemaSettings::draft2020_12().for_serialize();
    let settings = settings.with(|settings| {
        settings.definitions_path = "/components/schemas".into();
        settings.meta_schema = None;
    });
    let mut types = settings.into_generator();
    let mut all = Map::new();
    let mut tags = Vec::new();
    for group in paths::groups() {
        tags.push(json!({ "name": group.name, "description": group.text }));
        let operations = group.routes.iter().flat_map(|route| &route.operations);
        for (path, operation) in operations {
            let mut described = operation.described(path, group.name, &mut types);
            for parameter in described
                .get_mut("parameters")
                .and_then(Value::as_array_mut)
                .into_iter()
                .flatten()
            {
                finish(&mut parameter["schema"]);
            }
            let methods = all.entry(*path).or_insert_with(|| json!({}));
            methods[operation.method] = described;
        }
    }
    let answers = operation::shared(&mut types);
    json!({
        "openapi": "3.1.0",
        "info": {
            "title": "Wattle HTTP API",
            "description": INTRODUCTION,
            "version": env!("CARGO_PKG_VERSION"),
            "license": { "name": "Apache-2.0", "identifier": "Apache-2.0" },
        },
        "servers": [{ "url": "/", "description": "This node. All nodes in the park serve the same API." }],
        "tags": tags,
        "paths": all,
        "components": {
            "schemas": schemas(&mut types),
            "responses": answers,
            "securitySchemes": signature(),
        },
    })
}

/// The schemas of all referenced named types.
fn schemas(types: &mut SchemaGenerator) -> Value {
    let mut schemas = Value::Object(types.take_definitions(true));
    finish(&mut schemas);
    schemas
}

/// Converts doc comments to plain descriptions, and adds the maximums that JSON Schema leaves
/// implicit in integer format names.
fn finish(value: &mut Value) {
    match value {
        Value::Object(map) => {
            if let Some(Value::String(text)) = map.get_mut("description") {
                *text = plain(text);
            }
            let most = match map.get("format").and_then(Value::as_str) {
                Some("uint32" | "uint") => Some(u64::from(u32::MAX)),
                Some("uint64") => Some(u64::MAX),
                _ => None,
            };
            if let Some(most) = most {
                map.entry("maximum").or_insert(most.into());
            }
            map.values_mut().for_each(finish);
            use_enum(map);
        }
        Value::Array(all) => all.iter_mut().for_each(finish),
        _ => {}
    }
}

/// Writes constants as `enum`, because client generators mishandle `const` within `oneOf`. A choice
/// between names becomes one `enum`, with their meanings in `x-enum-descriptions`.
fn use_enum(schema: &mut Map<String, Value>) {
    if let Some(value) = schema.remove("const") {
        schema.insert("enum".to_owned(), json!([value]));
    }
    let Some(Value::Array(choices)) = schema.get("oneOf") else {
        return;
    };
    let mut names = Vec::new();
    let mut meanings = Vec::new();
    for choice in choices {
        let Some(own) = choice["enum"]
            .as_array()
            .filter(|_| choice["type"] == "string")
        else {
            return;
        };
        names.extend(own.iter().cloned());
        meanings.resize(
            names.len(),
            json!(choice["description"].as_str().unwrap_or_default()),
        );
    }
    schema.remove("oneOf");
    schema.insert("type".to_owned(), json!("string"));
    schema.insert("enum".to_owned(), names.into());
    schema.insert("x-enum-descriptions".to_owned(), meanings.into());
}

/// The first paragraph of a doc comment, without rustdoc links. The rest is for readers of the
/// code.
fn plain(text: &str) -> String {
    let first = text.split("\n\n").next().unwrap_or_default();
    // A link's target stands in brackets behind its text.
    let mut parts = first.split("`](");
    let mut plain = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        plain.push('`');
        plain += part.split_once(')').map_or(part, |(_, rest)| rest);
    }
    plain
        .replace('\n', " ")
        .replace("[`", "`")
        .replace("`]", "`")
}

/// The security schemes for the three headers of a signed request.
fn signature() -> Value {
    let header =
        |name, text| json!({ "type": "apiKey", "in": "header", "name": name, "description": text });
    json!({
        "key": header(KEY_HEADER, "The public key: 64 hexadecimal digits."),
        "time": header(TIME_HEADER, "The request timestamp, in milliseconds of park time."),
        "signature": header(
            SIGNATURE_HEADER,
            "The Ed25519 signature: 128 hexadecimal digits. See the introduction for the signed \
             message.",
        ),
    })
}
