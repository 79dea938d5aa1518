"""Validates the responses of drover's own routes against clients/api/openapi.json."""

import functools
import json
import re
from pathlib import Path

import jsonschema

FILE = Path(__file__).resolve().parents[3] / "clients/api/openapi.json"
other_builds = set()  # that the current test file has run; the responses of an earlier release can lack members


def strict(schema):
    """Returns the JSON Schema for one of OpenAPI 3.0, without references and without undeclared members."""
    if "$ref" in schema:
        return strict(document()["components"]["schemas"][schema["$ref"].rsplit("/", 1)[1]])
    result = dict(schema)
    for key in ("items", "additionalProperties"):
        if key in schema:
            result[key] = strict(schema[key])
    if "properties" in schema:
        result["properties"] = {name: strict(each) for name, each in schema["properties"].items()}
        result["additionalProperties"] = False
    return {"anyOf": [result, {"type": "null"}]} if schema.get("nullable") else result


@functools.cache
def document():
    return json.loads(FILE.read_text())


def pattern_of(method, path):
    """Returns the documented path that serves the request, or None. A literal segment wins over a parameter."""
    path = re.sub(r"^/v[0-9.]+/", "/", path.split("?")[0])
    found = [each for each, operations in document()["paths"].items()
             if method.lower() in operations and re.fullmatch(re.sub(r"{\w+}", ".+", each), path)]  # fmt: skip
    return max(found, key=lambda each: len(re.sub(r"{\w+}", "", each)), default=None)


@functools.cache
def validator(method, pattern, status):
    """Returns the media type and the validator for a body, or None if the response has none."""
    responses = document()["paths"][pattern][method.lower()]["responses"]
    assert status >= 400 or str(status) in responses, f"{method} {pattern} does not declare the status {status}"
    for media, content in responses.get(str(status), responses["default"]).get("content", {}).items():
        return media, jsonschema.Draft7Validator(strict(content["schema"]))
    return None, None


def check(method, path, response):
    is_ours = "/drover/" in path and not re.search("/drover/(ui|ws|login/callback)", path)
    if not is_ours or other_builds or not (pattern := pattern_of(method, path)):
        return
    if response.status >= 400 and not response.body.startswith(b"{"):
        return  # from the engine, on a host outside a cluster
    media, schema = validator(method, pattern, response.status)
    bodies = {"application/json": [response.body], "application/x-ndjson": response.body.splitlines()}
    for body in bodies.get(media, []):
        error = jsonschema.exceptions.best_match(schema.iter_errors(json.loads(body)))
        assert not error, f"{method} {pattern} differs from {FILE.name} at {error.json_path}: {error.message}"
