from pathlib import Path

from wamp_service import Service


def headers() -> dict[str, str]:
    token = Path("gateway-token").read_text().strip()
    return {"Authorization": f"Bearer {token}"}


service = Service(headers=headers)

if __name__ == "__main__":
    service.run()
