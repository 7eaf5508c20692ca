# Build it in the root of the repository: README.md
FROM docker.io/library/rust:1.100-bookworm AS build
WORKDIR /source
COPY . .
RUN cargo build --locked --package stand-in --bin stand-in

FROM docker.io/library/debian:bookworm-slim
RUN apt-get update && apt-get install --yes --no-install-recommends tini && rm -r /var/lib/apt/lists
COPY --from=build /source/target/debug/stand-in /usr/bin/stand-in
USER 65532
# As process 1, the stand-in would ignore SIGTERM.
ENTRYPOINT ["tini", "--", "stand-in"]
