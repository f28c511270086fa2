# Tertulia for a trial, with Postgres, Redis and a bucket: `docker compose up`, then open http://localhost:8001. The console is on
# port 7201.
#
# Anybody who reaches the ports can sign in as anybody, so they are open to this machine only. TERTULIA_LAN=192.168.1.20 also opens
# the router and the bucket at that address of this machine, for phones. See docs/start/install.md.
name: tertulia

# The web pages that may use the router and the bucket: the chat page, and Expo's development server.
x-origins: &origins "http://localhost:8001,http://127.0.0.1:8001,http://localhost:8081,http://127.0.0.1:8081\
  ${TERTULIA_LAN:+,http://${TERTULIA_LAN:-}:8001,http://${TERTULIA_LAN:-}:8081}"

x-tertulia: &tertulia
  build: {context: ., dockerfile: Containerfile, args: {PROFILE: quick}}
  configs: [{source: cluster, target: /etc/tertulia/cluster.toml}]
  volumes: [tertulia:/var/lib/tertulia]

services:
  postgres:
    # A volume opens only with the major version that made it, so keep that version here or start again with `down --volumes`.
    image: postgres:18
    command: [postgres, -c, wal_level=logical]
    # It has no published port.
    environment: {POSTGRES_USER: tertulia, POSTGRES_HOST_AUTH_METHOD: trust, PGDATA: /var/lib/postgresql/data}
    volumes: [postgres:/var/lib/postgresql/data]
    healthcheck: {test: [CMD, pg_isready, --host=127.0.0.1, --username=tertulia], interval: 1s, retries: 60}

  redis:
    image: redis:8

  # SeaweedFS, an S3 server.
  bucket:
    image: chrislusf/seaweedfs:4.18
    # Creating the bucket fails, with exit code 0, until the server is ready. It leaves an existing bucket's files as they are.
    entrypoint:
      - sh
      - -c
      - >-
        while sleep 1; do
        case $$(echo s3.bucket.create -name files | weed shell -master=127.0.0.1:9333 2>&1) in
        *"created bucket"*) echo created bucket files && break ;; esac;
        done &
        exec weed "$$@"
      - sh
    command: [mini, -dir=/data, -ip=127.0.0.1, -admin.ui=false, -webdav=false, -s3.port.iceberg=0, -s3.allowedOrigins, *origins]
    environment: {AWS_ACCESS_KEY_ID: &key-id tertulia, AWS_SECRET_ACCESS_KEY: &key for-trials-only}
    volumes: [bucket:/data]
    # The name and the ports of the server too, which shares this network.
    networks: {default: {aliases: [server]}}
    ports:
      - 127.0.0.1:7201:7201
      - 127.0.0.1:8001:8001
      - ${TERTULIA_LAN:-127.0.0.1}:8001:8001
      - ${TERTULIA_LAN:-127.0.0.1}:8333:8333

  server:
    <<: *tertulia
    command: [sh, -c, tertuliactl pki --issuer && exec tertulia-server --advertise server]
    # The router and its clients use one URL for the bucket, so 127.0.0.1 must lead there from this container too.
    network_mode: service:bucket
    environment:
      TERTULIA__ATTACHMENTS__ENABLED: "true"
      TERTULIA__ATTACHMENTS__ENDPOINT: http://${TERTULIA_LAN:-127.0.0.1}:8333
      TERTULIA__ATTACHMENTS__BUCKET: files
      TERTULIA__ATTACHMENTS__ACCESS_KEY_ID: *key-id
      TERTULIA__ATTACHMENTS__SECRET_ACCESS_KEY: *key
      TERTULIA__ATTACHMENTS__RECEIPT_KEY: a-key-for-trials-only-that-everybody-knows
      TERTULIA__ROUTER__DEV_ORIGINS: *origins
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
      conversations.encryption = "allowed"

      [auth]
      public_key_file = "/var/lib/tertulia/pki/jwt.pub.pem"
      dev_signing_key_file = "/var/lib/tertulia/pki/jwt.key.pem"
      dev_sign_in_off_loopback = true

volumes:
  bucket:
  postgres:
  tertulia:
