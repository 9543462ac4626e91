"""A Flask application whose Service is in use before gunicorn --preload forks its workers."""

import os
from typing import Any

from flask import Flask, Response
from wamp_service import Service

service = Service()
app = Flask(__name__)
preloaded = service.sync.call("com.billing.echo", "preloaded", timeout=600)["args"]


@app.get("/")
def index() -> dict[str, Any]:
    service.sync.publish("com.news", os.getpid())
    return {"pid": os.getpid(), "args": preloaded + service.sync.call("com.billing.echo", "worker", timeout=600)["args"]}


@app.get("/count")
def count() -> Response:
    return Response(f"{item}\n" for item in service.sync.stream("com.billing.count", 3))
