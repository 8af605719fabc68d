# SPDX-License-Identifier: Apache-2.0
"""A real Kubernetes control plane, and a stand-in for the kubelet that runs its pods."""

import base64
import http.client
import itertools
import json
import os
import re
import socket
import ssl
from pathlib import Path

from harness.tools.packages import from_conda_forge, run, succeed
from harness.wait import eventually

from .network import Daemons

ROOT = Path(__file__).resolve().parents[3]
CHART = ROOT / "deploy/helm/ambient-vcp"
BRIDGE = "198.51.100.1"


def kubernetes_programs():
    return from_conda_forge("kubernetes", "kubernetes-server=1.34.3", "kubernetes-client=1.34.3",
                            "etcd=3.4.16", "kubernetes-helm=4.2.0")


class ControlPlane:
    """Needs a private network. Its controllers create pods, but nothing runs them."""

    def __init__(self, programs, directory):
        self.programs = programs
        self.env = {"PATH": os.environ["PATH"], "HOME": str(directory),
                    "KUBECONFIG": str(directory / "config")}
        self.daemons = Daemons(directory, self.env)
        succeed("openssl", "genrsa", "-out", directory / "key")
        (directory / "tokens").write_text("secret,admin,1,system:masters\n")
        for change in ("set-cluster test --server=https://127.0.0.1:6443 "
                       "--insecure-skip-tls-verify", "set-credentials admin --token=secret",
                       "set-context test --cluster=test --user=admin", "use-context test"):
            self.kubectl("config", *change.split())
        self.daemons.start("etcd", programs / "etcd")
        self.daemons.start(
            "apiserver", programs / "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379",
            "--bind-address=127.0.0.1", "--advertise-address=192.0.2.1", "--cert-dir=.",
            "--endpoint-reconciler-type=none", "--token-auth-file=tokens",
            "--service-account-issuer=test", "--service-account-key-file=key",
            "--service-account-signing-key-file=key")
        eventually(lambda: run(programs / "kubectl", "get", "--raw=/readyz", env=self.env).stdout
                   == "ok", "the API server is ready", 180, interval=1)
        self.daemons.start(
            "controllers", programs / "kube-controller-manager", "--kubeconfig=config",
            "--leader-elect=false", "--secure-port=0",
            "--controllers=deployment,replicaset,statefulset,serviceaccount")

    def kubectl(self, *arguments):
        return succeed(self.programs / "kubectl", *arguments, env=self.env)

    def helm(self, *arguments):
        return run(self.programs / "helm", *arguments, env=self.env)


class Release:
    """The chart in a namespace that enforces `restricted`, with a kubelet for its pods.

    A pod gets a network, a user, variables, volumes and a read-only root as its specification and
    the image's Dockerfile say. This machine's /usr takes the place of the image.
    """

    addresses = (f"198.51.100.{number}" for number in itertools.count(2))

    def __init__(self, plane, namespace, bin_dir, directory):
        self.plane = plane
        self.namespace = namespace
        self.bin_dir = bin_dir
        self.directory = directory
        self.daemons = Daemons(directory)
        self.networks = {}  # The address of each pod, and the process that keeps its network.
        self.extra_mounts = []
        plane.kubectl("create", "namespace", namespace)
        plane.kubectl("label", "namespace", namespace,
                      "pod-security.kubernetes.io/enforce=restricted",
                      "pod-security.kubernetes.io/warn=restricted")

    def kubectl(self, *arguments):
        return self.plane.kubectl("--namespace", self.namespace, *arguments)

    def install(self, values, chart=CHART):
        """Installs or upgrades the chart, and returns its notes."""
        (self.directory / "values.json").write_text(json.dumps(values))
        done = self.plane.helm("upgrade", "--install", "vcp", chart, "--namespace", self.namespace,
                               "--values", self.directory / "values.json")
        assert (done.returncode, "PodSecurity" in done.stderr) == (0, False), done.stderr
        return done.stdout

    def create_secret(self, name, values):
        self.kubectl("create", "secret", "generic", name,
                     *(f"--from-literal={key}={value}" for key, value in values.items()))

    def get(self, *arguments):
        return json.loads(self.kubectl("get", *arguments, "--output=json"))

    def pods(self, component, count):
        """Waits until the API server has admitted that many pods, and returns them."""
        def admitted():
            found = self.get("pods", f"--selector=app.kubernetes.io/component={component}")["items"]
            return len(found) == count and found
        return eventually(admitted, f"{count} pods of {component}", 60, interval=0.5)

    def start(self, pod):
        """Runs the pod's init containers, and returns the process of its main one."""
        for container in pod["spec"].get("initContainers", []):
            succeed(*self._contained(pod, container, container["command"]))
        [container] = pod["spec"]["containers"]
        return self.daemons.start(pod["metadata"]["name"],
                                  *self._contained(pod, container, container["command"]))

    def execute(self, pod, *command):
        return succeed(*self._contained(pod, pod["spec"]["containers"][0], command))

    def passes(self, pod, probe):
        [container] = pod["spec"]["containers"]
        asked = container[probe]["httpGet"]
        [port] = [each["containerPort"] for each in container["ports"]
                  if each["name"] == asked["port"]]
        try:
            return self.request(pod, asked["scheme"], port, asked["path"])[0] == 200
        except OSError:
            return False

    def request(self, pod, scheme, port, target, headers=None):
        """Sends a GET as the kubelet does, without checking the certificate."""
        address, _ = self._network(pod)
        link = http.client.HTTPConnection(address, port, timeout=10)
        if scheme.lower() == "https":
            link = http.client.HTTPSConnection(address, port, timeout=10,
                                               context=ssl._create_unverified_context())
        link.request("GET", target, headers=headers or {})
        with link.getresponse() as answer:
            return answer.status, answer.read()

    def check_certificate(self, pod: dict[str, object], authority: str, host: str) -> None:
        """Connects under a name in the namespace, and trusts only that authority."""
        context = ssl.create_default_context(cadata=authority)
        with socket.create_connection((self._network(pod)[0], 8080), timeout=10) as link:
            context.wrap_socket(link, server_hostname=f"{host}.{self.namespace}.svc").close()

    def _network(self, pod):
        name = pod["metadata"]["name"]
        if name not in self.networks:
            address = next(self.addresses)
            keeper = self.daemons.start("network", "unshare", "--net", "sleep", "3600").pid
            eventually(lambda: os.readlink(f"/proc/{keeper}/ns/net")
                       != os.readlink("/proc/thread-self/ns/net"), "the pod has a network")
            succeed("sh", "-ec", f"""
                ip link add name pod{keeper} type veth peer name eth0 netns {keeper}
                ip link set pod{keeper} master pods up
                nsenter --target {keeper} --net sh -ec 'ip link set lo up
                    ip link set eth0 up; ip address add {address}/24 dev eth0'""")
            self.networks[name] = address, keeper
            with (self.directory / "hosts").open("a") as hosts:
                subdomain = pod["spec"].get("subdomain")
                hosts.write(f"{address} {name}.{subdomain}.{self.namespace}.svc\n")
        return self.networks[name]

    def _secret(self, name):
        return {key: base64.b64decode(value).decode()
                for key, value in self.get("secret", name)["data"].items()}

    def _variables(self, pod, container):
        program = container["image"].partition(":")[0]
        dockerfile = (ROOT / f"deploy/containers/{program}.Dockerfile").read_text()
        found = {"PATH": "/opt/bin:/usr/bin", "HOME": "/home/vcp"}
        found |= dict(re.findall(r"(\w+)=(\S+)", re.search("^ENV .*", dockerfile, re.M)[0]))
        for source in container.get("envFrom", []):
            found |= self._secret(source["secretRef"]["name"])
        fields = {"metadata.name": pod["metadata"]["name"], "spec.nodeName": "host-1"}
        for variable in container.get("env", []):
            match variable:
                case {"valueFrom": {"fieldRef": {"fieldPath": path}}}:
                    value = fields[path]
                case {"valueFrom": {"secretKeyRef": {"name": name, "key": key}}}:
                    value = self._secret(name)[key]
                case _:
                    value = re.sub(r"\$\((\w+)\)", lambda name: found[name[1]], variable["value"])
            found[variable["name"]] = value
        return found

    def _volume(self, pod, name):
        """Returns the folder of a volume, with the owner and the mode that a kubelet gives it."""
        folder = self.directory / pod["metadata"]["name"] / name
        if folder.exists():
            return folder
        folder.mkdir(parents=True)
        os.chown(folder, 0, pod["spec"]["securityContext"]["fsGroup"])
        [volume] = [each for each in pod["spec"]["volumes"] if each["name"] == name]
        folder.chmod(0o2775 if "persistentVolumeClaim" in volume else 0o2777)
        if "persistentVolumeClaim" in volume:
            (folder / "lost+found").mkdir(mode=0o700)
        if secret := volume.get("secret"):
            for key, value in self._secret(secret["secretName"]).items():
                (folder / f"..{key}").write_text(value)
                (folder / f"..{key}").chmod(secret["defaultMode"])
                (folder / key).symlink_to(f"..{key}")
        return folder

    def _contained(self, pod, container, command):
        _, keeper = self._network(pod)
        words = ["nsenter", f"--target={keeper}", "--net", "bwrap", "--die-with-parent",
                 "--unshare-uts", "--hostname", pod["metadata"]["name"], "--clearenv",
                 "--proc", "/proc", "--dev", "/dev", "--dir", "/opt", "--dir", "/var/lib"]
        for path in ("/usr", "/bin", "/lib", "/lib64", "/etc", "/sys"):
            words += ["--ro-bind-try", path, path]
        words += ["--ro-bind", self.bin_dir, "/opt/bin",
                  "--ro-bind", self.directory / "hosts", "/etc/hosts", *self.extra_mounts]
        for mount in container["volumeMounts"]:
            words += ["--ro-bind" if mount.get("readOnly") else "--bind",
                      self._volume(pod, mount["name"]), mount["mountPath"]]
        assert container["securityContext"]["readOnlyRootFilesystem"]
        for name, value in self._variables(pod, container).items():
            words += ["--setenv", name, value]
        user = pod["spec"]["securityContext"]
        return [*words, "--remount-ro", "/", "--chdir", "/", "setpriv", "--no-new-privs",
                f"--reuid={user['runAsUser']}", f"--regid={user['runAsGroup']}", "--clear-groups",
                "--pdeathsig=KILL", *command]


def create_bridge():
    """Creates the network that joins the pods and the test."""
    succeed("sh", "-ec", f"""ip link add name pods type bridge
        ip address add {BRIDGE}/24 dev pods; ip link set pods up""")
