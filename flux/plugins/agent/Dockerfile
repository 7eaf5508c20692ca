# Build it in the root of the repository: README.md
FROM docker.io/foundationdb/fdb-kubernetes-monitor:7.3.79 AS foundationdb

FROM docker.io/library/rust:1.100-bookworm AS build
RUN apt-get update && apt-get install --yes --no-install-recommends libclang-dev
COPY --from=foundationdb /usr/lib/libfdb_c.so /usr/lib/
WORKDIR /source
COPY . .
RUN cargo build --locked --release --package inferadb-agent --features client-library
RUN flux/plugins/agent/check-glibc.sh target/release/fdb-agent

# It must start where it will run.
FROM foundationdb AS checked
COPY --from=build /source/target/release/fdb-agent /fdb-agent
RUN /fdb-agent --version

# An init container only copies it from here.
FROM docker.io/library/busybox:1
COPY --from=checked /fdb-agent /fdb-agent
USER 4059
