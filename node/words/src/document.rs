//! The layout of a report, rendered as terminal text or HTML from the same content.

use std::io::{self, Write};

use crate::message;
use maud::{Html, html};

use crate::table::Table;
use crate::terminal::{line, paragraph};
use crate::text::one_line;

/// A report model. Its JSON form comes from `Serialize`.
pub trait Report {
    /// Lays out the report in the current language.
    fn document(&self) -> Document;

    /// Writes its exact values.
    fn write_csv(&self, writer: &mut dyn Write) -> io::Result<()>;
}

/// One part of a document. All strings are plain text.
#[derive(Debug, Clone)]
pub enum Block {
    /// A section heading.
    Heading(String),
    /// A paragraph.
    Text(String),
    /// A paragraph of secondary importance.
    Note(String),
    /// A prominent result, and whether it is favorable.
    Banner(String, bool),
    /// A command, which is never wrapped.
    Command(String),
    /// Labeled values.
    Fields(Vec<(String, String)>),
    /// Labeled key figures.
    Figures(Vec<(String, String)>),
    /// A table.
    Table(Table),
    /// Content that only the terminal shows.
    Terminal(Box<Block>),
    /// Content that only HTML shows, such as a chart.
    Html(Html),
}

/// A title and a sequence of blocks.
#[derive(Debug, Clone)]
pub struct Document {
    /// The title.
    pub title: String,
    /// Whether to print in landscape orientation.
    pub is_wide: bool,
    blocks: Vec<Block>,
}

impl Document {
    /// Creates an empty document.
    pub fn new(title: String) -> Document {
        Document {
            title: one_line(&title),
            is_wide: false,
            blocks: Vec::new(),
        }
    }

    /// Appends a block.
    pub fn push(&mut self, block: Block) {
        self.blocks.push(block);
    }

    /// Appends another document, which is printed on a new sheet.
    pub fn sheet(&mut self, next: Document) {
        let page = html! { section.sheet { h1 { bdi { (next.title) } } (next.body()) } };
        self.push(Block::Html(page));
        let blocks = [Block::Heading(next.title)].into_iter().chain(next.blocks);
        let text = blocks.filter(|block| !matches!(block, Block::Html(_)));
        self.blocks
            .extend(text.map(|block| Block::Terminal(Box::new(block))));
    }

    /// Appends a heading.
    pub fn heading(&mut self, text: String) {
        self.push(Block::Heading(text));
    }

    /// Appends a paragraph.
    pub fn text(&mut self, text: String) {
        self.push(Block::Text(text));
    }

    /// Appends notes.
    pub fn notes(&mut self, notes: impl IntoIterator<Item = String>) {
        self.blocks.extend(notes.into_iter().map(Block::Note));
    }

    /// Appends a table, or a remark that it has no rows.
    pub fn table(&mut self, table: Table) {
        self.push(if table.is_empty() {
            Block::Text(message!("document.none"))
        } else {
            Block::Table(table)
        });
    }

    /// Appends signature lines. `subject` identifies the document if they land on a separate sheet.
    pub fn signature(&mut self, subject: &str) {
        let labels = [
            message!("document.signer"),
            message!("document.date"),
            message!("document.signature"),
        ];
        self.push(Block::Html(html! { div.end {
            p.soft { (one_line(subject)) }
            div.sign { @for label in labels { span { (label) } } }
        } }));
    }

    /// Writes the document for a terminal.
    pub fn write_text(&self, writer: &mut dyn Write) -> io::Result<()> {
        if !self.title.is_empty() {
            paragraph(writer, &self.title)?;
        }
        let mut follows_heading = false;
        for block in self
            .blocks
            .iter()
            .filter(|block| !matches!(block, Block::Html(_)))
        {
            if !follows_heading {
                writeln!(writer)?;
            }
            follows_heading = matches!(block, Block::Heading(_));
            block.write_text(writer)?;
        }
        Ok(())
    }

    /// Writes a self-contained, printable page.
    pub fn write_html(&self, writer: &mut dyn Write) -> io::Result<()> {
        writeln!(
            writer,
            "{}",
            crate::html::page(&self.title, self.is_wide, &self.body()).into_string()
        )
    }

    /// The blocks as HTML, for use within another page.
    pub fn body(&self) -> Html {
        html! { @for block in &self.blocks { (block.html()) "\n" } }
    }
}

impl Block {
    /// Writes the block for a terminal.
    pub fn write_text(&self, writer: &mut dyn Write) -> io::Result<()> {
        match self {
            Block::Heading(text)
            | Block::Text(text)
            | Block::Note(text)
            | Block::Banner(text, _) => paragraph(writer, &one_line(text)),
            Block::Command(command) => line(writer, command),
            Block::Fields(rows) | Block::Figures(rows) => {
                rows.iter().try_for_each(|(name, value)| {
                    paragraph(writer, &one_line(&message!("document.field", name, value)))
                })
            }
            Block::Table(table) => table.write(writer, ""),
            Block::Terminal(block) => block.write_text(writer),
            Block::Html(_) => Ok(()),
        }
    }

    /// Renders the block as HTML.
    pub fn html(&self) -> Html {
        html! { @match self {
            Block::Heading(text) => { h2 { (one_line(text)) } }
            Block::Text(text) => { p { (one_line(text)) } }
            Block::Note(text) => { p.soft { (one_line(text)) } }
            Block::Banner(text, good) => { p.verdict.good[*good] { (one_line(text)) } }
            Block::Command(command) => { p { code { (one_line(command)) } } }
            Block::Fields(rows) => { table.fields { tbody { @for (name, value) in rows {
                tr { th scope="row" { (name) } td { (one_line(value)) } }
            } } } }
            Block::Figures(rows) => { div.figures { @for (name, value) in rows {
                div { b { (value) } span { (name) } }
            } } }
            Block::Table(table) => { (table.html()) }
            Block::Terminal(_) => {}
            Block::Html(markup) => { (markup) }
        } }
    }
}
