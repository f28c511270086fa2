//! Notifications, from a message to the push service: with real nodes, workers and Redis, and a strict fake of FCM.

mod choices;
mod idle;
mod mobile;
mod people;
mod random;
mod services;
mod stage;
mod trouble;
