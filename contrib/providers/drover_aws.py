"""What the providers aws and route53 share: credentials, the client and its errors."""

import csv
import re
from typing import Any

from drover_provider import Failure, Json, Option, Throttled, load, parse_secret, secret_lines

ENDPOINT = Option("endpoint", "The URL of the API, for a VPC endpoint or a compatible service")
SECRET = ("Lines AWS_ACCESS_KEY_ID=... and AWS_SECRET_ACCESS_KEY=..., or an AWS credentials file. "
          "Without a secret, the instance role of the leader is used.")
THROTTLING = ("RequestLimitExceeded", "Throttling", "ThrottlingException", "PriorRequestNotComplete")
KEYS = ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY")


def credentials(secret: str) -> dict[str, str]:
    """Returns the arguments of a boto3 session."""
    if not secret:
        return {}
    lines = [line for line in secret_lines(secret) if line]
    if len(lines) == 2 and "secret access key" in lines[0].lower():
        # The file that the AWS console offers for download.
        header, row = csv.reader(lines, delimiter=max(",;\t", key=lines[0].count))
        values = {"AWS_" + "_".join(name.upper().split()): value.strip() for name, value in zip(header, row)}
    else:
        values = parse_secret(secret)
    for key in KEYS:
        if not values.get(key):
            raise Failure(f"the secret has no line {key}=VALUE")
        if not re.fullmatch(r"[!-~]+", values[key]):
            raise Failure(f"the value of {key} in the secret contains spaces or special characters")
    return {key.lower(): values[key] for key in (*KEYS, "AWS_SESSION_TOKEN") if values.get(key)}


def client(service: str, request: Json, region: str) -> Any:
    session = load("boto3", "python3-boto3").Session(region_name=region, **credentials(request["Secret"]))
    # These limits end a request within the minute that droverd allows for a listing.
    config = load("botocore.config", "python3-boto3").Config(
        connect_timeout=5, read_timeout=15, retries={"mode": "standard", "total_max_attempts": 3})
    return session.client(service, endpoint_url=request["Options"]["endpoint"] or None, config=config)


def details(error: Exception) -> Json:
    """Returns the Code and Message with which AWS refused a request, or nothing for another error."""
    response = getattr(error, "response", None)
    return dict(response.get("Error", {})) if isinstance(response, dict) else {}


def explain(error: Exception) -> Failure:
    if type(error).__name__ == "NoCredentialsError":
        return Failure("the leader has no instance role; name a secret with AWS credentials with --secret")
    code = details(error).get("Code")
    if not code:
        return Failure(f"{type(error).__name__}: {error}")
    message = f"{getattr(error, 'operation_name')}: {code}: {details(error).get('Message')}"
    return Throttled(message) if code in THROTTLING else Failure(message)
