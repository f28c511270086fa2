{{- $of := list $ "operator" }}
{{- $init := list "init" "--dsn" (required "set store.dsn" .Values.store.dsn) }}
{{- with .Values.store.passwordKey }}{{ $init = concat $init (list "--password-secret" .) }}{{ end }}
{{- $script := `until tertuliactl "$@"; do sleep 5; done; exec sleep infinity` -}}
# Creates the cluster unless it exists, then stays up so that you can run tertuliactl in it.
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "tertulia.metadata" $of | nindent 2 }}
spec:
  strategy: {type: Recreate}
  selector:
    matchLabels: {{ include "tertulia.labels" $of }}
  template: {{- include "tertulia.pod" (append $of (concat (list "sh" "-c" $script "sh") $init)) | nindent 4 }}
{{- range $command, $schedule := dict "verify" .Values.operator.verify "restore-point" .Values.operator.restorePoint }}
{{- if $schedule }}
{{- $pod := include "tertulia.pod" (append $of (list "tertuliactl" $command)) | fromYaml }}
{{- $_ := set $pod.metadata.labels "app.kubernetes.io/component" "job" }}
{{ include "tertulia.cronJob" (list $ $command $schedule $pod) }}
{{- end }}
{{- end }}
