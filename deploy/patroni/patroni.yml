# A store that survives the loss of a machine: Postgres and Patroni on two or more machines, and etcd to elect the primary.
#
# Use this file on all machines. Put secrets and per-machine settings in Patroni's environment: see docs/operate/databases.md, "Failover with
# Patroni".
scope: store-a

bootstrap:
  # Read only when the store is created. Change it later with `patronictl edit-config`.
  dcs:
    # A standby takes over when the primary has not renewed its lock in etcd for this many seconds. Patroni's minimum is 20.
    ttl: 20
    loop_wait: 2
    # A primary that cannot reach etcd for this many seconds steps down, unless every other machine still answers it (failsafe_mode).
    retry_timeout: 5
    failsafe_mode: true
    # Patroni drops the replication slots that it does not know. These are the ones of moves between stores.
    ignore_slots:
      - type: logical
        plugin: pgoutput
    # If Postgres crashes but its machine stays up, fail over at once. That is faster than crash recovery.
    primary_start_timeout: 0
    # A commit is acknowledged once a standby has it, and only a standby that has every commit is promoted. With two machines, the
    # primary continues alone while the standby is down, and `tertuliactl status` reports that. With three or more, set
    # synchronous_mode_strict: true to make commits wait instead.
    synchronous_mode: true
    postgresql:
      # A former primary rejoins as a standby without a full copy.
      use_pg_rewind: true
      parameters:
        # Slots move by logical replication.
        wal_level: logical
        max_wal_senders: 32
        max_replication_slots: 32
        max_worker_processes: 32
        max_connections: 200
        # Tables have one partition per slot, and a migration locks them all.
        max_locks_per_transaction: 512
        # Standbys serve reads, so the primary must not vacuum rows that their queries still need.
        hot_standby_feedback: "on"
  initdb:
    - encoding: UTF8
    - locale: C
    - data-checksums

postgresql:
  parameters:
    max_logical_replication_workers: 24
    # By default, crash recovery syncs many thousands of files one by one.
    recovery_init_sync_method: syncfs
    # Message content is passed in parameters. Keep it out of the log of slow statements.
    log_parameter_max_length: 0
    jit: "off"
  # These rules assume that all machines share a subnet. List your own networks, and require TLS (hostssl) if others can read the
  # traffic.
  pg_hba:
    - local all all peer
    - host replication all samenet scram-sha-256
    - host all all samenet scram-sha-256
