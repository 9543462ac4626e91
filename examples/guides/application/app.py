"""What all modules share. The pool reads PGHOST, PGUSER and the like."""

from psycopg_pool import AsyncConnectionPool
from wamp_service import Service

service = Service()
pool = AsyncConnectionPool(open=False)
