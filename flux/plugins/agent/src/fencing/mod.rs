//! Keeps two regions from accepting writes: `docs/operate/fencing.md`.
//!
//! The `heartbeat` reads the database, and locks it. The `gate` asks it and the public name. Both
//! learn of other regions through `epochs`.

pub(crate) mod epochs;
pub(crate) mod gate;
pub(crate) mod heartbeat;
pub(crate) mod lock;
