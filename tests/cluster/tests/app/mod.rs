//! What an app's back end decides, and what it is told.

mod direct;
mod feed;
mod lists;
mod live;
mod past;
mod rules;
mod webhooks;
