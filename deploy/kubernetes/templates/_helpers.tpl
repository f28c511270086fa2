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

{{/* (list PREFIX TABLE): TOML with dotted keys. Helm's toToml writes every number as a float. */}}
{{- define "tertulia.toml" -}}
{{- $prefix := first . }}
{{- range $key, $value := last . }}
{{- if kindIs "map" $value }}{{ include "tertulia.toml" (list (print $prefix (toJson $key) ".") $value) }}
{{- else }}{{ $prefix }}{{ toJson $key }} = {{ toJson $value }}{{ "\n" }}
{{- end }}
{{- end }}
{{- end }}

{{/* A role's cluster.toml. */}}
{{- define "tertulia.config" -}}
{{- $values := (first .).Values }}
{{- $host := ternary (printf "[%s]" $values.listen) $values.listen (contains ":" $values.listen) }}
{{- $base := dict
      "cluster" (dict "data_dir" "/var/lib/tertulia" "secrets_dir" "/etc/tertulia-secrets")
      "tls" (dict "ca_file" "/etc/tertulia-pki/ca.pem" "dir" "/etc/tertulia-pki")
      "join" (dict "seeds" (list (print (include "tertulia.nodes" (first .)) ":7101")) "listen" $values.listen "client_address" (print $host ":8001")) }}
{{- include "tertulia.toml" (list "" (mergeOverwrite $base (deepCopy $values.config) (deepCopy (get $values (last .)).config))) }}
{{- end }}
