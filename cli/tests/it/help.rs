//! The help overview and the command list.

use wattle_words::terminal::width;

use super::program::wattle;

#[test]
fn help_fits_one_screen_in_both_languages() {
    let home = tempfile::tempdir().unwrap();
    for language in ["en", "zh"] {
        for flag in ["--help", "-h", "help"] {
            let help = wattle(home.path(), &["--lang", language, flag])
                .succeeded()
                .stdout;
            assert!(help.lines().count() <= 24, "{help}");
            for line in help.lines().filter(|line| !line.is_empty()) {
                assert!(width(line) <= 80, "{line}");
                assert_eq!(line.is_ascii(), language == "en", "{line}");
            }
            for name in
                "login status buy sell contract usage bill export verify study reading correct"
                    .split(' ')
            {
                assert!(help.contains(&format!("\n  {name} ")), "{name}: {help}");
            }
        }
    }
}

#[test]
fn command_list_includes_what_the_overview_omits() {
    let home = tempfile::tempdir().unwrap();
    let topic = |name| wattle(home.path(), &["commands", name]).succeeded().stdout;
    let topics = wattle(home.path(), &["commands"]).succeeded().stdout;
    let names = topics.lines().filter_map(|line| line.strip_prefix("  "));
    let listed: String = names
        .map(|line| topic(line.split(' ').next().unwrap()))
        .collect();
    assert!(topic("meters").contains("reading import "), "{listed}");
    assert!(topic("trading").contains("orders "), "{listed}");
    let text = wattle(home.path(), &["commands", "--all"])
        .succeeded()
        .stdout;
    let json = wattle(home.path(), &["commands", "--json"]).json();
    for path in ["price-index", "manual", "registrar key lift-freeze"] {
        assert!(text.contains(&format!("\n{path} ")), "{path}");
        assert!(json.as_array().unwrap().contains(&path.into()), "{path}");
    }
    assert!(text.contains("--timeout") && text.contains("WATTLE_DATA_DIR"));
}
