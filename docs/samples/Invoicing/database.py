"""The PostgreSQL database of the services. PGHOST and the other libpq variables select it."""

import contextlib
from collections.abc import Iterator
from typing import Any

from psycopg2.pool import ThreadedConnectionPool

POOL = ThreadedConnectionPool(2, 20, "")


@contextlib.contextmanager
def transaction() -> Iterator[Any]:
    """Yields a cursor, and commits unless the block raises. The pool replaces a broken connection."""
    connection = POOL.getconn()
    try:
        with connection, connection.cursor() as cursor:
            yield cursor
    finally:
        POOL.putconn(connection)
