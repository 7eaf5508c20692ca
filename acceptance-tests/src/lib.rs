//! Runs Terraform and OpenTofu in the [`sandbox`]. The tests are in `tests/`; `src/bin/quickstart`
//! is `make quickstart`.

pub mod terraform;
