# Builds the servers and tertuliactl from source, on any machine with Docker or Podman. compose.yaml uses it.
FROM rust:1.100-bookworm AS build
# `quick` builds in minutes, and is too slow for measuring.
ARG PROFILE=release
WORKDIR /source
COPY . .
# Without default features, the program has no development bucket.
RUN cargo build --locked --profile "$PROFILE" -p tertulia-server --no-default-features \
    && install -D -s -t /programs "target/$PROFILE/tertulia-server" \
    && for name in tertulia-node tertulia-router tertulia-worker tertuliactl; do ln -s tertulia-server "/programs/$name"; done

FROM debian:bookworm-slim
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build /programs /source/deploy/package/tertulia-start /usr/local/bin/
RUN useradd --uid 10001 --user-group --no-create-home tertulia && install -d -o tertulia -g tertulia /var/lib/tertulia
USER 10001:10001
WORKDIR /etc/tertulia
# Each session on a router uses one file descriptor.
ENTRYPOINT ["sh", "-c", "ulimit -n \"$(ulimit -Hn)\" && exec \"$@\"", "sh"]
CMD ["tertulia-start"]
