#!/bin/bash
# The steps that set up a test node: setup.sh STEP. node.py runs them in the node's namespaces.
set -euo pipefail
here=$(dirname "$(readlink -f "$0")")
cd "${NODE_STATE:?only node.py may run this script}"

# Makes global sysctls read-only, and hides the machine's directories under overlays.
mounts() {
  mount --bind /proc/sys/net /proc/sys/net
  mount --rbind /proc/sys /proc/sys
  mount -o remount,bind,ro /proc/sys
  mount -t sysfs -o ro sysfs /sys
  mount -t tmpfs tmpfs /sys/fs/cgroup
  mount -t tmpfs -o mode=755 tmpfs /run
  while IFS=: read -r _ kind _; do
    [[ -n $kind ]] || continue
    mkdir "/sys/fs/cgroup/${kind#name=}"
    mount -t cgroup -o "${kind/name=/none,name=}" cgroup "/sys/fs/cgroup/${kind#name=}"
  done </proc/self/cgroup
  cp --archive /etc . # the harness has mounts there, which rule out an overlay
  mount --bind etc /etc
  for name in usr var opt; do
    lower=/$name
    [[ $name != usr ]] || lower=$NODE_DEBIAN/usr:/usr
    mkdir -p {upper,work}/$name
    mount -t overlay overlay /$name \
      -o "userxattr,lowerdir=$lower,upperdir=$PWD/upper/$name,workdir=$PWD/work/$name"
  done
  mount --make-rshared /
  for name in ip{,6}tables{,-save,-restore}; do ln -sf xtables-nft-multi "/usr/sbin/$name"; done
}

# The node is 10.0.1.12, and its own resolver. Its only neighbor is "peer", at 10.0.1.11.
network() {
  hostname node
  rm -f /etc/resolv.conf /etc/hosts
  echo 'nameserver 10.0.1.12' >/etc/resolv.conf
  printf '127.0.0.1 localhost\n10.0.1.12 node\n' >/etc/hosts
  ip netns add peer
  ip link add eth0 type veth peer eth0 netns peer
  ip address add 10.0.1.12/24 dev eth0
  ip -n peer address add 10.0.1.11/24 dev eth0
  for link in lo eth0; do
    ip link set $link up
    ip -n peer link set $link up
  done
  ip route add default via 10.0.1.11
  ip -n peer route add 10.244.0.0/24 via 10.0.1.12
}

docker_engine() {
  mkdir -p ~/.docker/cli-plugins
  ln -s "$(find "$NODE_CONDA" -name docker-compose -type f -print -quit)" ~/.docker/cli-plugins
  echo '{}' >daemon.json
  dockerd --config-file daemon.json --data-root "$PWD/docker" --storage-driver overlay2 \
    --dns 10.0.1.12 &>dockerd.log &
  python3 -m http.server -d "$NODE_REPOSITORY" -b 10.0.1.12 3142 &>/dev/null &
}

# Substitutes for the public images, with the same user, port and stop signal.
base_images() {
  tar -C "$NODE_BASE" --exclude={'./dev/*','./usr/share/'{doc,man,locale,info}'/*'} -c . |
    docker import - root:local
  docker build --tag debian:12-slim - <<'END'
FROM root:local
RUN rm /etc/apt/apt.conf.d/muster && \
  echo 'deb [trusted=yes] http://10.0.1.12:3142/ ./' >/etc/apt/sources.list && \
  echo 'path-exclude /usr/share/doc/*' >/etc/dpkg/dpkg.cfg.d/docker && \
  printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d && chmod +x /usr/sbin/policy-rc.d
END
  docker build --tag nginxinc/nginx-unprivileged:stable - <<'END'
FROM debian:12-slim
RUN apt-get update && apt-get install --yes --no-install-recommends nginx && \
  groupadd -g 101 nginx && useradd -u 101 -g 101 nginx && \
  chown -R 101 /var/lib/nginx /var/log/nginx && \
  echo 'pid /tmp/pid; events {} http { server { listen 8080; return 200; } }' >/etc/nginx/nginx.conf
USER 101
STOPSIGNAL SIGQUIT
CMD ["nginx", "-g", "daemon off;"]
END
  docker build --tag pause:local - <<'END'
FROM debian:12-slim
USER 65535
ENTRYPOINT ["sleep", "infinity"]
END
}

api_server() {
  token=$(openssl rand -hex 16)
  echo "$token,admin,1,system:masters" >tokens
  openssl genrsa -out accounts.key
  mkdir ~/.kube
  cat >~/.kube/config <<END
apiVersion: v1
kind: Config
current-context: test
contexts: [{ name: test, context: { cluster: test, user: admin } }]
users: [{ name: admin, user: { token: "$token" } }]
clusters:
  - name: test
    cluster: { server: "https://10.0.1.12:6443", certificate-authority: $PWD/certs/apiserver.crt }
END
  etcd --data-dir etcd --unsafe-no-fsync &>etcd.log &
  kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir certs --token-auth-file tokens \
    --advertise-address 10.0.1.12 --service-account-{key,signing-key}-file=accounts.key \
    --service-account-issuer https://node --service-cluster-ip-range 10.96.0.0/24 &>api.log &
}

pod_runtime() {
  # Docker, which runs beside it, drops the forwarded packets of other bridges.
  iptables --policy FORWARD ACCEPT
  mkdir cni
  cat >cni/pods.conflist <<END
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0",
  "isDefaultGateway": true, "ipam": {"type": "host-local", "subnet": "10.244.0.0/24"}}]}
END
  cat >containerd.toml <<END
version = 2
root = "$PWD/containerd"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "pause:local"
restrict_oom_score_adj = true
disable_apparmor = true
cni = { bin_dir = "/usr/lib/cni", conf_dir = "$PWD/cni" }
END
  containerd --config containerd.toml &>containerd.log &
}

kubernetes_node() {
  cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
featureGates: { KubeletInUserNamespace: true }  # it then needs no global sysctl
authentication: { anonymous: { enabled: true }, webhook: { enabled: false } }
authorization: { mode: AlwaysAllow }
failSwapOn: false
oomScoreAdj: 0
cgroupsPerQOS: false
enforceNodeAllocatable: []
imageGCHighThresholdPercent: 100
evictionHard: { nodefs.available: 0% }
clusterDNS: [10.0.1.12]
clusterDomain: cluster.local
END
  for name in kube-controller-manager kube-scheduler; do
    $name --kubeconfig ~/.kube/config --leader-elect=false --secure-port 0 &>$name.log &
  done
  kubelet --kubeconfig ~/.kube/config --config kubelet.yaml --root-dir "$PWD/kubelet" \
    --node-ip 10.0.1.12 &>kubelet.log &
  python3 "$here/cluster_dns.py" certs/apiserver.crt "$(cut -d, -f1 tokens)" &>dns.log &
  kubectl label namespace default pod-security.kubernetes.io/enforce=restricted
  for name in v1 v2 v3; do
    install -d -m 777 volumes/$name # world-writable, as in kind and k3s
    kubectl create -f - <<END
apiVersion: v1
kind: PersistentVolume
metadata: { name: $name }
spec:
  capacity: { storage: 1Gi }
  accessModes: [ReadWriteOnce]
  hostPath: { path: $PWD/volumes/$name }
END
  done
}

"$1"
