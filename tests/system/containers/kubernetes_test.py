"""The manifest, on one node that enforces the Pod Security level `restricted`."""

import json

from tests.harness import recipes
from tests.harness.rack import TIMEOUT
from tests.system.containers.case import DEPLOYMENTS
from tests.system.containers.case import PAGE
from tests.system.containers.case import ContainerTest
from tests.system.containers.case import images
from tests.system.containers.case import load_test

ROLLOUT = "kubectl rollout status statefulset/web"
MUSTER = f"kubectl exec web-0 -c muster -- muster {TIMEOUT}"


class KubernetesTest(ContainerTest):
    def setUp(self):
        super().setUp()
        self.node.start_kubernetes(images())
        self.save("muster.yaml")
        self.type("kubectl apply -f muster.yaml")
        self.expect_instances(3)

    def expect_instances(self, count):
        self.node.run(f"{MUSTER} wait --for 'service=web=={count}'")

    def release(self, start_seconds):
        command = ["sh", "-c", f"trap exit QUIT; sleep {start_seconds} & wait; "
                               "exec nginx -g 'daemon off;'"]
        pod = {"spec": {"containers": [{"name": "web", "command": command}]}}
        self.node.run('kubectl patch statefulset web --patch "$(cat)"',
                      json.dumps({"spec": {"template": pod}}))

    @load_test
    def test_rollouts_fail_no_request_and_a_broken_release_stops_at_one_pod(self):
        ip = self.node.run("kubectl get pod web-0 -o jsonpath={.status.podIP}")
        self.start_peer(f"--cluster shop --join {ip}")
        self.peer_sees("service=web==3")
        with self.no_failed_request(addresses=3 * DEPLOYMENTS):
            for _ in range(DEPLOYMENTS - 1):
                self.node.run(f"kubectl rollout restart statefulset/web; {ROLLOUT}")
            self.release(start_seconds=10)
            self.node.run(ROLLOUT)

            self.release(start_seconds="infinity")
            assert "timed out" in self.node.run(f"! {ROLLOUT} --timeout 30s 2>&1")
            self.node.expect("kubectl get sts web -o jsonpath={.status.updatedReplicas}", "1")
            self.expect_instances(2)
            self.node.run(f"kubectl rollout undo statefulset/web; {ROLLOUT}")
            self.expect_instances(3)

    def scale(self, replicas):
        self.node.run(f"kubectl scale statefulset/web --replicas {replicas}")

    def test_a_pod_that_restarts_during_a_key_rotation_rejoins(self):
        rotate, *lines, restart = recipes.containing(PAGE, "keys rotate").strip().splitlines()
        update_secret = "\n".join(lines)

        # The secret has changed, but the key on the pod's volume is even newer.
        self.node.run("\n".join([rotate, update_secret, rotate, "kubectl delete pod web-1"]))
        self.expect_instances(3)
        # After a rollback, the manifest of 1.0.0 restores the secret unless this file matches it.
        assert self.node.run("kubectl exec web-1 -c muster -- cat /var/lib/muster/secret.sum") == (
            self.node.run("sha256sum <cluster.key").replace("-", "/key/keys"))

        # Two pods miss a rotation, and start after the secret's update.
        self.scale(1)
        self.node.run(f"kubectl wait --for delete pod/web-1 pod/web-2 {TIMEOUT}")
        self.node.run(f"{rotate}\n{update_secret}")
        self.scale(3)
        self.expect_instances(3)

        # A pod misses a rotation, and starts before the secret's update.
        self.scale(2)
        self.node.run(f"kubectl wait --for delete pod/web-2 {TIMEOUT}\n{rotate}")
        self.scale(3)
        self.node.expect("kubectl logs web-2 -c muster", "the peer uses the key")
        self.node.run("\n".join([update_secret, restart, ROLLOUT]))
        self.expect_instances(3)
