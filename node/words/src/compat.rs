//! Released names of items that have been renamed.

pub(crate) mod language {
    pub use crate::language::{
        CatalogTranslator as Spoken, current_language as spoken, set_language as speak,
    };
}

pub(crate) mod language_pattern {
    pub use crate::language::pattern::split_template as taken_apart;
}

pub(crate) mod root {
    pub use crate::enable_translation as speaks_here;
}

pub(crate) mod text {
    pub use crate::text::is_invisible as is_unseen;
}
