{{- if .Values.monitoring.enabled }}
{{- $labels := toJson .Values.monitoring.labels }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: {{ .Release.Name }}, namespace: {{ .Release.Namespace }}, labels: {{ $labels }}}
spec:
  selector: {{- include "tertulia.selector" (list $ (list "node" "router" "worker")) | nindent 4 }}
  endpoints:
    - port: admin
      interval: 15s
      # The labels that the rules and dashboards go by.
      relabelings:
        - {sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_component], targetLabel: job, replacement: tertulia-$1}
        - {sourceLabels: [__meta_kubernetes_pod_name], targetLabel: process}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {name: {{ .Release.Name }}, namespace: {{ .Release.Namespace }}, labels: {{ $labels }}}
spec:
  groups: {{- concat (.Files.Get "files/rules.yml" | fromYaml).groups (.Files.Get "files/alerts.yml" | fromYaml).groups | toYaml | nindent 4 }}
{{- end }}
{{- if .Values.monitoring.dashboards }}
{{- range $path, $_ := .Files.Glob "files/dashboards/*.json" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $.Release.Name }}-dashboard-{{ base $path | trimSuffix ".json" }}
  namespace: {{ $.Release.Namespace }}
  labels: {grafana_dashboard: "1"}
data:
  tertulia-{{ base $path }}: {{ $.Files.Get $path | toJson }}
{{- end }}
{{- end }}
