//! `tertulia-server dev`, on a throw-away copy of the machine. The steps are in tests/packages.

use super::packages::run_in_sandbox;

#[test]
fn it_chats_survives_a_kill_and_stops_everything() {
    run_in_sandbox(&[], "dev.sh");
}

#[test]
fn it_never_takes_data_or_addresses_that_it_was_not_given() {
    run_in_sandbox(&[], "dev-guards.sh");
}
