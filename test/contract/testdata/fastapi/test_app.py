from collections.abc import Iterator

import pytest
from app import app
from fastapi.testclient import TestClient


@pytest.fixture
def client() -> Iterator[TestClient]:
    """Runs the lifespan, each time in a new event loop."""
    with TestClient(app) as started:
        yield started


@pytest.mark.parametrize("path", ["/async/2", "/sync/2"])
def test_order_is_converted_both_ways(client: TestClient, path: str) -> None:
    assert client.get(path).json() == {"quantity": 2, "due": "2024-02-29"}


def test_mismatch_names_its_field(client: TestClient) -> None:
    assert client.get("/async/0").json()["detail"].startswith("wamp.error.invalid_argument: order.quantity: ")
