//! A builder for one OpenAPI operation: its parameters, authorization and responses.

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use wattle_client::api::Problem;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::DeliveryInterval;

/// The schema of a type. Named types go into the generator and are referred to.
type Shape = fn(&mut SchemaGenerator) -> Schema;

/// An operation without its path.
pub(super) struct Operation {
    /// `get` or `post`.
    pub(super) method: &'static str,
    summary: &'static str,
    text: &'static str,
    is_signed: bool,
    parameters: Vec<Parameter>,
    body: Option<(&'static str, Content)>,
    answers: BTreeMap<u16, Answer>,
}

struct Parameter {
    name: &'static str,
    /// `query` or `path`.
    place: &'static str,
    is_required: bool,
    text: &'static str,
    shape: Shape,
}

struct Answer {
    text: &'static str,
    content: Vec<Content>,
}

/// The content type of a body.
#[derive(Clone, Copy)]
pub(super) enum Content {
    /// One of the types of `wattle_client::api`.
    Json(Shape),
    /// Text.
    Text,
    /// Bytes, whose form is in `docs/reference/formats.md`.
    Bytes,
    /// A problem document.
    Problem,
}

impl Operation {
    fn new(method: &'static str, summary: &'static str, text: &'static str) -> Operation {
        Operation {
            method,
            summary,
            text,
            is_signed: false,
            parameters: Vec::new(),
            body: None,
            answers: BTreeMap::new(),
        }
    }

    /// A `GET` operation.
    pub(super) fn get(summary: &'static str, text: &'static str) -> Operation {
        Operation::new("get", summary, text)
    }

    /// A `POST` operation.
    pub(super) fn post(summary: &'static str, text: &'static str) -> Operation {
        Operation::new("post", summary, text)
    }

    /// Requires a signed request. `whom` describes the 403 response.
    pub(super) fn signed(mut self, whom: &'static str) -> Operation {
        self.is_signed = true;
        self.refuses(401, "The request signature is missing or invalid.")
            .refuses(403, whom)
            .refuses(
                423,
                "The park was restored, and its recovery is not finished.",
            )
    }

    fn parameter(
        mut self,
        name: &'static str,
        place: &'static str,
        is_required: bool,
        text: &'static str,
        shape: Shape,
    ) -> Operation {
        self.parameters.push(Parameter {
            name,
            place,
            is_required,
            text,
            shape,
        });
        self
    }

    fn malformed(self) -> Operation {
        if self.answers.contains_key(&400) {
            return self;
        }
        self.refuses(400, "The request is malformed; see `detail`.")
    }

    /// A path parameter whose invalid values yield 404.
    pub(super) fn part(self, name: &'static str, text: &'static str, shape: Shape) -> Operation {
        self.parameter(name, "path", true, text, shape)
    }

    /// A path parameter whose invalid values yield 400.
    pub(super) fn path<T: JsonSchema>(self, name: &'static str, text: &'static str) -> Operation {
        let shape = SchemaGenerator::subschema_for::<T>;
        self.parameter(name, "path", true, text, shape).malformed()
    }

    /// A required query parameter.
    pub(super) fn query<T: JsonSchema>(self, name: &'static str, text: &'static str) -> Operation {
        let shape = SchemaGenerator::subschema_for::<T>;
        self.parameter(name, "query", true, text, shape).malformed()
    }

    /// An optional query parameter.
    pub(super) fn optional_query<T: JsonSchema>(
        self,
        name: &'static str,
        text: &'static str,
    ) -> Operation {
        let shape = SchemaGenerator::subschema_for::<T>;
        self.parameter(name, "query", false, text, shape)
            .malformed()
    }

    /// Restricts the operation to one participant's keys and administrative roles.
    pub(super) fn private(self) -> Operation {
        let whom = "The key does not belong to the participant or an administrative role.";
        self.signed(whom)
            .query::<ParticipantId>("participant", "Whose.")
    }

    /// Restricts the operation to administrative roles.
    pub(super) fn admin_only(self) -> Operation {
        self.signed("The key does not have an administrative role.")
    }

    /// A period of at most 32 days.
    pub(super) fn period(self) -> Operation {
        self.query::<DeliveryInterval>("from", "The first interval.")
            .query::<DeliveryInterval>("to", "The last interval, at most 3,071 after the first.")
    }

    /// The request body.
    pub(super) fn body(mut self, content: Content, text: &'static str) -> Operation {
        self.body = Some((text, content));
        self.malformed()
    }

    /// Adds a response.
    pub(super) fn answers(mut self, status: u16, content: Content, text: &'static str) -> Self {
        let empty = || Answer {
            text,
            content: Vec::new(),
        };
        let answer = self.answers.entry(status).or_insert_with(empty);
        answer.content.push(content);
        self
    }

    /// Adds a 204 response.
    pub(super) fn done(mut self, text: &'static str) -> Operation {
        let content = Vec::new();
        self.answers.insert(204, Answer { text, content });
        self
    }

    /// Adds a 200 response with a JSON body.
    pub(super) fn json<T: JsonSchema>(self) -> Operation {
        self.answers(200, Content::of::<T>(), "Success.")
    }

    /// Adds an error response with a problem document.
    pub(super) fn refuses(mut self, status: u16, text: &'static str) -> Operation {
        let content = vec![Content::Problem];
        self.answers.insert(status, Answer { text, content });
        self
    }

    /// The OpenAPI operation object.
    pub(super) fn described(&self, path: &str, group: &str, types: &mut SchemaGenerator) -> Value {
        let parameters = self.parameters.iter().map(|parameter| {
            json!({
                "name": parameter.name,
                "in": parameter.place,
                "required": parameter.is_required,
                "description": parameter.text,
                "schema": (parameter.shape)(types),
            })
        });
        let parameters: Vec<Value> = parameters.collect();
        let mut answers = Map::new();
        for (status, answer) in &self.answers {
            let mut described = json!({ "description": answer.text });
            if !answer.content.is_empty() {
                described["content"] = contents(&answer.content, types);
            }
            answers.insert(status.to_string(), described);
        }
        for (status, name, _) in ALWAYS {
            let shared = json!({ "$ref": format!("#/components/responses/{name}") });
            answers.entry(status.to_string()).or_insert(shared);
        }
        let mut operation = json!({
            "operationId": self.id(path),
            "tags": [group],
            "summary": self.summary,
            "description": self.text,
            "parameters": parameters,
            "responses": answers,
            "security": [],
        });
        if self.is_signed {
            operation["security"] = json!([{ "key": [], "time": [], "signature": [] }]);
        }
        if let Some((text, content)) = self.body {
            operation["requestBody"] = json!({
                "description": text,
                "required": true,
                "content": contents(&[content], types),
            });
        }
        operation
    }

    /// `get_events_hash_receipts` for `/v1/events/{hash}/receipts`.
    fn id(&self, path: &str) -> String {
        let words = path.split(|sign: char| !sign.is_ascii_alphanumeric());
        let words = words.filter(|word| !word.is_empty() && *word != "v1");
        let words: Vec<&str> = [self.method].into_iter().chain(words).collect();
        words.join("_")
    }
}

/// The error responses that any operation may return.
const ALWAYS: [(u16, &str, &str); 4] = [
    (408, "TooSlow", "The request timed out after 30 seconds."),
    (
        429,
        "TooManyRequests",
        "The key has too many requests in progress. Wait as long as `Retry-After` says.",
    ),
    (500, "Broken", "The node cannot read its data; see its log."),
    (
        503,
        "Stopping",
        "The node is shutting down or overloaded. Try another node, or wait as long as \
         `Retry-After` says.",
    ),
];

/// The answers that all operations share.
pub(super) fn shared(types: &mut SchemaGenerator) -> Value {
    let answers = ALWAYS.iter().map(|(_, name, text)| {
        let content = contents(&[Content::Problem], types);
        let answer = json!({ "description": text, "content": content });
        ((*name).to_owned(), answer)
    });
    Value::Object(answers.collect())
}

impl Content {
    /// A type as JSON.
    pub(super) fn of<T: JsonSchema>() -> Content {
        Content::Json(SchemaGenerator::subschema_for::<T>)
    }

    fn described(self, types: &mut SchemaGenerator) -> (&'static str, Value) {
        match self {
            Content::Json(shape) => ("application/json", shape(types).to_value()),
            Content::Text => ("text/plain", json!({ "type": "string" })),
            Content::Bytes => (
                "application/octet-stream",
                json!({ "type": "string", "format": "binary" }),
            ),
            Content::Problem => (
                "application/problem+json",
                types.subschema_for::<Problem>().to_value(),
            ),
        }
    }
}

fn contents(all: &[Content], types: &mut SchemaGenerator) -> Value {
    let all = all.iter().map(|content| {
        let (kind, schema) = content.described(types);
        (kind.to_owned(), json!({ "schema": schema }))
    });
    Value::Object(all.collect())
}
