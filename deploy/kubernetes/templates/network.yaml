{{- if .Values.networkPolicy.enabled }}
{{- $all := list "node" "router" "worker" "operator" "job" -}}
# Outgoing connections are not restricted: only you know the addresses of Postgres, Redis, the bucket and the token issuer.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "tertulia.metadata" (list $ "ingress") | nindent 2 }}
spec:
  # Selects every pod, so that whatever no policy allows is refused. The kubelet's probes need no rule.
  podSelector: {{- include "tertulia.selector" (list $ $all) | nindent 4 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: admin}]
      from:
        # The nodes' console reads the metrics of every process.
        - podSelector: {{- include "tertulia.selector" (list $ (list "node")) | nindent 12 }}
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: {{ quote .Values.networkPolicy.monitoringNamespace }}}
    - ports: [{port: cluster, protocol: UDP}]
      from:
        - podSelector: {{- include "tertulia.selector" (list $ $all) | nindent 12 }}
    # Clients, and routers that pass on requests of long-polling clients.
    - ports: [{port: http}]
{{- end }}
