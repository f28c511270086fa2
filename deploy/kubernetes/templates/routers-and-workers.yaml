{{- range $role := list "router" "worker" }}
{{- $of := list $ $role }}
{{- $own := get $.Values $role }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "tertulia.metadata" $of | nindent 2 }}
spec:
  {{- if not $own.autoscaling.enabled }}
  replicas: {{ $own.replicas }}
  {{- end }}
  # Gives load balancers time to see a new router before an old one stops.
  minReadySeconds: 10
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  selector:
    matchLabels: {{ include "tertulia.labels" $of }}
  template: {{- include "tertulia.pod" (append $of (list (print "tertulia-" $role) "--advertise" "$(POD_IP)")) | nindent 4 }}
{{- if $own.autoscaling.enabled }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {{- include "tertulia.metadata" $of | nindent 2 }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: {{ include "tertulia.name" $of }}}
  minReplicas: {{ $own.autoscaling.minReplicas }}
  maxReplicas: {{ $own.autoscaling.maxReplicas }}
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: {type: Utilization, averageUtilization: {{ $own.autoscaling.cpuPercent }}}
  behavior:
    # The clients of a router that stops connect to the others.
    scaleDown:
      stabilizationWindowSeconds: 600
      policies: [{type: Pods, value: 1, periodSeconds: 120}]
{{- end }}
{{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "tertulia.metadata" (list $ "router") | nindent 2 }}
  annotations: {{ include "tertulia.strings" .Values.router.serviceAccountAnnotations }}
