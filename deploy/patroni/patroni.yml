# A store that survives its machine: Postgres on two or more machines, each with Patroni, and etcd to elect the primary.
#
# Use this file on all machines. Secrets and what differs go in Patroni's environment: docs/SCALING.md, "Failover with Patroni".
scope: store-a

bootstrap:
  # Read once, when the store is made; from then on `patronictl edit-config` changes it.
  dcs:
    # A primary that etcd has not heard for this long is none any more. 20 is the least that Patroni takes.
    ttl: 20
    loop_wait: 2
    retry_timeout: 5
    # Postgres died, and its machine did not: the standby takes over at once, which is sooner than Postgres recovers.
    primary_start_timeout: 0
    # A commit is answered once a standby has it, and only a standby that has all of them takes over. With two machines the primary goes on alone
    # while the other is away: `tertuliactl status` says so. With three or more, synchronous_mode_strict: true waits instead.
    synchronous_mode: true
    postgresql:
      # A former primary comes back as a standby without a whole copy.
      use_pg_rewind: true
      parameters:
        # Slots move by logical replication.
        wal_level: logical
        max_wal_senders: 32
        max_replication_slots: 32
        max_worker_processes: 32
        max_connections: 200
        # The tables have one partition per slot: one migration locks them all.
        max_locks_per_transaction: 512
        # Standbys answer readers: what these look at, the primary does not clean up.
        hot_standby_feedback: "on"
  initdb:
    - encoding: UTF8
    - locale: C
    - data-checksums

postgresql:
  parameters:
    max_logical_replication_workers: 24
    # After a crash it would sync each of many thousand files by itself.
    recovery_init_sync_method: syncfs
    # What people write comes as parameters, and has no place in a log of slow statements.
    log_parameter_max_length: 0
    jit: "off"
  # For machines in one network; name your own, and require TLS (hostssl) where others can listen.
  pg_hba:
    - local all all peer
    - host replication all samenet scram-sha-256
    - host all all samenet scram-sha-256
