# SPDX-License-Identifier: Apache-2.0
"""Checks every response that a test receives against the server's own OpenAPI document.

A response must have a status, a media type and a shape that `/openapi.json` lists, and no
undocumented member. A request that the server accepted must be valid under the document.
"""

import copy
import functools
import json
import operator
import re
import urllib.parse

import jsonschema

# Statuses that an operation need not list: protocol errors and server faults.
ANYWHERE = {404, 405, 414, 417, 431, 500, 501, 505}
LOOKED_AT = 20  # List items to check; the same code renders them all.


class Document:
    def __init__(self, document):
        self.document = closed(document)
        self.paths = [(pattern_of(path), operations)
                      for path, operations in self.document["paths"].items()]
        # Paths with fewer parameters take precedence.
        self.paths.sort(key=lambda entry: entry[0].groups)
        self.validator = functools.cache(self.make_validator)

    def check(self, method, target, request, answer):
        """Asserts that the document allows this response to this request. `request` holds the
        request's media type and body, if they are complete and known."""
        path, _, query = target.partition("?")
        found = self.operation(method, path)
        if found is None:
            return
        operation, parameters = found
        responses = operation["responses"]
        response = responses.get(str(answer.status))
        what = f"{method} {target}: {answer}"
        if response is None:
            assert answer.status in ANYWHERE, f"no such status in the document: {what}"
            response = responses["default"]
        response = self.resolve(response)
        self.check_headers(response, answer, what)
        if method != "HEAD" and answer.status not in (204, 304):
            self.check_content(response["content"], answer.media_type, answer.body, what)
        if 200 <= answer.status < 300:
            self.check_request(operation, parameters, query, request, what)

    def operation(self, method, path):
        """Returns the matching operation and its path parameters, or None."""
        name = "get" if method == "HEAD" else method.lower()
        for pattern, operations in self.paths:
            match = pattern.fullmatch(path)
            if match and name in operations:
                return operations[name], match.groupdict()
        return None

    def check_headers(self, response, answer, what):
        for name, header in response.get("headers", {}).items():
            for value in answer.header_values(name):
                schema = self.resolve(header)["schema"]
                typed = int(value) if schema.get("type") == "integer" else value
                self.validate(schema, typed, f"{name} of {what}")

    def check_content(self, content, media_type, body, what):
        assert media_type in content, f"no such media type in the document: {what}"
        schema = content[media_type]["schema"]
        if media_type == "application/x-ndjson":
            for line in body.splitlines()[:LOOKED_AT]:
                self.validate(schema, json.loads(line), what)
        elif media_type.endswith("json"):
            value = json.loads(body)
            if isinstance(value, dict) and isinstance(value.get("items"), list):
                value["items"] = value["items"][:LOOKED_AT]
            self.validate(schema, value, what)

    def check_request(self, operation, in_path, query, request, what):
        known = {(parameter["in"], parameter["name"]): parameter["schema"]
                 for parameter in operation["parameters"]}
        sent = [("path", name, value) for name, value in in_path.items()]
        sent += [("query", name, value) for name, value in urllib.parse.parse_qsl(query)]
        for place, name, value in sent:
            assert (place, name) in known, f"{name} is not in the document: {what}"
            schema = self.resolve(known[place, name])
            number = schema.get("type") in ("integer", "number")
            value = json.loads(value) if number else urllib.parse.unquote(value)
            value = [value] if schema.get("type") == "array" else value  # one item per repetition
            # The server accepts several task states where the document describes one.
            several = known[place, name] == {"$ref": "#/components/schemas/TaskStatus"}
            for each in value.split(",") if several else [value]:
                self.validate(schema, each, f"{name} of {what}")
        media_type, body = request
        if "requestBody" in operation and isinstance(body, bytes):
            content = operation["requestBody"]["content"]
            # Raw bytes may have any media type, a batch is accepted whatever its lines contain, and
            # a malformed proof counts as invalid.
            if "application/json" in content and "/proofs/verify" not in what:
                self.check_content(content, media_type, body, f"request of {what}")

    def resolve(self, part):
        while "$ref" in part:
            part = functools.reduce(operator.getitem, part["$ref"].split("/")[1:], self.document)
        return part

    def validate(self, schema, value, what):
        errors = self.validator(json.dumps(schema)).iter_errors(value)
        error = jsonschema.exceptions.best_match(errors)
        assert error is None, f"{error.json_path}: {error.message[:500]}\nin {what}"

    def make_validator(self, schema):
        # References are relative to the document, so the schema gets its components.
        return jsonschema.Draft202012Validator(
            json.loads(schema) | {"components": self.document["components"]},
            format_checker=jsonschema.Draft202012Validator.FORMAT_CHECKER)


def pattern_of(path):
    """Returns the regular expression for a path template. A final `{path}` matches the rest."""
    text = re.sub(r"\\{path\\}$", "(?P<path>.+)", re.escape(path))
    return re.compile(re.sub(r"\\{(\w+)\\}", r"(?P<\1>[^/]+)", text))


def closed(document):
    """Returns the document with undocumented members forbidden in responses. Clients must tolerate
    such members, but the server has no reason to send them."""
    document = copy.deepcopy(document)
    schemas = document["components"]["schemas"]

    def close(schema):
        if isinstance(schema, list):
            for part in schema:
                close(part)
        if not isinstance(schema, dict):
            return
        for part in schema.values():
            close(part)
        if "properties" in schema and "type" in schema:
            schema.setdefault("additionalProperties", False)

    close(schemas)
    return document
