# README.md says how to install and operate the chart. Unknown keys are refused, except top-level ones that begin with "x-" or ".".

image:
  # Required: where you have pushed the image.
  repository: ""
  # In quotes. Default: the chart's version.
  tag: ""
  pullSecrets: []

# The first store. The chart uses it once, to create the cluster; afterwards the shard map has it.
store:
  # Required, without the password: host=postgres.example user=tertulia dbname=tertulia sslmode=verify-full sslrootcert=system
  dsn: ""
  # The key of its password in the Secret of `node.secret`. Empty if it needs none.
  passwordKey: store-1

# Settings of all roles, with the keys of cluster.toml. A change restarts every pod, so prefer a role's own `config`, which
# overrides this one. Keys that are null are left out. These defaults differ from those of cluster.toml:
#
#   redis.url: redis://redis:6379/0
#   router.trusted_proxies: [10.0.0.0/8]   the proxies that forward client requests, such as Ingress pods
#   router.drain_ms: 35000                 enough for 16,000 sessions. A pod gets 30 s more to stop
config: {}

# Each role also takes `env` and `envFrom`, as a container does, and `nodeSelector`, `tolerations` and `podAnnotations`, as a pod does.
node:
  # Before you lower it, see "Remove a node" in README.md. Volumes are always kept.
  replicas: 3
  # exclusive: each node has a machine of its own, or stays pending. Use it in production.
  # even: no machine has two nodes more than another. Tainted machines count as empty ones.
  # any: nodes are spread where possible.
  placement: even
  config: {}
  # A Secret whose keys appear as files in /etc/tertulia-secrets. tertuliactl gets the nodes' too.
  secret: tertulia-node
  # No CPU limit: a node that is throttled for node.node_timeout_ms loses its slots.
  resources:
    requests: {cpu: "1", memory: 1Gi}
    limits: {memory: 2Gi}
  # For the shard map. Messages are in Postgres.
  storage: {size: 1Gi, className: ""}

router:
  # Used without autoscaling.
  replicas: 2
  autoscaling: {enabled: true, minReplicas: 2, maxReplicas: 20, cpuPercent: 60}
  config: {}
  secret: ""
  resources:
    requests: {cpu: "1", memory: 512Mi}
    limits: {memory: 2Gi}
  # For a role that reaches the bucket: eks.amazonaws.com/role-arn.
  serviceAccountAnnotations: {}

worker:
  replicas: 1
  autoscaling: {enabled: true, minReplicas: 1, maxReplicas: 5, cpuPercent: 70}
  config: {}
  secret: ""
  resources:
    requests: {cpu: 250m, memory: 128Mi}
    limits: {memory: 512Mi}

# tertuliactl: a pod that creates the cluster and then waits for you, and two jobs. An empty schedule turns a job off.
operator:
  config: {}
  resources:
    requests: {cpu: 50m, memory: 64Mi}
    limits: {memory: 1Gi}
  verify: "17 3 * * *"
  # Needs rights in Postgres: see docs/operate/backups.md.
  restorePoint: ""

# Runs `tertuliactl backup` on a schedule, with the operator's settings.
backup:
  # Such as "17 2 * * *". Empty: never.
  schedule: ""
  # After each backup, older ones beyond this number are deleted.
  keep: 7
  # Your PersistentVolumeClaim, with room for one backup more than that.
  claim: ""
  # Provides pg_dump and pg_restore: a Debian-based image of your stores' major version, such as postgres:18.
  image: ""

# Without cert-manager, you create the Secrets RELEASE-issuer-tls, RELEASE-router-tls, RELEASE-worker-tls and RELEASE-operator-tls.
certManager:
  enabled: false
  # Your own issuer, such as {kind: ClusterIssuer, name: company}. Default: a CA that the chart has cert-manager create.
  issuerRef: {}

service:
  type: ClusterIP
  # Local keeps the clients' addresses. Default: Local for a LoadBalancer, Cluster for a NodePort.
  externalTrafficPolicy: ""
  annotations: {}

ingress:
  # An Ingress is created if this is set.
  host: ""
  className: ""
  annotations: {}
  # The Secret with the host's certificate.
  tlsSecret: ""
  # true: clients can reach the routers' /health/… too.
  exposeHealth: false

networkPolicy:
  enabled: true
  # Its pods may read the admin ports.
  monitoringNamespace: monitoring

monitoring:
  # A ServiceMonitor, and the recording rules and alerts, for the Prometheus operator.
  enabled: false
  # The labels by which your Prometheus selects them.
  labels: {}
  # ConfigMaps for Grafana's sidecar.
  dashboards: false

clusterDomain: cluster.local
# "::" in a cluster with IPv6 only.
listen: 0.0.0.0
