"""Client for Muster service discovery, cluster membership and events.

    muster = Muster()
    http = httpx.Client(transport=muster.transport())
    http.get("http://prices/items/7")

AsyncMuster offers the same for asyncio.
"""

from ._asyncio import AsyncMuster, AsyncRegistration, AsyncResolver, AsyncStream
from ._client import Muster
from ._services import Registration, Resolver
from ._streams import Listener, Stream
from ._types import (
    Event, Gap, Instance, Listing, Member, MusterError, Owner, Receipt, ResolveError,
)

__all__ = [
    "AsyncMuster", "AsyncRegistration", "AsyncResolver", "AsyncStream", "Event", "Gap", "Instance",
    "Listener", "Listing", "Member", "Muster", "MusterError", "Owner", "Receipt", "Registration",
    "ResolveError", "Resolver", "Stream",
]
