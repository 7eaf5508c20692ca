name: Set up
description: Installs Go, and restores what earlier runs of the job have built. rustup installs Rust from rust-toolchain.toml.
runs:
  using: composite
  steps:
    - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
      with:
        go-version: "1.26"
        check-latest: true
        cache: false
    - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        key: ${{ github.job }}-${{ runner.os }}-${{ hashFiles('Cargo.lock', 'rust-toolchain.toml', 'acceptance-tests/tools/*/go.sum') }}
        path: |
          ~/.cache/go-build
          ~/.cargo/.crates*
          ~/.cargo/bin/cargo-deny
          ~/.cargo/registry
          .build/bin
          .build/stamps
          target
