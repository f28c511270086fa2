//! A connection to one server or to a cluster. On either, a pipeline may name any keys.

use std::collections::HashMap;

use futures_util::{FutureExt, future::try_join_all};
use redis::{
    Arg, Cmd, Pipeline, RedisFuture, RedisResult, Value,
    aio::{ConnectionLike, MultiplexedConnection},
    cluster_async::ClusterConnection,
};

#[derive(Clone)]
pub(super) enum Connection {
    Single(MultiplexedConnection),
    Cluster(ClusterConnection),
}

impl ConnectionLike for Connection {
    fn req_packed_command<'a>(&'a mut self, command: &'a Cmd) -> RedisFuture<'a, Value> {
        match self {
            Self::Single(server) => server.req_packed_command(command),
            Self::Cluster(cluster) => cluster.req_packed_command(command),
        }
    }

    fn req_packed_commands<'a>(
        &'a mut self,
        pipeline: &'a Pipeline,
        offset: usize,
        count: usize,
    ) -> RedisFuture<'a, Vec<Value>> {
        match self {
            Self::Single(server) => server.req_packed_commands(pipeline, offset, count),
            Self::Cluster(cluster) => match pipeline.is_transaction() {
                true => cluster.req_packed_commands(pipeline, offset, count),
                false => by_key(cluster, pipeline).boxed(),
            },
        }
    }

    fn get_db(&self) -> i64 {
        match self {
            Self::Single(server) => server.get_db(),
            Self::Cluster(cluster) => cluster.get_db(),
        }
    }
}

/// Splits a pipeline by key (each command's first argument), and sends the parts concurrently. Commands on one key keep
/// their order.
async fn by_key(cluster: &ClusterConnection, pipeline: &Pipeline) -> RedisResult<Vec<Value>> {
    let mut parts: HashMap<&[u8], (Pipeline, Vec<usize>)> = HashMap::new();
    for (location, command) in pipeline.cmd_iter().enumerate() {
        let key = if let Some(Arg::Simple(key)) = command.args_iter().nth(1) { key } else { &[] };
        let (part, places) = parts.entry(key).or_default();
        part.add_command(command.clone());
        places.push(location);
    }
    let mut sent = Vec::new();
    for (part, places) in parts.into_values() {
        let mut cluster = cluster.clone();
        sent.push(async move { RedisResult::Ok((cluster.req_packed_commands(&part, 0, part.len()).await?, places)) });
    }
    let mut answers = vec![Value::Nil; pipeline.len()];
    for (values, places) in try_join_all(sent).await? {
        places.into_iter().zip(values).for_each(|(location, value)| answers[location] = value);
    }
    Ok(answers)
}
