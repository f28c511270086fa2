//! Generates `docs/reference/tertuliactl.md` from the help texts.
//!
//! The crate `clap-markdown` would turn on clap's default features in test builds, so the tested programs would differ
//! from the shipped ones.

use std::{env, fs};

use clap::{Arg, Command, CommandFactory};

use crate::{Arguments, BINARY};

const INTRODUCTION: &str = "# tertuliactl

<!-- Written by a test from the help texts in ctl/src: UPDATE_DOCS=1 scripts/test reference_is_current -->

`tertuliactl` operates a cluster. It reads the cluster's [configuration](configuration.md), and connects to the nodes with the
certificate `operator.pem` in `tls.dir`. Results go to standard output, and errors to standard error. Commands are recorded in the
[audit log](../moderate/audit.md), except those that only show the cluster's state or work locally.

| exit code | meaning |
|---|---|
| 0 | success |
| 1 | the command failed, or the cluster is unhealthy |
| 2 | bad arguments or configuration |
| 3 | `verify` found no violation but could not read everything, or `import` refused lines |

Every command takes `--help` and these options:
";

fn page() -> String {
    let mut root = Arguments::command().name(BINARY).bin_name(BINARY).disable_help_subcommand(true);
    root.build();
    let options = argument_table(&root, Arg::is_global_set);
    format!("{INTRODUCTION}{options}\n## Commands\n{}", subcommands(&root, "", "##"))
}

/// A table of the subcommands, then a section for each. `prefix` is the parent's name and a space, or empty.
fn subcommands(parent: &Command, prefix: &str, heading: &str) -> String {
    let (mut table, mut sections) = ("\n| command | purpose |\n|---|---|\n".to_owned(), String::new());
    for command in parent.get_subcommands() {
        let name = format!("{prefix}{}", command.get_name());
        let about = command.get_about().unwrap_or_else(|| panic!("{name} has no help"));
        table += &format!("| [`{name}`](#{}) | {} |\n", name.replace(' ', "-"), markdown(&about.to_string()));
        let description = markdown(&command.get_long_about().unwrap_or(about).to_string());
        sections += &format!("\n{heading} {name}\n\n{}.\n", description.trim_end_matches('.'));
        if command.has_subcommands() {
            sections += &subcommands(command, &format!("{name} "), &format!("{heading}#"));
        } else {
            sections += &format!("\n```text\n{}\n```\n", command.clone().render_usage());
            sections += &argument_table(command, |it| !it.is_global_set() && it.get_id() != "help");
        }
    }
    table + &sections
}

fn argument_table(command: &Command, is_listed: fn(&Arg) -> bool) -> String {
    let rows: String = command.get_arguments().filter(|it| is_listed(it)).map(argument_row).collect();
    if rows.is_empty() { rows } else { format!("\n| argument | meaning |\n|---|---|\n{rows}") }
}

fn argument_row(argument: &Arg) -> String {
    let mut meaning = markdown(&argument.get_help().unwrap_or_else(|| panic!("{argument} has no help")).to_string());
    if argument.get_action().takes_values() {
        let values: Vec<_> = argument.get_possible_values().iter().map(|it| format!("`{}`", it.get_name())).collect();
        if !values.is_empty() {
            meaning += &format!(". Values: {}", values.join(", "));
        }
        if let [default] = argument.get_default_values() {
            meaning += &format!(". Default: {}", default.to_string_lossy());
        }
    }
    format!("| `{}` | {meaning} |\n", argument.to_string().replace('|', "\\|"))
}

/// Joins a help text's paragraphs, and marks its flags as code so that `--` is not typeset as a dash.
fn markdown(help: &str) -> String {
    let marked = |word: &str| {
        let (name, punctuation) = word.split_at(word.trim_end_matches([',', ';', ':', '.', ')']).len());
        if name.starts_with("--") { format!("`{name}`{punctuation}") } else { word.replace('|', "\\|") }
    };
    help.split_whitespace().map(marked).collect::<Vec<_>>().join(" ")
}

#[test]
fn the_tertuliactl_reference_is_current() {
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/tertuliactl.md");
    if env::var_os("UPDATE_DOCS").is_some() {
        fs::write(file, page()).unwrap();
    }
    assert!(
        fs::read_to_string(file).is_ok_and(|text| text == page()),
        "docs/reference/tertuliactl.md is out of date: run UPDATE_DOCS=1 scripts/test reference_is_current"
    );
}
