apiVersion: 1
datasources:
  - name: Tertulia
    # The dashboards select this uid by default.
    uid: tertulia
    type: prometheus
    access: proxy
    url: $TERTULIA_PROMETHEUS
    jsonData:
      # Must match Prometheus's `scrape_interval`.
      timeInterval: 5s
