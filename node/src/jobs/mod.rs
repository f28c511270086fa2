//! Background work.
//!
//! [`notify`] and [`webhooks`] track what is due, and [`enqueue`] hands it to the workers' queue. [`bulletins`] feed the former
//! from other nodes. Features write through [`batch_writer`], and have work done at a given time by [`scheduler`].

pub mod batch_writer;
pub mod bulletins;
pub mod enqueue;
pub mod notify;
pub mod scheduler;
pub mod webhooks;
