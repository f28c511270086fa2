//! CORS for every origin: the signature in a URL grants access, and no cookie does.

use hyper::{
    HeaderMap, StatusCode,
    header::{self, HeaderValue},
};
use s3s::{Body, HttpResponse};

/// Allows the headers that the browser asks for. The request's signature decides whether they are right.
pub fn preflight(request: &HeaderMap) -> HttpResponse {
    let mut response = HttpResponse::new(Body::empty());
    *response.status_mut() = StatusCode::NO_CONTENT;
    let headers = response.headers_mut();
    headers.insert(header::ACCESS_CONTROL_ALLOW_METHODS, HeaderValue::from_static("GET, HEAD, PUT"));
    headers.insert(header::ACCESS_CONTROL_MAX_AGE, HeaderValue::from_static("3600"));
    if let Some(asked) = request.get(header::ACCESS_CONTROL_REQUEST_HEADERS) {
        headers.insert(header::ACCESS_CONTROL_ALLOW_HEADERS, asked.clone());
    }
    readable(response)
}

/// Lets a page read the response, also an error: otherwise it could not tell an expired URL from a network failure.
pub fn readable(mut response: HttpResponse) -> HttpResponse {
    let headers = response.headers_mut();
    headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, HeaderValue::from_static("*"));
    headers.insert(header::ACCESS_CONTROL_EXPOSE_HEADERS, HeaderValue::from_static("*"));
    response
}
