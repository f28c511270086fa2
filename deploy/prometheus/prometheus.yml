# Scrapes the development cluster in cluster.toml, and evaluates the rules next to this file.
#
# For production:
# - List your processes here, or give each job `file_sd_configs` or `dns_sd_configs` instead of `static_configs`. Keep the jobs' names.
# - For processes that join by address, list their machines with the admin port (7201 for nodes, 7401 for routers, 7301 for workers),
#   and no labels: `- targets: ["10.0.0.1:7401", "10.0.0.2:7401"]`.
# - 15 s is enough for both intervals. The rules are not designed for longer ones.
# - Add `alerting` with your Alertmanager's address. Without it, alerts are displayed but not sent.
global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files:
  - rules.yml
  - alerts.yml

scrape_configs:
  # Targets are each process's `admin_address`.
  - job_name: tertulia-node
    # Rules and dashboards need the label `process`. Its default is like router@10.0.0.1:7401: unlike a joined router's id, that outlasts
    # a restart.
    relabel_configs: &process_by_address
      - source_labels: [process, job, __address__]
        regex: ";tertulia-(.+);(.+)"
        target_label: process
        replacement: $1@$2
    static_configs:
      - targets: ["127.0.0.1:7201"]
        labels: {process: node-1}
      - targets: ["127.0.0.1:7202"]
        labels: {process: node-2}
      - targets: ["127.0.0.1:7203"]
        labels: {process: node-3}

  # Targets are each process's `admin_address`. A router without one serves no metrics.
  - job_name: tertulia-router
    relabel_configs: *process_by_address
    static_configs:
      - targets: ["127.0.0.1:7501"]
        labels: {process: router-1}
      - targets: ["127.0.0.1:7502"]
        labels: {process: router-2}

  # Targets are each process's `admin_address`.
  - job_name: tertulia-worker
    relabel_configs: *process_by_address
    static_configs:
      - targets: ["127.0.0.1:7301"]
        labels: {process: worker-1}
