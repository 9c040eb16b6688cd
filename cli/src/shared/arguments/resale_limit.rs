//! The options with which a regulator sets the limit on resale prices.

use clap::Args as ClapArgs;
use wattle_formats::books::ResaleLimit;

#[derive(Debug, Clone, Copy, Default, ClapArgs)]
pub(crate) struct LimitArgs {
    /// Markup on the utility's average price above which a tenant is overcharged [default: 10%]
    #[arg(long, value_name = "PERCENT", value_parser = wattle_words::amount::percent)]
    markup_limit: Option<u32>,
    /// Allow nothing extra for a tenant's time of use or demand
    #[arg(long)]
    unweighted: bool,
}

impl LimitArgs {
    /// A limit with the values that were given.
    pub(crate) fn apply_to(self, usual: ResaleLimit) -> ResaleLimit {
        ResaleLimit::new(
            self.markup_limit.unwrap_or(usual.markup_bp),
            usual.is_weighted && !self.unweighted,
        )
    }

    /// The options as they were typed, each after a space.
    pub(crate) fn typed_options(self) -> String {
        let markup = self
            .markup_limit
            .map(|it| format!(" --markup-limit {}%", wattle_words::shown::fixed(it, 2)));
        markup.unwrap_or_default() + if self.unweighted { " --unweighted" } else { "" }
    }
}
