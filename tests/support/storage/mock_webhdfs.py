"""The part of WebHDFS that Skep uses, in memory. By default one server is both NameNode and DataNode."""

import itertools
import json
import posixpath
import ssl
import time
from dataclasses import dataclass, field
from urllib.parse import quote, urlencode

from tests.support.storage.mock_server import MockServer, Reply, Request

PAGE_SIZE = 50
TOKEN = "secret-delegation-token"
file_ids = itertools.count(1)


@dataclass
class Node:
    data: bytes | None  # None for a directory
    permission: str = "755"
    owner: str = "hive"
    group: str = "hadoop"
    acl: tuple[str, ...] = ()
    unreported: int = 0  # bytes that an open writer has flushed, which the NameNode does not know of
    id: int = field(default_factory=lambda: next(file_ids))
    written: float = field(default_factory=time.time)

    def status(self, name: str) -> dict[str, object]:
        return {"pathSuffix": name, "type": "DIRECTORY" if self.data is None else "FILE", "fileId": self.id,
                "length": len(self.data or b"") - self.unreported, "permission": self.permission,
                "owner": self.owner, "group": self.group, "aclBit": bool(self.acl),
                "modificationTime": int(self.written * 1000)}


def json_reply(status: int = 200, **fields: object) -> Reply:
    return Reply(status, json.dumps(fields).encode())


def hdfs_error(exception: str, message: str = "", status: int = 403) -> Reply:
    return json_reply(status, RemoteException={"exception": exception, "message": message})


NOT_FOUND = hdfs_error("FileNotFoundException", status=404)


class MockWebHdfs(MockServer):
    def __init__(self, tls: ssl.SSLContext | None = None, host: str = "127.0.0.1") -> None:
        self.nodes = {"/": Node(None)}
        self.state = "active"  # or "standby", or "observer", which answers reads from its own `nodes`
        self.pages = {"/isActive", "/jmx"}  # Hadoop 2 lacks the first
        self.kerberos = False  # issue delegation tokens; tickets are not checked
        self.tokens: dict[str, bool] = {}  # all that were issued, and whether they are valid
        super().__init__(tls, host)
        self.data_nodes = {host: self.url}  # by IP address, the nearest first

    def serve(self, request: Request) -> Reply:
        if not request.path.startswith("/webhdfs/v1"):
            return self.serve_page(request.path)
        path = request.path.removeprefix("/webhdfs/v1")
        operation = request.query["op"]
        if "namenoderpcaddress" not in request.query and (early := self.check_or_redirect(path, request)):
            return early
        if path not in self.nodes and operation not in ("CREATE", "MKDIRS", "GETDELEGATIONTOKEN"):
            return json_reply(boolean=False) if operation == "DELETE" else NOT_FOUND
        reply: Reply = getattr(self, operation.lower())(path, request)
        return reply

    def serve_page(self, page: str) -> Reply:
        if page not in self.pages:
            return Reply(404)
        if page == "/jmx":
            return json_reply(beans=[{"State": self.state}])
        return Reply(200 if self.state == "active" else 405, headers={"Connection": "close"})

    def check_or_redirect(self, path: str, request: Request) -> Reply | None:
        """The NameNode's part of a request."""
        query = request.query
        reads = request.method == "GET" and query["op"] != "GETDELEGATIONTOKEN"
        if self.state == "standby" or (self.state == "observer" and not reads):
            return hdfs_error("StandbyException")
        if "delegation" in query and not self.tokens.get(query["delegation"]):
            return hdfs_error("SecurityException", "Failed to obtain user group information: "
                              "org.apache.hadoop.security.token.SecretManager$InvalidToken: Token has expired")
        if query["op"] not in ("OPEN", "CREATE"):
            return None
        if query["op"] == "OPEN" and path not in self.nodes:
            return NOT_FOUND
        excluded = query.get("excludedatanodes", "").split(",")
        url = next((url for address, url in self.data_nodes.items() if address not in excluded), None)
        if url is None:
            return hdfs_error("IOException", "No active nodes contain this block")
        query = {**query, "namenoderpcaddress": "namenode"}
        if self.kerberos and "delegation" not in query:
            query["delegation"] = self.issue_token()
        return Reply(307, headers={"Location": f"{url}{quote(request.path)}?{urlencode(query)}"})

    def issue_token(self) -> str:
        token = f"{TOKEN}-{len(self.tokens)}"
        self.tokens[token] = True
        return token

    def getdelegationtoken(self, _path: str, _: Request) -> Reply:
        return json_reply(Token={"urlString": self.issue_token()} if self.kerberos else None)

    def below(self, path: str) -> list[str]:
        return [other for other in self.nodes if other.startswith(path.rstrip("/") + "/") and other != path]

    def getfilestatus(self, path: str, _: Request) -> Reply:
        return json_reply(FileStatus=self.nodes[path].status(""))

    def statuses(self, path: str) -> list[dict[str, object]]:
        if self.nodes[path].data is not None:
            return [self.nodes[path].status("")]
        children = sorted(other for other in self.below(path) if posixpath.dirname(other) == path)
        return [self.nodes[child].status(posixpath.basename(child)) for child in children]

    def liststatus(self, path: str, _: Request) -> Reply:
        return json_reply(FileStatuses={"FileStatus": self.statuses(path)})

    def liststatus_batch(self, path: str, request: Request) -> Reply:
        after = request.query.get("startAfter")
        rest = [status for status in self.statuses(path) if not after or str(status["pathSuffix"]) > after]
        return json_reply(DirectoryListing={"partialListing": {"FileStatuses": {"FileStatus": rest[:PAGE_SIZE]}},
                                            "remainingEntries": len(rest[PAGE_SIZE:])})

    def open(self, path: str, request: Request) -> Reply:
        data = self.nodes[path].data or b""
        offset = int(request.query.get("offset", 0))
        return Reply(body=data[offset : offset + int(request.query.get("length", len(data)))])

    def create(self, path: str, request: Request) -> Reply:
        """Like HDFS, keeps what has arrived of an interrupted upload."""
        if path in self.nodes and request.query.get("overwrite") != "true":
            return hdfs_error("FileAlreadyExistsException")
        if request.query.get("createparent") != "false":
            self.mkdirs(posixpath.dirname(path), request)
        if posixpath.dirname(path) not in self.nodes:
            return NOT_FOUND
        self.nodes[path] = Node(request.body, request.query.get("permission", "644"))
        return Reply(201)

    def mkdirs(self, path: str, request: Request) -> Reply:
        while path not in self.nodes:
            self.nodes[path] = Node(None, request.query.get("permission", "755"))
            path = posixpath.dirname(path)
        return json_reply(boolean=True)

    def setowner(self, path: str, request: Request) -> Reply:
        node = self.nodes[path]
        node.owner, node.group = request.query.get("owner", node.owner), request.query.get("group", node.group)
        return Reply()

    def setpermission(self, path: str, request: Request) -> Reply:
        self.nodes[path].permission = request.query["permission"]
        return Reply()

    def getaclstatus(self, path: str, _: Request) -> Reply:
        return json_reply(AclStatus={"entries": self.nodes[path].acl})

    def modifyaclentries(self, path: str, request: Request) -> Reply:
        self.nodes[path].acl += tuple(request.query["aclspec"].split(","))
        return Reply()

    def removeacl(self, path: str, _: Request) -> Reply:
        self.nodes[path].acl = ()
        return Reply()

    def rename(self, path: str, request: Request) -> Reply:
        target = request.query["destination"]
        if target in self.nodes:
            return hdfs_error("FileAlreadyExistsException")
        if posixpath.dirname(target) not in self.nodes:
            return NOT_FOUND
        for old in [path, *self.below(path)]:
            self.nodes[target + old.removeprefix(path)] = self.nodes.pop(old)
        return Reply()

    def delete(self, path: str, request: Request) -> Reply:
        if self.below(path) and request.query.get("recursive") != "true":
            return hdfs_error("PathIsNotEmptyDirectoryException")
        for old in [path, *self.below(path)]:
            del self.nodes[old]
        return json_reply(boolean=True)


class MockRouter(MockWebHdfs):
    def liststatus_batch(self, _path: str, _: Request) -> Reply:
        return hdfs_error("UnsupportedOperationException", "op=LISTSTATUS_BATCH is not supported", 400)


class MockHttpFs(MockWebHdfs):
    """A gateway: it transfers the data itself, and ignores the options that it does not know."""

    def serve_page(self, page: str) -> Reply:
        return json_reply(beans=[]) if page == "/jmx" else Reply(404)

    def check_or_redirect(self, _path: str, request: Request) -> Reply | None:
        if request.query["op"] == "CREATE" and "data" not in request.query:
            query = urlencode({**request.query, "data": "true"})
            return Reply(307, headers={"Location": f"{self.url}{quote(request.path)}?{query}"})
        request.query = {"overwrite": "true", **request.query, "createparent": "true"}
        return None

    def rename(self, path: str, request: Request) -> Reply:
        if request.query["destination"] in self.nodes:
            request.query["destination"] += "/" + posixpath.basename(path)
        return json_reply(boolean=super().rename(path, request).status == 200)
