"""Runs the body of each POST as a statement in one Spark session, and answers with its rows or its error as JSON.

Usage: spark_server.py PORT SETTING=VALUE...
"""

import json
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer

from py4j.protocol import Py4JError
from pyspark.errors import PySparkException
from pyspark.sql import SparkSession

SETTINGS = dict(argument.split("=", 1) for argument in sys.argv[2:])
SPARK = SparkSession.builder.master("local[2]").config(map=SETTINGS).enableHiveSupport().getOrCreate()


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        statement = self.rfile.read(int(self.headers["Content-Length"])).decode()
        try:
            reply = json.dumps({"rows": SPARK.sql(statement).collect()}, default=str)
        except (PySparkException, Py4JError) as error:
            reply = json.dumps({"error": str(error)})
        self.send_response(200)
        self.end_headers()
        self.wfile.write(reply.encode())


HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
