"""The part of WebHDFS that Skep uses, in memory. One server is both NameNode and DataNode."""

import itertools
import json
import posixpath
import ssl
import time
from dataclasses import dataclass, field
from urllib.parse import quote, urlencode

from mock_server import MockServer, Reply, Request

PAGE_SIZE = 50
TOKEN = "secret-delegation-token"
file_ids = itertools.count(1)


@dataclass
class Node:
    data: bytes | None  # None for a directory
    permission: str = "755"
    owner: str = "hive"
    unreported: int = 0  # bytes that an open writer has flushed, which the NameNode does not know of
    id: int = field(default_factory=lambda: next(file_ids))
    written: float = field(default_factory=time.time)

    def status(self, name: str) -> dict[str, object]:
        return {"pathSuffix": name, "type": "DIRECTORY" if self.data is None else "FILE", "fileId": self.id,
                "length": len(self.data or b"") - self.unreported, "permission": self.permission,
                "owner": self.owner, "modificationTime": int(self.written * 1000)}


def json_reply(status: int = 200, **fields: object) -> Reply:
    return Reply(status, json.dumps(fields).encode())


def hdfs_error(exception: str, message: str = "", status: int = 403) -> Reply:
    return json_reply(status, RemoteException={"exception": exception, "message": message})


NOT_FOUND = hdfs_error("FileNotFoundException", status=404)


class MockWebHdfs(MockServer):
    def __init__(self, tls: ssl.SSLContext | None = None) -> None:
        self.nodes = {"/": Node(None)}
        super().__init__(tls)

    def serve(self, request: Request) -> Reply:
        path = request.path.removeprefix("/webhdfs/v1")
        operation = request.query["op"]
        if operation in ("OPEN", "CREATE") and "delegation" not in request.query:
            query = urlencode({**request.query, "delegation": TOKEN})
            return Reply(307, headers={"Location": f"{self.url}{quote(request.path)}?{query}"})
        if path not in self.nodes and operation not in ("CREATE", "MKDIRS"):
            return json_reply(boolean=False) if operation == "DELETE" else NOT_FOUND
        reply: Reply = getattr(self, operation.lower())(path, request)
        return reply

    def below(self, path: str) -> list[str]:
        return [other for other in self.nodes if other.startswith(path.rstrip("/") + "/") and other != path]

    def getfilestatus(self, path: str, _: Request) -> Reply:
        return json_reply(FileStatus=self.nodes[path].status(""))

    def liststatus_batch(self, path: str, request: Request) -> Reply:
        children = {posixpath.basename(other): other for other in self.below(path) if posixpath.dirname(other) == path}
        names = sorted(name for name in children if name > request.query.get("startAfter", ""))
        page = [self.nodes[children[name]].status(name) for name in names[:PAGE_SIZE]]
        if self.nodes[path].data is not None:
            page = [self.nodes[path].status("")]
        return json_reply(DirectoryListing={"partialListing": {"FileStatuses": {"FileStatus": page}},
                                            "remainingEntries": len(names[PAGE_SIZE:])})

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
        self.nodes[path].owner = request.query["owner"]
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
