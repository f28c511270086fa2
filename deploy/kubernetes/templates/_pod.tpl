{{/* (list $ ROLE COMMAND): a pod's template. Each role gets only its own configuration, keys and secrets. */}}
{{- define "tertulia.pod" -}}
{{- $root := first . }}
{{- $role := index . 1 }}
{{- $of := list $root $role }}
{{- $own := get $root.Values $role }}
{{- $keys := ternary "issuer" $role (eq $role "node") }}
{{- $isOperator := eq $role "operator" }}
{{- $secret := ternary $root.Values.node.secret $own.secret $isOperator }}
{{- $drainSeconds := div (include "tertulia.settings" $of | mustFromJson | dig $role "drain_ms" 0 | int) 1000 }}
{{- $placement := $own.placement | default (ternary "even" "any" (eq $role "node")) -}}
metadata:
  labels: {{ include "tertulia.labels" $of }}
  annotations: {{ merge (dict "checksum/config" (include "tertulia.config" $of | sha256sum)) (include "tertulia.strings" $own.podAnnotations | fromJson) | toJson }}
spec:
  {{- if eq $role "router" }}
  serviceAccountName: {{ include "tertulia.name" $of }}
  {{- end }}
  terminationGracePeriodSeconds: {{ ternary 1 (max 60 (add 30 $drainSeconds)) $isOperator }}
  automountServiceAccountToken: false
  enableServiceLinks: false
  imagePullSecrets: {{ toJson $root.Values.image.pullSecrets }}
  nodeSelector: {{ include "tertulia.strings" $own.nodeSelector }}
  tolerations: {{ $own.tolerations | default list | toJson }}
  securityContext:
    runAsNonRoot: true
    runAsUser: 10001
    runAsGroup: 10001
    fsGroup: 10001
    seccompProfile: {type: RuntimeDefault}
  {{- if eq $placement "exclusive" }}
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels: {{ include "tertulia.labels" $of }}
  {{- end }}
  {{- if not $isOperator }}
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: kubernetes.io/hostname
      whenUnsatisfiable: {{ ternary "DoNotSchedule" "ScheduleAnyway" (eq $placement "even") }}
      labelSelector:
        matchLabels: {{ include "tertulia.labels" $of }}
    # A machine without a zone would never match a strict constraint.
    - maxSkew: 1
      topologyKey: topology.kubernetes.io/zone
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels: {{ include "tertulia.labels" $of }}
  {{- end }}
  containers:
    - name: {{ $role }}
      image: {{ include "tertulia.image" $root | quote }}
      args: {{ last . | toJson }}
      env:
        - name: POD_NAME
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        - name: POD_IP
          valueFrom: {fieldRef: {fieldPath: status.podIP}}
        - name: ZONE
          valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
        {{- range $own.env }}
        - {{ toJson . }}
        {{- end }}
      envFrom: {{ $own.envFrom | default list | toJson }}
      resources: {{ toJson $own.resources }}
      {{- if eq $role "router" }}
      # A stopping router refuses handshakes at once, so the Ingress must drop it first.
      lifecycle:
        preStop: {exec: {command: [sleep, "5"]}}
      {{- end }}
      {{- if not $isOperator }}
      ports:
        - {name: admin, containerPort: {{ include "tertulia.adminPort" $role }}}
        {{- if eq $role "node" }}
        - {name: cluster, containerPort: 7101, protocol: UDP}
        {{- else if eq $role "router" }}
        - {name: http, containerPort: 8001}
        {{- end }}
      # Ten minutes: a restart does not help while the cluster does not exist or has no majority.
      startupProbe:
        httpGet: {path: /health/startup, port: admin}
        periodSeconds: 1
        failureThreshold: 600
      readinessProbe:
        httpGet: {path: /health/ready, port: admin}
        periodSeconds: 2
        timeoutSeconds: 2
        failureThreshold: 1
      livenessProbe:
        httpGet: {path: /health/live, port: admin}
        periodSeconds: 10
        timeoutSeconds: 5
        failureThreshold: 6
      {{- end }}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: config, mountPath: /etc/tertulia}
        - {name: pki, mountPath: /etc/tertulia-pki}
        {{- if $secret }}
        - {name: secrets, mountPath: /etc/tertulia-secrets}
        {{- end }}
        {{- if eq $role "node" }}
        - {name: data, mountPath: /var/lib/tertulia}
        {{- end }}
  volumes:
    - name: config
      configMap: {name: {{ include "tertulia.name" $of }}}
    - name: pki
      secret:
        secretName: {{ $root.Release.Name }}-{{ $keys }}-tls
        defaultMode: 0440
        items:
          - {key: ca.crt, path: ca.pem}
          - {key: tls.crt, path: {{ $keys }}.pem}
          - {key: tls.key, path: {{ $keys }}.key}
    {{- if $secret }}
    - name: secrets
      secret: {secretName: {{ quote $secret }}, defaultMode: 0440}
    {{- end }}
{{- end }}

{{/* Takes the role. */}}
{{- define "tertulia.adminPort" -}}
{{ get (dict "node" 7201 "worker" 7301 "router" 7401) . }}
{{- end }}
