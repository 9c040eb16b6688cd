//! The first command and the usual commands of each kind of user.

use tr::tr;
use wattle_words::terminal::width;

/// What one kind of user types first, and the commands that `wattle --help` lists for them.
pub(crate) struct Role {
    pub(crate) title: fn() -> String,
    first_step: fn() -> String,
    pub(crate) commands: &'static str,
    /// Those that it only names.
    pub(crate) others: Option<&'static str>,
}

pub(crate) const ROLES: [Role; 3] = [
    Role {
        title: || tr!("Tenant:"),
        first_step: || tr!("wattle login LINK (ask the park office for an invitation)"),
        commands: "login status usage bill pool contract buy sell trades",
        others: Some("orders, cancel, book"),
    },
    Role {
        title: || tr!("Regulator:"),
        first_step: || "wattle verify DIR --policy FILE".to_owned(),
        commands: "export verify",
        others: None,
    },
    Role {
        title: || tr!("Operator:"),
        first_step: || "wattle setup".to_owned(),
        commands: "study setup node reading billing correct doctor",
        others: None,
    },
];

/// What a bare `wattle` prints on a computer that knows no park.
pub(crate) fn first_steps() -> String {
    let roles = ROLES
        .iter()
        .map(|role| ((role.title)(), (role.first_step)()));
    let others = [
        (tr!("Local demo:"), "wattle-testnet demo".to_owned()),
        (tr!("Help:"), "wattle --help".to_owned()),
    ];

    let mut text = tr!("Energy trading and billing for zero-carbon industrial parks") + "\n\n";
    for (title, step) in roles.chain(others) {
        let gap = " ".repeat(13_usize.saturating_sub(width(&title)));
        text.extend([&title, &gap, &step, "\n"]);
    }
    text
}
