"""Writes a container's files as a kubelet or Docker would, and prints its arguments for `buildah run`, one per line.

    containers.py pod NAME IP      a pod of the chart, such as node-0. Secrets are folders in ./secrets
                                   NAME.init is its init container
    containers.py service NAME IP  a service of compose.yaml. The bucket is conda-forge's SeaweedFS

All containers share one network here, so each listens on its own address of the loopback network.
"""

import os
import shutil
import sys
from pathlib import Path

from chart import of_kind, pods, render
from compose import TOOLS, resolve


def pod(name: str, ip: str) -> tuple[dict[Path, str], dict[str, str], list[str]]:
    resources = render()
    name, _, part = name.partition(".")
    spec = pods(resources)[name.rstrip("-0123456789")]["spec"]
    [container], volumes = spec["initContainers" if part else "containers"], {it["name"]: it for it in spec["volumes"]}
    claims = {key for key, it in volumes.items() if "persistentVolumeClaim" in it}
    mounts = {
        Path("claims" if it["name"] in claims else name, it["name"]): it["mountPath"]
        for it in container["volumeMounts"]
    }
    for folder in mounts:
        folder.mkdir(parents=True, exist_ok=True)
        volume = volumes.get(folder.name, {})
        if "configMap" in volume:
            for file, text in of_kind(resources, "ConfigMap")[volume["configMap"]["name"].removeprefix("tertulia-")][
                "data"
            ].items():
                (folder / file).write_text(text)
        elif "secret" in volume:
            secret = Path("secrets", volume["secret"]["secretName"])
            for item in volume["secret"].get("items", [{"key": it.name, "path": it.name} for it in secret.iterdir()]):
                shutil.copyfile(secret / item["key"], folder / item["path"])
    fields = {"metadata.name": f"tertulia-{name}", "status.podIP": ip}
    variables = {
        it["name"]: it["value"] if "value" in it else fields.get(it["valueFrom"]["fieldRef"]["fieldPath"], "")
        for it in container.get("env", [])
    }
    command = container.get("command", []) + container.get("args", [])
    return mounts, variables, [it.replace("$(POD_IP)", ip) for it in command]


def service(name: str, _ip: str) -> tuple[dict[Path, str], dict[str, str], list[str]]:
    compose = resolve(os.environ.get("TERTULIA_LAN"))
    own = compose["services"][name]
    mounts = {Path("compose", it["source"]): it["target"] for it in own["volumes"]}
    for folder in mounts:
        folder.mkdir(parents=True, exist_ok=True)
    for config in own.get("configs", []):
        folder, target = Path("compose", config["source"]), Path(config["target"])
        folder.mkdir(exist_ok=True)
        (folder / target.name).write_text(compose["configs"][config["source"]]["content"])
        mounts[folder] = str(target.parent)
    # Compose prints a literal $ as $$.
    command = [word.replace("$$", "$") for word in (own.get("entrypoint") or []) + own["command"]]
    return mounts, own.get("environment", {}), command


if __name__ == "__main__":
    kind, name, ip = sys.argv[1:]
    mounts, variables, command = {"pod": pod, "service": service}[kind](name, ip)
    variables |= {"TERTULIA__JOIN__LISTEN": ip, "TERTULIA__JOIN__CLIENT_ADDRESS": f"{ip}:8001"}
    for folder, path in mounts.items():
        shutil.chown(folder, 10001, 10001)
        print(f"--volume={folder.resolve()}:{path}")
    if name == "bucket":
        print(f"--volume={TOOLS}:/usr/local/bin:ro")
    print(*(f"--env={key}={value}" for key, value in variables.items()), "--", *command, sep="\n")
