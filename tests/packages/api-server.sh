# shellcheck shell=bash
# Installs and upgrades the chart on a real API server, whose controllers create the pods. There is no kubelet, so they stay pending.
# shellcheck source=tests/packages/lib.sh
source "$(dirname "$0")/lib.sh"
PATH=$CHECKOUT/target/kubernetes/bin:$PATH:$CHECKOUT/target/helm/bin
export KUBECONFIG=$PWD/kubeconfig
mkdir /var/log/tertulia

step "the control plane"
openssl genrsa -out accounts.key 2048 2>/dev/null
echo "the-token-of-the-test,admin,admin,system:masters" >tokens.csv
etcd --data-dir etcd --unsafe-no-fsync >/var/log/tertulia/etcd.log 2>&1 &
kube-apiserver --etcd-servers http://127.0.0.1:2379 --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --endpoint-reconciler-type none \
    --cert-dir certs --token-auth-file tokens.csv --service-account-issuer https://kubernetes.default.svc \
    --service-account-key-file accounts.key --service-account-signing-key-file accounts.key \
    --service-cluster-ip-range 10.96.0.0/24 >/var/log/tertulia/api-server.log 2>&1 &
kubectl config set-cluster test --server https://127.0.0.1:6443 --certificate-authority "$PWD/certs/apiserver.crt"
kubectl config set-credentials test --token the-token-of-the-test
kubectl config set-context test --cluster test --user test --namespace tertulia
kubectl config use-context test

eventually kubectl get --raw /readyz
kube-controller-manager --kubeconfig "$KUBECONFIG" --secure-port 0 --leader-elect=false \
    --controllers statefulset,deployment,replicaset,serviceaccount,job,garbagecollector >/var/log/tertulia/controllers.log 2>&1 &

step "the restricted Pod Security level admits every pod"
kubectl create namespace tertulia
kubectl label namespace tertulia pod-security.kubernetes.io/{enforce,warn}=restricted
eventually kubectl get serviceaccount default
refuses Forbidden kubectl run control --image=none --dry-run=server
# The definitions of cert-manager and of the Prometheus operator are not installed here.
chart=(tertulia "$CHECKOUT/deploy/kubernetes" --values "$HERE/values.yaml" --set "certManager.enabled=false,monitoring.enabled=false")
helm template "${chart[@]}" | kubectl apply --server-side --dry-run=server --validate=strict --warnings-as-errors -f -
helm install "${chart[@]}"
kubectl create job verify --from=cronjob/tertulia-verify
helm template "${chart[@]}" --set service.type=LoadBalancer --show-only templates/clients.yaml | kubectl apply --server-side --force-conflicts --dry-run=server -f -
has_pods() { equal "$1" "$(kubectl get pods -o json | jq -r '[.items[].metadata.labels["app.kubernetes.io/component"]] | sort | join(" ")')"; }
eventually has_pods "job node node node operator router worker"

step "an upgrade adds nodes, and replaces only the routers"
helm upgrade "${chart[@]}" --set node.replicas=5,router.config.log.level=debug
eventually has_pods "job node node node node node operator router router worker"
equal 1 "$(kubectl get controllerrevisions -o json | jq '.items | length')"

# Kubernetes deletes a claim by making the departing pod its owner, and then collecting it.
kept_claims() {
    kubectl get pvc -l app.kubernetes.io/instance=tertulia,app.kubernetes.io/component=node -o json |
        jq '[.items[].metadata | select(.ownerReferences or .deletionTimestamp | not)] | length'
}
has_nodes() { equal "$1" "$(kubectl get pods -l app.kubernetes.io/component=node -o name | wc -l)"; }
scale_nodes() { kubectl scale statefulset/tertulia-node "--replicas=$1" && eventually has_nodes "$1"; }

step "the policy of 0.3.0 loses a volume, unless it is patched as the README says"
cp -rL "$CHECKOUT/deploy/kubernetes" old-chart
sed -i 's/whenScaled: Retain/whenScaled: Delete/' old-chart/templates/nodes.yaml
helm upgrade tertulia ./old-chart "${chart[@]:2}" --set node.replicas=4
eventually has_nodes 4
equal 4 "$(kept_claims)"
eval "$(grep '^kubectl .* patch statefulset' "$CHECKOUT/CHANGELOG.md")"
scale_nodes 3
equal 4 "$(kept_claims)"

step "after an upgrade from that policy, stopping and uninstalling keep every volume"
helm uninstall tertulia
helm install tertulia ./old-chart "${chart[@]:2}" --set node.replicas=4
helm upgrade "${chart[@]}"
for replicas in 0 3; do scale_nodes "$replicas"; done
helm uninstall tertulia
equal 4 "$(kept_claims)"
step "the scheduler places three nodes on two machines, unless they are exclusive"
kube-scheduler --kubeconfig "$KUBECONFIG" --secure-port 0 --leader-elect=false >/var/log/tertulia/scheduler.log 2>&1 &
add_machine() {
    kubectl create -f - <<<"{apiVersion: v1, kind: Node, metadata: {name: $1, labels: {kubernetes.io/hostname: $1}},
        status: {allocatable: {cpu: '64', memory: 256Gi, pods: '100'}}}"
    kubectl taint node "$1" node.kubernetes.io/not-ready-
}
# machines_for PLACEMENT: where the scheduler puts three pods of the nodes' template, which need no volumes here.
machines_for() {
    helm template "$1" "${chart[@]:1}" --set "node.placement=$1" --show-only templates/nodes.yaml | kubectl create --dry-run=client -o json -f - |
        jq '.spec.template as $pod | range(3) as $n | $pod * {apiVersion: "v1", kind: "Pod", metadata: {name: "\(.metadata.name)-\($n)"}}
            | .spec.volumes += [{name: "data", emptyDir: {}}]' | kubectl create -f - >/dev/null
    eventually is_judged "$1"
    pods_of "$1" | jq -r '.items | map(.spec.nodeName // "pending") | sort | join(" ")'
}
pods_of() { kubectl get pods -l "app.kubernetes.io/instance=$1" -o json; }
is_judged() { pods_of "$1" | jq -e 'all(.items[]; .status.conditions[0].type == "PodScheduled")'; }
add_machine a
add_machine b
[[ $(machines_for even) == "a "[ab]" b" ]]
equal "a b pending" "$(machines_for exclusive)"
kubectl create -f - <<<"{apiVersion: v1, kind: Node, metadata: {name: tainted, labels: {kubernetes.io/hostname: tainted}}}"
[[ $(machines_for any) != *pending* ]]
step "done"
