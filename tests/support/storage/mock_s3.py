"""The part of S3 that Skep uses, in memory, with one bucket. Signatures are not checked."""

import base64
import hashlib
import itertools
import ssl
import time
from dataclasses import replace
from email.utils import formatdate
from urllib.parse import unquote
from xml.etree import ElementTree
from xml.sax.saxutils import escape

from tests.support.storage.mock_server import MockServer, Reply, Request

BUCKET = "skep"
PAGE_SIZE = 50
ETAG = {"ETag": '"0"'}
ALGORITHM, KMS_KEY = "x-amz-server-side-encryption", "x-amz-server-side-encryption-aws-kms-key-id"
# What arrives when S3 has sent the status of a long operation and then gives up.
NO_RESULT = Reply(body=b'<?xml version="1.0" encoding="UTF-8"?>\n   ')


def element(name: str, *children: str, **fields: object) -> str:
    texts = (f"<{key}>{escape(str(value))}</{key}>" for key, value in fields.items())
    return f"<{name}>{''.join(texts)}{''.join(children)}</{name}>"


def document(name: str, *children: str, **fields: object) -> Reply:
    return Reply(body=element(name, *children, **fields).encode())


def s3_error(status: int, code: str, message: str = "") -> Reply:
    return Reply(status, element("Error", Code=code, Message=message or code).encode())


def etag_of(data: bytes) -> str:
    return f'"{hash(data) % 2**64:x}"'


def encryption_of(request: Request) -> dict[str, str]:
    return {name: request.headers[name] for name in (ALGORITHM, KMS_KEY) if name in request.headers}


def source_of(request: Request) -> str:
    return unquote(request.headers["x-amz-copy-source"]).lstrip("/").partition("/")[2]


def creates_object(request: Request) -> bool:
    return (request.method, "uploads" in request.query, "uploadId" in request.query) in (
        ("PUT", False, False), ("POST", True, False))


def find_protocol_error(request: Request) -> Reply | None:
    md5 = base64.b64encode(hashlib.md5(request.body).digest()).decode()
    if request.headers.get("content-md5", None if "delete" in request.query else md5) != md5:
        return s3_error(400, "BadDigest")
    if encryption_of(request) and not creates_object(request):
        return s3_error(400, "InvalidArgument", "this operation takes no encryption header")
    return None


class MockS3(MockServer):
    def __init__(self, tls: ssl.SSLContext | None = None) -> None:
        self.objects: dict[str, tuple[bytes, float]] = {}  # with the time of writing
        self.uploads: dict[str, tuple[str, dict[int, bytes]]] = {}  # key and parts, by upload id
        self.upload_ids = itertools.count()
        self.encryption: dict[str, dict[str, str]] = {}  # the headers that each key was last written with
        self.storage_class = ""  # of all objects; S3 does not name the standard one
        self.region = ""  # if set, requests must be signed for it
        self.versioning = ""  # or "Enabled" or "Suspended"; only reported
        # The policy.
        self.tells_retention = True
        self.granted_prefix = ""
        self.required_encryption: dict[str, str] = {}
        super().__init__(tls)

    def dispatch(self, line: str, request: Request) -> Reply | None:
        """A bare 404 for a fault stays as a proxy would send it."""
        reply = super().dispatch(line, request)
        if reply and (reply.status != 404 or reply.body):
            return replace(reply, headers=reply.headers | {"x-amz-request-id": "0"})
        return reply

    def serve(self, request: Request) -> Reply | None:
        bucket, _, key = request.path[1:].partition("/")
        if not request.complete:
            return None
        if bucket != BUCKET:
            return s3_error(404, "NoSuchBucket")
        if self.region and f"/{self.region}/s3/" not in request.headers.get("authorization", ""):
            named = {} if key and request.method == "HEAD" else {"x-amz-bucket-region": self.region}
            return Reply(301, s3_error(301, "PermanentRedirect").body, named)
        if error := find_protocol_error(request):
            return error
        if not self.is_allowed(request, key):
            return s3_error(403, "AccessDenied")
        if creates_object(request):
            self.encryption[key] = encryption_of(request)
        if "uploads" in request.query or "uploadId" in request.query:
            return self.serve_upload(request, key)
        return self.serve_object(request, key) if key else self.serve_bucket(request)

    def is_allowed(self, request: Request, key: str) -> bool:
        if creates_object(request) and self.required_encryption not in ({}, encryption_of(request)):
            return False
        if key and request.method in ("GET", "HEAD") and key not in self.objects:
            return not self.granted_prefix  # only those who may list the bucket learn that a key is missing
        return "delete" in request.query or (key or request.query.get("prefix", "")).startswith(self.granted_prefix)

    def serve_bucket(self, request: Request) -> Reply:
        if "versioning" in request.query:
            status = element("Status", self.versioning) if self.versioning else ""
            return document("VersioningConfiguration", status) if self.tells_retention else s3_error(403, "AccessDenied")
        if "delete" in request.query:
            keys = [key.text or "" for key in ElementTree.fromstring(request.body).iterfind(".//{*}Key")]
            refused = [key for key in keys if not key.startswith(self.granted_prefix)]
            for key in set(keys) - set(refused):
                self.objects.pop(key, None)
            return document("DeleteResult", *(element("Error", Key=key, Code="AccessDenied") for key in refused))
        return self.list_objects(request.query) if request.method == "GET" else Reply()

    def list_objects(self, query: dict[str, str]) -> Reply:
        prefix = query.get("prefix", "")
        sizes = {}  # None for a common prefix
        for key, (data, _) in self.objects.items():
            if not key.startswith(prefix):
                continue
            if query.get("delimiter") and (slash := key.find("/", len(prefix))) >= 0:
                sizes[key[: slash + 1]] = None
            else:
                sizes[key] = len(data)
        names = sorted(name for name in sizes if name > query.get("continuation-token", query.get("start-after", "")))
        page = names[: min(PAGE_SIZE, int(query.get("max-keys", PAGE_SIZE)))]
        more = {"IsTruncated": "true", "NextContinuationToken": page[-1]} if page != names else {}
        entries = (element("CommonPrefixes", Prefix=name) if sizes[name] is None else element("Contents", Key=name, Size=sizes[name])
                   for name in page)
        return document("ListBucketResult", *entries, KeyCount=len(page), **more)

    def serve_object(self, request: Request, key: str) -> Reply:
        if request.method == "DELETE":
            self.objects.pop(key, None)
            return Reply(204)
        if request.method == "PUT":
            return self.put_object(request, key)
        if key not in self.objects:
            return s3_error(404, "NoSuchKey")
        data, written = self.objects[key]
        headers = {"Last-Modified": formatdate(written, usegmt=True), "ETag": etag_of(data), **self.encryption.get(key, {})}
        headers |= {"x-amz-storage-class": self.storage_class} if self.storage_class else {}
        if "range" not in request.headers:
            return Reply(200, data, headers)
        start, end = request.headers["range"].removeprefix("bytes=").split("-")
        first, last = int(start), min(int(end or len(data)), len(data) - 1)
        if first > last:
            return s3_error(416, "InvalidRange")
        return Reply(206, data[first : last + 1], {"Content-Range": f"bytes {first}-{last}/{len(data)}", **headers})

    def put_object(self, request: Request, key: str) -> Reply:
        if "x-amz-copy-source" not in request.headers:
            self.objects[key] = request.body, time.time()
            return Reply(headers=ETAG)
        if (source := source_of(request)) not in self.objects:
            return s3_error(404, "NoSuchKey")
        self.objects[key] = self.objects[source][0], time.time()
        return document("CopyObjectResult", **ETAG)

    def put_part(self, request: Request, parts: dict[int, bytes]) -> Reply:
        number = int(request.query["partNumber"])
        if "x-amz-copy-source" not in request.headers:
            parts[number] = request.body
            return Reply(headers=ETAG)
        if (source := source_of(request)) not in self.objects:
            return s3_error(404, "NoSuchKey")
        data = self.objects[source][0]
        if request.headers.get("x-amz-copy-source-if-match", etag_of(data)) != etag_of(data):
            return s3_error(412, "PreconditionFailed")
        if wanted := request.headers.get("x-amz-copy-source-range"):
            first, last = map(int, wanted.removeprefix("bytes=").split("-"))
            if len(data) <= 5 << 20 or last >= len(data):
                return s3_error(400, "InvalidRequest", "the source is not supported as a byte-range copy source")
            data = data[first : last + 1]
        parts[number] = data
        return document("CopyPartResult", **ETAG)  # the ETag is in no header

    def serve_upload(self, request: Request, key: str) -> Reply:
        if request.method == "GET":
            found = (element("Upload", Key=name, UploadId=upload) for upload, (name, _) in self.uploads.items()
                     if name.startswith(request.query.get("prefix", "")))
            return document("ListMultipartUploadsResult", *found)
        if "uploads" in request.query:
            upload = str(next(self.upload_ids))
            self.uploads[upload] = key, {}
            return document("InitiateMultipartUploadResult", UploadId=upload)
        upload = request.query["uploadId"]
        if upload not in self.uploads:
            return s3_error(404, "NoSuchUpload")
        if request.method == "PUT":
            return self.put_part(request, self.uploads[upload][1])
        parts = self.uploads.pop(upload)[1]
        if request.method == "DELETE":
            return Reply(204)
        numbers = (int(part.text or 0) for part in ElementTree.fromstring(request.body).iterfind(".//{*}PartNumber"))
        self.objects[key] = b"".join(parts[number] for number in numbers), time.time()
        return document("CompleteMultipartUploadResult", Key=key, **ETAG)
