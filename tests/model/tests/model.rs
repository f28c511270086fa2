//! Random steps on a real cluster, compared with the model. `tests/model/README.md` lists the variables that steer a run.

use tertulia_test_model::run;

#[tokio::test]
async fn a_few_seeds_agree_with_the_model() {
    run(0..2).await;
}

#[tokio::test]
async fn two_hundred_seeds_agree_with_the_model_and_use_every_operation() {
    let unused = run(0..200).await;
    assert!(unused.is_empty(), "these never succeeded: {unused:#?}");
}
