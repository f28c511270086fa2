# Tertulia for a trial, with Postgres and Redis: `docker compose up`, then open http://localhost:8001. The console is on port 7201.
#
# Anybody who reaches the ports can sign in as anybody, so they are open to this machine only. See docs/start/install.md.
name: tertulia

x-tertulia: &tertulia
  build: {context: ., dockerfile: Containerfile, args: {PROFILE: quick}}
  configs: [{source: cluster, target: /etc/tertulia/cluster.toml}]
  volumes: [tertulia:/var/lib/tertulia]

services:
  postgres:
    image: postgres:17
    command: [postgres, -c, wal_level=logical]
    # It has no published port.
    environment: {POSTGRES_USER: tertulia, POSTGRES_HOST_AUTH_METHOD: trust}
    volumes: [postgres:/var/lib/postgresql/data]
    healthcheck: {test: [CMD, pg_isready, --host=127.0.0.1, --username=tertulia], interval: 1s, retries: 60}

  redis:
    image: redis:7

  server:
    <<: *tertulia
    command: [sh, -c, tertuliactl pki --issuer && exec tertulia-server --advertise server]
    ports: ["127.0.0.1:8001:8001", "127.0.0.1:7201:7201"]
    depends_on: [redis]

  # Creates the cluster. Also for other commands: docker compose run --rm ctl tertuliactl status
  ctl:
    <<: *tertulia
    command: [sh, -c, until tertuliactl init --dsn "host=postgres user=tertulia"; do sleep 2; done]
    depends_on:
      server: {condition: service_started}
      postgres: {condition: service_healthy}

configs:
  cluster:
    content: |
      cluster = { slots = 32, data_dir = "/var/lib/tertulia/data" }
      tls = { ca_file = "/var/lib/tertulia/pki/ca.pem", dir = "/var/lib/tertulia/pki" }
      join = { seeds = ["server:7101"], listen = "0.0.0.0" }
      redis.url = "redis://redis:6379/0"
      router.drain_ms = 1000

      [auth]
      public_key_file = "/var/lib/tertulia/pki/jwt.pub.pem"
      dev_signing_key_file = "/var/lib/tertulia/pki/jwt.key.pem"
      dev_sign_in_off_loopback = true

volumes:
  postgres:
  tertulia:
