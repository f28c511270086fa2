//! The routers' client port: transports, balancers and limits.

pub mod backpressure;
pub mod balancer;
pub mod drain;
pub mod limits;
pub mod openapi;
pub mod polling;
pub mod stated_limits;
