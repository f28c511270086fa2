# The chart with everything turned on.
image: {repository: registry.example/tertulia}
store: {dsn: host=127.0.0.1 user=app dbname=app}
config:
  cluster: {slots: 8}
  redis: {url: "redis://127.0.0.1:6379/0"}
node:
  config:
    node: {node_timeout_ms: 4000}
router:
  secret: tertulia-router
  config:
    auth: {issuer: app.example, public_key_file: /etc/tertulia-secrets/jwt.pub.pem}
    attachments: {export_ttl_ms: 604800000}
operator: {restorePoint: "*/10 * * * *"}
backup: {schedule: "17 2 * * *", keep: 2, claim: backups, image: "postgres:15"}
certManager: {enabled: true}
ingress: {host: chat.example, className: nginx, tlsSecret: chat-example}
monitoring: {enabled: true, dashboards: true}
