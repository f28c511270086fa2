# Initialises the cluster once, then stays up so that operators can run tertuliactl:
#
#     kubectl -n tertulia exec -it deploy/tertulia-operator -- tertuliactl status
apiVersion: apps/v1
kind: Deployment
metadata:
  name: tertulia-operator
spec:
  selector:
    matchLabels: {app: tertulia-operator}
  template:
    metadata:
      labels: {app: tertulia-operator}
    spec:
      # This pod has no work to drain.
      terminationGracePeriodSeconds: 1
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: tertuliactl
          image: tertulia
          # tertuliactl reads cluster.toml from the working directory.
          workingDir: /etc/tertulia
          args: [sh, -c, "until tertuliactl init; do sleep 5; done; exec sleep infinity"]
          envFrom:
            - secretRef: {name: tertulia-node-env}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: config, mountPath: /etc/tertulia}
            - {name: pki, mountPath: /etc/tertulia-pki}
      volumes:
        - name: config
          configMap: {name: tertulia}
        - name: pki
          secret: {secretName: tertulia-operator-pki, defaultMode: 0440}
