"""The manifests fit the schema of Kubernetes' API, and skepd takes their settings. No cluster runs them."""

import tempfile
import unittest

import kubernetes_validate
import yaml
from bare_root import SOURCE, succeed

from tests.support.launcher import SKEPD, run


class Manifests(unittest.TestCase):
    def test_each(self):
        for name, daemons in ("single", 1), ("failover", 2):
            objects = list(yaml.safe_load_all(succeed("kubectl", "kustomize", SOURCE / "deploy/kubernetes" / name)))
            for one in objects:
                kubernetes_validate.validate(one, "1.34", strict=True)
            [settings] = [one["data"] for one in objects if one["kind"] == "ConfigMap"]
            daemon, _ = [one for one in objects if one["kind"] == "StatefulSet"]
            self.assertEqual((daemon["spec"]["replicas"], len(settings["SKEP_ENDPOINT"].split(","))), (daemons, daemons))
            with tempfile.TemporaryDirectory() as root, tempfile.TemporaryDirectory() as store:
                check = (SKEPD, "--check-config", "--warehouse.roots", root, "--store.path", f"{store}/skep.db")
                self.assertIn("auth.trusted", run(check, env=settings).stderr)
                succeed(*check, env=settings | {"SKEP_AUTH_TRUSTED": "10.244.0.0/16"})
            daemon["spec"]["replica"] = 1
            self.assertRaises(kubernetes_validate.ValidationError, kubernetes_validate.validate, daemon, "1.34", strict=True)
