# kubectl apply -k deploy/kubernetes: see README.md.
namespace: tertulia
resources: [namespace.yaml, nodes.yaml, routers.yaml, workers.yaml, operator.yaml, network.yaml]
images:
  - name: tertulia
    newName: registry.example/tertulia
    newTag: "0.3.0"
configMapGenerator:
  # The ConfigMap's name depends on its content, so a change triggers a rolling restart.
  - name: tertulia
    files: [cluster.toml]
patches:
  - path: process.yaml
    target: {kind: StatefulSet}
