//! The tests of the JavaScript and Python packages and of the scripts that need no cluster. They run from here so that one runner
//! selects, installs for and counts all tests.

use std::{path::Path, process::Command};

use tertulia_test_support::bindings::run;

fn run_in(folder: &str, command: &str) {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(folder);
    run(Command::new("sh").args(["-c", command]).current_dir(folder));
}

#[test]
fn the_typescript_client_syncs_stores_and_sends_messages_against_a_mock_server() {
    run_in("client/typescript", "ls tests/*.test.mjs | grep -v -e package -e random | xargs node --test");
}

#[test]
fn the_web_pages_derive_their_state_and_texts_from_server_data() {
    run_in("web", "npm test");
}

#[test]
fn the_node_back_end_package_signs_tokens_verifies_webhooks_and_retries_requests() {
    run_in("backend/node", "npm test");
}

#[test]
fn the_python_back_end_package_signs_tokens_verifies_webhooks_and_retries_requests() {
    run_in("backend/python", "../../target/backend-tools/venv/bin/pytest --quiet --ignore tests/test_cluster.py");
}

/// A short case of the kit, for the everyday suite.
#[test]
fn the_react_native_provider_keeps_its_outbox_and_handles_notifications_offline() {
    run_in("client/react/native", "npm test -- tests/provider/offline.test");
}

#[test]
fn the_headline_figures_in_the_docs_match_the_recorded_ones() {
    run_in("tests/scripts", "python3 -B -m unittest test_figures");
}

#[test]
fn the_rest_api_is_compatible_with_the_last_release() {
    run_in(".", "scripts/check-compatibility --openapi");
}

mod long {
    use super::run_in;

    #[test]
    fn the_full_suites_record_resumes_interrupted_runs_and_reports_flaky_tests() {
        run_in("tests/scripts", "python3 -B -m unittest test_all");
    }

    #[test]
    fn the_typescript_client_is_packaged_correctly_and_stays_consistent_under_random_input() {
        run_in("client/typescript", "node --test tests/package.test.mjs tests/*random*.test.mjs");
    }

    #[test]
    fn the_react_hooks_provider_and_screens_show_and_send_messages() {
        run_in("client/react", "npm test");
    }

    #[test]
    fn the_react_packages_work_on_the_oldest_expo() {
        run_in(".", "scripts/check-expo");
    }

    #[test]
    fn encryption_for_the_web_exchanges_backs_up_and_restores_keys() {
        run_in("client/web-encryption", "npm test");
    }
}
