"""TLS, tokens, roles and wrong settings."""

from tests.support.daemon.certificates import make_certificate
from tests.support.harness import SKEPCTL
from tests.support.launcher import run
from tests.support.ports import free_port
from tests.support.python.spark_harness import SparkTest, new_session


class Secure(SparkTest):
    @classmethod
    def start_daemon(cls):
        for name, issuer in ("ca", None), ("stranger", None), ("server", "ca"), ("carol", "ca"):
            make_certificate(cls.home, name, issuer)
        for role in "reader", "writer":
            token = run([SKEPCTL, "token", "create", role, "--role", role, "--file", cls.home / "tokens"])
            (cls.home / role).write_text(token.stdout)
        cls.daemon_options = ("--auth.enabled=true", f"--auth.token-file={cls.home}/tokens", "--auth.readers=carol",
                              f"--tls.cert-file={cls.home}/server.crt", f"--tls.key-file={cls.home}/server.key",
                              f"--tls.client-ca-file={cls.home}/ca.crt")
        super().start_daemon()

    def connect(self, **options):
        files = {name: self.home / value for name, value in options.items() if name.startswith(("tls", "token"))}
        self.spark = new_session(**{"endpoint": f"127.0.0.1:{free_port()}, {self.tcp()}", "timeout": "1s", **options, **files})

    def test_roles(self):
        table, tls = self.table("(k int)"), {"tls_ca": "ca.crt", "tls_cert": "carol.crt", "tls_key": "carol.key"}
        self.connect(**tls, token_file="writer")
        self.sql(f"INSERT INTO {table} VALUES (1)")
        self.refuses("operator role", f"DROP TABLE {table}")
        for more in {}, {"token_file": "reader"}:
            self.connect(**tls, **more)
            self.assert_both_read(table, [(1,)])
            self.refuses("writer role", f"UPDATE {table} SET k = 2")

    def test_wrong_settings(self):
        for message, options in [("tls_ca is set exactly if", {}), ("certification path", {"tls_ca": "stranger.crt"}),
                                 ("correct the setting tls_ca", {"tls_ca": "absent"}), ("no setting .*tokenfile", {"tokenfile": "x"}),
                                 ("not HOST:PORT", {"endpoint": self.env["SKEP_ENDPOINT"]}),
                                 ("without TLS", {"endpoint": "skep.invalid:7083", "token_file": "reader"})]:
            with self.subTest(message):
                self.connect(**options)
                self.refuses(message, "SELECT * FROM d.t")
