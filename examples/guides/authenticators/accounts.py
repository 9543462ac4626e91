from typing import Any

from wamp_service import Service

service = Service(realm="accounts")
TICKETS = {"ann": "example-ticket-of-ann"}  # stands for your database


@service.procedure("com.club.authenticate", invoke="roundrobin")
async def authenticate(realm: str, authid: str, details: dict[str, Any]) -> dict[str, Any]:
    if authid not in TICKETS:
        return {"allow": False}
    layout = "large" if details["authextra"].get("model") == "kiosk" else "small"
    return {"role": "member", "ticket": TICKETS[authid], "extra": {"layout": layout}}


ROOMS = {"ann": ["com.club.chess"]}


@service.procedure("com.club.authorize", invoke="roundrobin")
async def authorize(session: dict[str, Any], uri: str, action: str, options: dict[str, Any]) -> dict[str, Any]:
    if action not in ("publish", "subscribe"):
        return {"allow": False}
    return {"allow": uri in ROOMS.get(session["authid"], []), "cache": 60}


if __name__ == "__main__":
    service.run()
