name: Set up
description: Restores what earlier runs have compiled. rustup installs Rust, and each command gets its tools from tools.yaml.
inputs:
  cache:
    description: Name of the cache. Jobs that compile the same crates share one.
    default: ${{ github.job }}
runs:
  using: composite
  steps:
    - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        key: ${{ inputs.cache }}-${{ runner.os }}-${{ hashFiles('Cargo.lock', 'Cargo.toml', 'rust-toolchain.toml') }}
        path: |
          ~/.cargo/registry
          target
