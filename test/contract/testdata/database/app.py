"""The recipes of docs/clients.md for Django: a service that queries its database, and an async view that calls."""

import os
from collections.abc import AsyncIterator, Iterator

import django.conf
from asgiref.sync import ThreadSensitiveContext, sync_to_async
from django.core.asgi import get_asgi_application
from django.db import close_old_connections, connection
from django.http import HttpRequest, HttpResponse
from django.urls import path
from wamp_service import Incoming, Service

django.conf.settings.configure(
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres"}},
    ALLOWED_HOSTS=["*"],
    ROOT_URLCONF=__name__,
)
application = get_asgi_application()
service = Service(autostart=True)

if os.environ["INSTANCE"] == "hooked":

    @service.use
    def database(_: Incoming) -> Iterator[None]:
        close_old_connections()
        try:
            yield
        finally:
            close_old_connections()

    @service.use
    async def async_database(_: Incoming) -> AsyncIterator[None]:
        async with ThreadSensitiveContext():
            try:
                yield
            finally:
                await sync_to_async(close_old_connections)()


def query() -> int:
    with connection.cursor() as cursor:
        cursor.execute("select 6 * 7")
        return cursor.fetchone()[0]


async def async_query() -> int:
    return await sync_to_async(query)()  # as the async methods of a QuerySet do


async def view(_: HttpRequest) -> HttpResponse:
    return HttpResponse(await service.call("com.hooked.query", timeout=600))


urlpatterns = [path("", view)]

if __name__ == "__main__":
    service.procedure(f"com.{service.instance}.query")(query)
    service.procedure(f"com.{service.instance}.async_query")(async_query)
    service.run()
