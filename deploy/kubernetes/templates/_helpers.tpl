{{/* Most templates take (list $ ROLE). */}}

{{- define "tertulia.name" -}}
{{ (first .).Release.Name }}-{{ last . }}
{{- end }}

{{- define "tertulia.labels" -}}
{{ dict "app.kubernetes.io/name" "tertulia" "app.kubernetes.io/instance" (first .).Release.Name "app.kubernetes.io/component" (last .) | toJson }}
{{- end }}

{{/* (list $ ROLES): selects the pods of these roles. */}}
{{- define "tertulia.selector" -}}
matchLabels: {app.kubernetes.io/name: tertulia, app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}}
matchExpressions:
  - {key: app.kubernetes.io/component, operator: In, values: {{ last . | toJson }}}
{{- end }}

{{- define "tertulia.metadata" -}}
name: {{ include "tertulia.name" . }}
namespace: {{ (first .).Release.Namespace }}
labels: {{ include "tertulia.labels" . }}
{{- end }}

{{/* Takes $. The name that stands for all nodes. */}}
{{- define "tertulia.nodes" -}}
{{ .Release.Name }}-node.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* (list $ NAME SCHEDULE POD) */}}
{{- define "tertulia.cronJob" -}}
{{- $pod := last . }}
{{- $_ := set $pod.spec "restartPolicy" "Never" -}}
---
apiVersion: batch/v1
kind: CronJob
metadata: {{- include "tertulia.metadata" (slice . 0 2) | nindent 2 }}
spec:
  schedule: {{ index . 2 | quote }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1
      template: {{- toYaml $pod | nindent 8 }}
{{- end }}

{{/* Takes $. YAML reads an unquoted tag as a float: 1.0 arrives as 1, and a long one loses digits. The schema refuses fractions. */}}
{{- define "tertulia.image" -}}
{{- $tag := .Values.image.tag }}
{{- if kindIs "float64" $tag }}
{{- if or (lt $tag 10.0) (ge $tag 1e15) }}{{ fail "image.tag is read as a number: put it in quotes" }}{{ end }}
{{- $tag = int64 $tag }}
{{- end }}
{{- required "set image.repository" .Values.image.repository }}:{{ $tag | default .Chart.AppVersion }}
{{- end }}

{{/* Takes labels or annotations, or nil. Leaves out those that are null, which Kubernetes would take for empty. */}}
{{- define "tertulia.strings" -}}
{{- $set := dict }}
{{- range $key, $value := . }}{{ if not (kindIs "invalid" $value) }}{{ $_ := set $set $key $value }}{{ end }}{{ end }}
{{- toJson $set }}
{{- end }}
