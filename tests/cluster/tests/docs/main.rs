//! The Markdown pages: their commands and programs run, their data parses, and their links resolve.
//!
//! Each `sh` block of a page runs, in order, in one bash, in a copy of the checkout with a small cluster from `scripts/up`. A
//! comment on the line before a block changes that:
//!
//! | comment | meaning |
//! |---|---|
//! | `<!-- file: hello.py -->` | the block is saved under this name, for a later `sh` block to run |
//! | `<!-- tested: PATH -->` | the test in the file PATH runs this block |
//! | `<!-- not run: REASON -->` | only its scripts, subcommands and flags are checked, against `--help` |
//!
//! Pages are read at run time, so this is a program of its own: after an edit it runs again without a build.
//! `TERTULIA_DOCS_PAGE=docs/reference/rest.md` limits the checks that need no cluster to one page.

#![allow(clippy::unwrap_used, reason = "a test may panic")]

mod bucket;
mod data;
mod lan;
mod links;
mod markers;
mod named_tests;
mod page;
mod ports;
mod progress;
mod readme;
mod run;
mod shell;
mod stage;
mod summary;
mod usage;
