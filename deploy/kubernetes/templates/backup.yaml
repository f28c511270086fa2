{{- with .Values.backup }}
{{- if or .schedule .claim }}
{{- $pod := include "tertulia.pod" (list $ "operator" list) | fromYaml }}
{{- $_ := set $pod.metadata.labels "app.kubernetes.io/component" "job" }}
{{- $main := first $pod.spec.containers }}
{{- /* pg_dump and pg_restore must match the stores' version, so the pod runs in Postgres's image, with a copy of tertuliactl. */}}
{{- $programs := dict "name" "programs" "mountPath" "/usr/local/sbin" }}
{{- $copy := pick $main "image" "resources" "securityContext" | deepCopy | merge (dict
      "name" "copy-tertuliactl"
      "args" (list "cp" "-f" "/usr/local/bin/tertuliactl" "/etc/ssl/certs/ca-certificates.crt" $programs.mountPath)
      "volumeMounts" (list $programs)) }}
{{- $_ := set $pod.spec "initContainers" (list $copy) }}
{{- $_ := set $pod.spec "volumes" (concat $pod.spec.volumes (list
      (dict "name" "programs" "emptyDir" dict)
      (dict "name" "backups" "persistentVolumeClaim" (dict "claimName" (required "set backup.claim" .claim))))) }}
{{- $_ := set $main "image" (required "set backup.image to the Postgres image of your stores' version, such as postgres:18" .image) }}
{{- $_ := set $main "volumeMounts" (concat $main.volumeMounts (list $programs (dict "name" "backups" "mountPath" "/backups"))) }}
{{- if not (contains `"name":"SSL_CERT_FILE"` (toJson $main.env)) }}
{{- $_ := set $main "env" (prepend $main.env (dict "name" "SSL_CERT_FILE" "value" (print $programs.mountPath "/ca-certificates.crt"))) }}
{{- end }}
{{- $_ := unset $main "args" }}
{{- $_ := set $main "command" (list "sleep" "infinity") }}
---
# Scale it to 1 to list, copy or restore backups.
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "tertulia.metadata" (list $ "restore") | nindent 2 }}
spec:
  replicas: 0
  strategy: {type: Recreate}
  {{- $restore := deepCopy $pod }}
  {{- $_ := set $restore.metadata.labels "app.kubernetes.io/part-of" "tertulia-restore" }}
  selector:
    matchLabels: {{ toJson $restore.metadata.labels }}
  template: {{- toYaml $restore | nindent 4 }}
{{- if .schedule }}
{{- $_ := set $main "command" (list "sh" "/etc/tertulia/tertulia-backup" "/backups" (.keep | default 7 | int | toString)) }}
{{ include "tertulia.cronJob" (list $ "backup" .schedule $pod) }}
{{- end }}
{{- end }}
{{- end }}
