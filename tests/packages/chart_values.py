"""Checks that the chart either renders a value correctly, or refuses it with an error that names it. It needs helm."""

import subprocess
import unittest
from typing import Any

import tomllib
from chart import CHART, of_kind, pods, render


def config_of(role: str, values: str) -> dict[str, Any]:
    return tomllib.loads(of_kind(render(values=values), "ConfigMap")[role]["data"]["cluster.toml"])


class Values(unittest.TestCase):
    def test_an_invalid_value_is_refused_with_its_name_in_the_error(self) -> None:
        mistakes = {
            "certmanager: {enabled: true}": "certmanager",
            "router: {replicaCount: 2}": "replicaCount",
            "node: {affinity: {}}": "affinity",
            "operator: {secret: own}": "secret",
            "worker: {resources: {limit: {memory: 1Gi}}}": "limit",
            'networkPolicy: {enabled: "false"}': "networkPolicy.enabled",
            "node: {replicas: null}": "replicas",
            "image: {tag: 1.10}": "image.tag",
            "image: {tag: 1.0}": "image.tag",
            "image: {tag: 1234e56}": "image.tag",
            "worker: {config: {push: {templates: {no: {default: {message: Ny}}}}}}": "worker.config.push.templates",
            "config: {join: {host: a.example}}": "join.host",
            "backup: {keep: 0}": "backup.keep",
            'backup: {claim: ""}': "backup.claim",
            'backup: {image: ""}': "backup.image",
        }
        for values, name in mistakes.items():
            with self.subTest(values):
                with self.assertRaises(subprocess.CalledProcessError) as refused:
                    render(values=values)
                # Helm 3 writes a.b, and Helm 4 /a/b.
                self.assertRegex(refused.exception.stderr.partition("Error:")[2], name)

    def test_unambiguous_alternative_forms_of_values_are_accepted(self) -> None:
        resources = render(
            values="""
            global: {region: eu}
            enabled: true
            x-pool: &pool {pool: chat, emptied: null}
            image: {tag: 20261229}
            node: {replicas: "5", nodeSelector: *pool, env: null, storage: {className: "1"}}
            router: {replicas: null, autoscaling: {enabled: false}, resources: null}
            operator: {verify: false}
            networkPolicy: {enabled: "true"}
            backup: null
            """
        )
        [nodes] = [it["spec"] for it in of_kind(resources, "StatefulSet").values()]
        self.assertEqual(nodes["replicas"], 5)
        self.assertEqual(nodes["volumeClaimTemplates"][0]["spec"]["storageClassName"], "1")
        self.assertEqual(nodes["template"]["spec"]["nodeSelector"], {"pool": "chat"})
        self.assertEqual(nodes["template"]["spec"]["containers"][0]["image"], "registry.example/tertulia:20261229")
        self.assertEqual(list(of_kind(resources, "CronJob")), ["restore-point"])
        self.assertEqual(list(of_kind(resources, "NetworkPolicy")), ["ingress"])

    def test_a_role_overrides_the_common_config_which_overrides_the_defaults(self) -> None:
        common = "config: {router: {trusted_proxies: [192.168.7.0/24], drain_ms: 90000}}\n"
        given = {"trusted_proxies": ["192.168.7.0/24"], "drain_ms": 90000}
        cases = {
            "": {"trusted_proxies": ["10.0.0.0/8"], "drain_ms": 35000},
            common: given,
            common + "router: {config: {router: {trusted_proxies: []}}}": given | {"trusted_proxies": []},
            common + "router: {config: {router: {trusted_proxies: null}}}": given,
            "router: {config: {router: {trusted_proxies: null}}}": {"drain_ms": 35000},
        }
        for values, expected in cases.items():
            self.assertEqual(config_of("router", values)["router"], expected, values)

    def test_nulls_are_left_out(self) -> None:
        config = config_of(
            "worker", "config: {tls: null, push: {link_scheme: null}, profiles: {picture_hosts: [a, null]}}"
        )
        self.assertEqual([config["profiles"], config["tls"]["dir"]], [{"picture_hosts": ["a"]}, "/etc/tertulia-pki"])

    def test_a_secret_and_its_file_replace_each_other_but_a_list_and_its_file_add_up(self) -> None:
        config = config_of(
            "router",
            """
            config: {moderation: {lists: {a: {words: [b]}}}, desk: {session_key_file: c}}
            router: {config: {redis: {url_file: d}, moderation: {lists: {a: {words_file: e}}}, desk: {session_key: f}}}
            """,
        )
        self.assertEqual([config["redis"], config["desk"]], [{"url_file": "d"}, {"session_key": "f"}])
        self.assertEqual(config["moderation"]["lists"]["a"], {"words": ["b"], "words_file": "e"})

    def test_the_default_of_the_redis_url_gives_way_to_its_file(self) -> None:
        values = "--set=image.repository=a,store.dsn=b,config.redis.url_file=c"
        text = subprocess.run(["helm", "template", CHART, values], capture_output=True, text=True, check=True).stdout
        self.assertEqual({it.strip() for it in text.splitlines() if '"redis".' in it}, {'"redis"."url_file" = "c"'})

    def test_pods_follow_the_drain_time_and_the_zone_in_their_config(self) -> None:
        changed = pods(render(values="config: {router: {drain_ms: 90000}, node: {drain_ms: 70000}, join: {zone: a}}"))
        [router, node] = [changed[role]["spec"] for role in ["router", "node"]]
        self.assertEqual([it["terminationGracePeriodSeconds"] for it in [router, node]], [120, 100])
        self.assertEqual(router["containers"][0]["lifecycle"]["preStop"]["exec"]["command"][0], "sleep")
        self.assertNotIn("--zone", node["containers"][0]["args"][-1])

    def test_a_load_balancer_keeps_addresses_and_the_ingress_hides_health(self) -> None:
        resources = render("service.type=LoadBalancer")
        services = {name: it["spec"] for name, it in of_kind(resources, "Service").items()}
        self.assertEqual(services["tertulia"]["externalTrafficPolicy"], "Local")
        paths = of_kind(resources, "Ingress")["tertulia"]["spec"]["rules"][0]["http"]["paths"]
        reached = {}
        for path in paths:
            selector = services[path["backend"]["service"]["name"].removeprefix("tertulia-")]["selector"]
            reached[path["path"]] = [
                name for name, pod in pods(resources).items() if selector.items() <= pod["metadata"]["labels"].items()
            ]
        self.assertEqual(reached, {"/health": [], "/": ["router"]})
