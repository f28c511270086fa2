//! JSON responses, with user ids as the app wrote them.

use std::{future::poll_fn, pin::pin, sync::Arc};

use axum::{
    body::Body,
    extract::{Request, State},
    http::header,
    middleware::Next,
    response::{IntoResponse, Response},
};
use serde::Serialize;
use tertulia_cluster_client::Routes;
use tertulia_shard_map::{NamedTexts, UserId, with_missing_texts};
use tertulia_wire::Trace;

use super::Problem;

/// A response of JSON. Unlike `axum::Json`, it has [`fetch_texts`] supply the texts of user ids that this router lacks.
pub struct Json<T>(pub T);

/// A response extension that marks a body with stand-ins for user ids, which must be encoded again.
#[derive(Clone)]
struct Unfinished {
    missing: Vec<UserId>,
    encode: Arc<dyn Fn() -> Vec<u8> + Send + Sync>,
}

impl<T: Serialize + Send + Sync + 'static> IntoResponse for Json<T> {
    fn into_response(self) -> Response {
        let encode = move || serde_json::to_vec(&self.0).expect("a response is plain data");
        let (body, missing) = with_missing_texts(&encode);
        let mut response = ([(header::CONTENT_TYPE, "application/json")], body).into_response();
        if !missing.is_empty() {
            response.extensions_mut().insert(Unfinished { missing, encode: Arc::new(encode) });
        }
        response
    }
}

/// Middleware that fetches the texts that a response lacks, and encodes it again. The response repeats the texts that
/// its request has named.
pub async fn fetch_texts(State(routes): State<Arc<Routes>>, request: Request, next: Next) -> Response {
    let trace = request.extensions().get::<Trace>().copied();
    let (mut named, mut handling) = (NamedTexts::default(), pin!(next.run(request)));
    let mut response = poll_fn(|cx| named.scope(|| handling.as_mut().poll(cx))).await;
    let Some(Unfinished { missing, encode }) = response.extensions_mut().remove() else { return response };
    match routes.fetch_texts(&missing, trace).await {
        Ok(()) => {
            response.headers_mut().remove(header::CONTENT_LENGTH);
            response.map(|_| Body::from(named.scope(&*encode)))
        }
        Err(unanswered) => Problem::from(unanswered).into_response(),
    }
}
