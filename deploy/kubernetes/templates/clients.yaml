# Leads only to the routers' client port. Sticky sessions are not needed.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace }}
  annotations: {{ include "tertulia.strings" .Values.service.annotations }}
spec:
  {{- $type := .Values.service.type | default "ClusterIP" }}
  type: {{ $type }}
  {{- if ne $type "ClusterIP" }}
  externalTrafficPolicy: {{ .Values.service.externalTrafficPolicy | default (ternary "Local" "Cluster" (eq $type "LoadBalancer")) }}
  {{- end }}
  selector: {{ include "tertulia.labels" (list $ "router") }}
  ports:
    - {name: http, port: 80, targetPort: http}
{{- with .Values.ingress }}
{{- if .host }}
{{- if not .exposeHealth }}
---
# An Ingress cannot refuse a path, so /health leads to this Service, which selects no pod.
apiVersion: v1
kind: Service
metadata: {{- include "tertulia.metadata" (list $ "nowhere") | nindent 2 }}
spec:
  # Some cloud balancers can only reach node ports.
  type: {{ ternary "ClusterIP" "NodePort" (eq $type "ClusterIP") }}
  selector: {{ include "tertulia.labels" (list $ "nowhere") }}
  ports:
    - {name: http, port: 80}
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $.Release.Name }}
  namespace: {{ $.Release.Namespace }}
  annotations: {{ include "tertulia.strings" .annotations }}
spec:
  {{- with .className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- if .tlsSecret }}
  tls: [{hosts: [{{ quote .host }}], secretName: {{ quote .tlsSecret }}}]
  {{- end }}
  rules:
    - host: {{ quote .host }}
      http:
        paths:
          {{- if not .exposeHealth }}
          - path: /health
            pathType: Prefix
            backend:
              service: {name: {{ include "tertulia.name" (list $ "nowhere") }}, port: {name: http}}
          {{- end }}
          - path: /
            pathType: Prefix
            backend:
              service: {name: {{ $.Release.Name }}, port: {name: http}}
{{- end }}
{{- end }}
