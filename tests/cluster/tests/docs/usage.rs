//! Commands that are not run, in blocks and in running text, use only scripts, subcommands and flags that `--help` knows.

use std::{collections::HashMap, fs, path::PathBuf, process::Command};

use tertulia_test_support::binary;

use crate::{
    page::{Marker, Page, check_all, lines_of, root},
    shell,
    stage::PROGRAMS,
};

/// Programs that pages name besides those of a cluster.
const TOOLS: [&str; 5] =
    ["tertulia-bench", "tertulia-chaos", "tertulia-client-bench", "tertulia-simulation", "tertulia-soak"];

/// Scripts that pass further flags on, and to what.
const PASSED_ON: [(&str, &[&str]); 6] = [
    ("scripts/bench", &["tertulia-bench"]),
    ("scripts/chaos", &["tertulia-chaos"]),
    ("scripts/rebalance", &["tertuliactl", "rebalance"]),
    ("scripts/simulate", &["tertulia-simulation"]),
    ("scripts/soak", &["tertulia-soak"]),
    ("scripts/token", &["tertuliactl", "token"]),
];

/// Pages whose running text also names the commands of older releases.
const HISTORY: [&str; 3] = ["CHANGELOG.md", "docs/operate/upgrading.md", "docs/adr/"];

/// What `--help` has printed, by program and subcommands.
#[derive(Default)]
struct Manuals(HashMap<Vec<String>, String>);

impl Manuals {
    fn help(&mut self, command: &[&str]) -> String {
        let ask = || {
            let output = Command::new(location(command[0])).args(&command[1..]).arg("--help").output().unwrap();
            assert!(output.status.success(), "{command:?} --help: {output:?}");
            String::from_utf8(output.stdout).unwrap()
        };
        self.0.entry(command.iter().map(|word| (*word).to_owned()).collect()).or_insert_with(ask).clone()
    }

    fn check(&mut self, words: &[&str]) -> Result<(), String> {
        let Some((program, arguments)) = words.split_first() else { return Ok(()) };
        let name = program.rsplit('/').next().unwrap();
        match program.trim_start_matches("./") {
            "scripts/chat" => self.check_program("tertulia", arguments),
            "scripts/bench" if arguments.first().is_some_and(|kind| is_literal(kind)) => {
                self.check_script(&format!("scripts/bench {}", arguments[0]), &arguments[1..])
            }
            script if script.starts_with("scripts/") && is_literal(name) => self.check_script(script, arguments),
            _ if PROGRAMS.contains(&name) || TOOLS.contains(&name) => self.check_program(name, arguments),
            _ => Ok(()),
        }
    }

    fn check_script(&mut self, script: &str, arguments: &[&str]) -> Result<(), String> {
        let source = fs::read_to_string(location(script)).map_err(|_| format!("there is no {script}"))?;
        // The test runner has the flags of scripts/test; a script without help would run.
        if arguments.is_empty() || script == "scripts/test" || !source.contains("--help)") {
            return Ok(());
        }
        let mut help = self.help(&[script]);
        // It has subcommands if each line of its usage begins with literal words.
        let usages = help.lines().filter_map(|line| line.strip_prefix("  ")?.strip_prefix(script));
        let firsts: Vec<&str> = usages.flat_map(|rest| rest.trim().split(' ').next().unwrap().split('|')).collect();
        let has_subcommands = !firsts.is_empty() && firsts.iter().all(|first| is_literal(first));
        if has_subcommands && is_literal(arguments[0]) && !firsts.contains(&arguments[0]) {
            return Err(format!("`{script} --help` does not know `{}`", arguments[0]));
        }
        if let Some((_, inner)) = PASSED_ON.iter().find(|(outer, _)| *outer == script) {
            help += &self.help(inner);
        }
        arguments.iter().try_for_each(|word| check_flag(script, &help, word))
    }

    /// Follows subcommands through the help that clap prints.
    fn check_program(&mut self, program: &str, arguments: &[&str]) -> Result<(), String> {
        let (mut command, mut words) = (vec![program], arguments.iter().copied());
        while let Some(word) = words.next() {
            let help = self.help(&command);
            check_flag(&command.join(" "), &help, word)?;
            if word.starts_with('-') && help.contains(&format!("{word} <")) {
                words.next();
            } else if let Some((_, list)) = help.split_once("\nCommands:\n").filter(|_| !word.starts_with('-')) {
                let lines = list.lines().take_while(|line| !line.is_empty());
                let known: Vec<&str> = lines.filter_map(|line| line.split_whitespace().next()).collect();
                if let Some(unknown) = word.split('|').find(|it| is_literal(it) && !known.contains(it)) {
                    return Err(format!("`{} --help` does not know `{unknown}`", command.join(" ")));
                }
                if !is_literal(word) || word == "help" {
                    // A placeholder, or a choice: what follows could belong to any subcommand.
                    break;
                }
                command.push(word);
            }
        }
        Ok(())
    }

    fn faults(&mut self, page: &Page) -> Vec<String> {
        let mut faults = Vec::new();
        let not_run =
            page.blocks.iter().filter(|it| it.language == "sh" && matches!(it.marker, Some(Marker::NotRun(_))));
        for block in not_run {
            for command in shell::commands(&block.text) {
                let words: Vec<&str> = command.words.iter().map(String::as_str).collect();
                faults.extend(self.check(&words).err().map(|what| page.fault(block.line + 1 + command.line, what)));
            }
        }
        if HISTORY.iter().any(|path| page.path.starts_with(path)) {
            return faults;
        }
        for span in &page.spans {
            // A synopsis rather than shell: brackets mean "optional".
            let words = span.text.split_whitespace().map(|word| word.trim_matches(['[', ']']));
            let words: Vec<&str> = words.take_while(|word| !["|", "&&", "--"].contains(word)).collect();
            let command = words.split_inclusive(|word| word.ends_with(';')).next().unwrap_or_default();
            faults.extend(self.check(command).err().map(|what| page.fault(span.line, what)));
        }
        faults
    }
}

fn location(program: &str) -> PathBuf {
    match program.strip_prefix("scripts/bench ") {
        Some(kind) => root().join("scripts/lib/bench").join(kind),
        None if program.starts_with("scripts/") => root().join(program),
        None => binary(program),
    }
}

fn is_name_letter(letter: char) -> bool {
    letter.is_ascii_lowercase() || letter.is_ascii_digit() || letter == '-'
}

/// A name as it is typed: no placeholder, flag or number.
fn is_literal(word: &str) -> bool {
    word.starts_with(|first: char| first.is_ascii_lowercase()) && word.chars().all(is_name_letter)
}

fn check_flag(command: &str, help: &str, word: &str) -> Result<(), String> {
    let flag = word.split(|letter| !is_name_letter(letter)).next().unwrap();
    let is_flag = flag.starts_with('-') && is_literal(flag.trim_start_matches('-'));
    if is_flag && flag != "--help" && !help.split(|letter| !is_name_letter(letter)).any(|known| known == flag) {
        return Err(format!("`{command} --help` does not know `{flag}`"));
    }
    Ok(())
}

#[test]
fn documented_commands_that_no_test_runs_match_the_help_output() {
    let mut manuals = Manuals::default();
    check_all(|page| manuals.faults(page));
}

#[test]
fn unknown_scripts_subcommands_and_flags_are_found() {
    let text = "<!-- not run: a test -->\n```sh\n\
        A=1 scripts/up --release; tertuliactl --config a store drain 1; scripts/bench client open; ls --any\n\
        scripts/upp\n\
        scripts/up --rel\n\
        scripts/bench client close\n\
        target/release/tertuliactl store polish\n\
        echo \"$(tertuliactl status --yaml)\"\n\
        scripts/chat --as ana shout\n\
        ```\n\
        `tertuliactl store add|drain ID` and `scripts/down [--erase]`\n\
        `scripts/down [--forget]`\n";
    assert_eq!(lines_of(&Manuals::default().faults(&Page::parse("a.md", text))), [4, 5, 6, 7, 8, 9, 12]);
}
