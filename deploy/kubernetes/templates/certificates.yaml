{{- if .Values.certManager.enabled }}
{{- $domain := print (include "tertulia.settings" (list $ "node") | mustFromJson | dig "tls" "cluster" "") ".tertulia.internal" | trimPrefix "." }}
{{- $issuerRef := .Values.certManager.issuerRef | default (dict "name" (include "tertulia.name" (list $ "ca"))) }}
{{- if not .Values.certManager.issuerRef }}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {{- include "tertulia.metadata" (list $ "self-signed") | nindent 2 }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {{- include "tertulia.metadata" (list $ "ca") | nindent 2 }}
spec:
  # No pod mounts it.
  secretName: {{ .Release.Name }}-ca-tls
  commonName: Tertulia authority
  isCA: true
  duration: 87600h
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Never}
  issuerRef: {name: {{ include "tertulia.name" (list $ "self-signed") }}}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {{- include "tertulia.metadata" (list $ "ca") | nindent 2 }}
spec:
  ca: {secretName: {{ .Release.Name }}-ca-tls}
{{- end }}
{{- range $holder := list "issuer" "router" "worker" "operator" }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {{- include "tertulia.metadata" (list $ $holder) | nindent 2 }}
spec:
  secretName: {{ $.Release.Name }}-{{ $holder }}-tls
  privateKey: {algorithm: ECDSA, size: 256, encoding: PKCS8, rotationPolicy: Always}
  issuerRef: {{ toJson $issuerRef }}
  {{- if eq $holder "issuer" }}
  commonName: Tertulia issuer
  isCA: true
  usages: [cert sign]
  # Nodes refuse an issuer that could make an operator's certificate.
  nameConstraints:
    critical: true
    permitted: {dnsDomains: [{{ $domain }}]}
    excluded: {dnsDomains: [operator.{{ $domain }}]}
  {{- else }}
  dnsNames: [{{ $holder }}.{{ $domain }}]
  usages: [digital signature, client auth, server auth]
  {{- end }}
{{- end }}
{{- end }}
