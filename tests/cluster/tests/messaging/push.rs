//! Notifications, from a message to the push service: with real nodes, workers and Redis, and a strict fake of FCM.

mod idle;
mod mobile;
mod people;
mod services;
mod stage;
mod trouble;
