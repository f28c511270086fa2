{{- $of := list $ "node" }}
{{- $command := printf `exec tertulia-node --advertise "$POD_NAME.%s"` (include "tertulia.nodes" $) }}
{{- if not (include "tertulia.settings" $of | mustFromJson | dig "join" "zone" "") }}
{{- $command = print $command ` ${ZONE:+--zone "$ZONE"}` }}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "tertulia.metadata" $of | nindent 2 }}
spec:
  serviceName: {{ include "tertulia.name" $of }}
  replicas: {{ .Values.node.replicas }}
  podManagementPolicy: Parallel
  # Leaves time for slots to return to their nodes, which happens five seconds after all nodes are back.
  minReadySeconds: 10
  # The volumes hold the shard map, and scaling to 0 is how a StatefulSet is stopped.
  persistentVolumeClaimRetentionPolicy: {whenScaled: Retain, whenDeleted: Retain}
  selector:
    matchLabels: {{ include "tertulia.labels" $of }}
  template: {{- include "tertulia.pod" (append $of (list "sh" "-c" $command)) | nindent 4 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.node.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.node.storage.size }}}
