{{- range $role := list "node" "router" "worker" "operator" }}
{{- $of := list $ $role }}
---
apiVersion: v1
kind: ConfigMap
metadata: {{- include "tertulia.metadata" $of | nindent 2 }}
data:
  cluster.toml: | {{- include "tertulia.config" $of | trim | nindent 4 }}
{{- if eq $role "operator" }}
  tertulia-backup: {{ $.Files.Get "files/tertulia-backup" | toJson }}
{{- else }}
---
apiVersion: v1
kind: Service
metadata: {{- include "tertulia.metadata" $of | nindent 2 }}
spec:
  clusterIP: None
  # Nodes must find each other before any of them is ready, and monitoring must see a pod that is not.
  publishNotReadyAddresses: true
  selector: {{ include "tertulia.labels" $of }}
  ports:
    - {name: admin, port: {{ include "tertulia.adminPort" $role }}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "tertulia.metadata" $of | nindent 2 }}
spec:
  maxUnavailable: 1
  # A node that is not ready may still vote. Other pods that are not ready serve nobody.
  unhealthyPodEvictionPolicy: {{ ternary "IfHealthyBudget" "AlwaysAllow" (eq $role "node") }}
  selector:
    matchLabels: {{ include "tertulia.labels" $of }}
{{- end }}
{{- end }}
