//! Compatibility with the data, programs and clients of other releases. A test's path tells what it needs: `old_data` only
//! files of the repository, `counts`, `old_clients`, `search` and `upgrade` the release's programs, and `python` today's wheel.

/// Declares a module with one test for each named function, which is called with the release.
macro_rules! release_tests {
    ($module:ident, $release:ident: $($test:ident,)+) => {
        mod $module {
            $(
                // Programs and phones block a thread while others chat.
                #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
                async fn $test() {
                    super::$test(tertulia_test_support::Release::$release).await;
                }
            )+
        }
    };
}

pub mod counts;
pub mod later;
pub mod old_clients;
pub mod old_data;
pub mod search;
pub mod upgrade;
