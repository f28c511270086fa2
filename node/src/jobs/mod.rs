//! Background work.
//!
//! [`notify`] and [`webhooks`] track what is due, and [`enqueue`] hands it to the workers' queue. Features write through
//! [`batch_writer`], and have work done at a given time by [`scheduler`].

pub mod batch_writer;
pub mod enqueue;
pub mod notify;
pub mod scheduler;
pub mod webhooks;
