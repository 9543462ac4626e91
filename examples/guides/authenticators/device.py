"""Logs in with data of its own, and prints what the authenticator has given it."""

from wamp_service import Service

service = Service(authid="ann", ticket_file="ann.ticket", authextra={"model": "kiosk"})


async def main() -> None:
    await service.ready()
    if session := service.session:
        print(session.authid, session.authrole, session.authextra["layout"])


if __name__ == "__main__":
    service.run(main)
