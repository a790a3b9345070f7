"""Client for Muster service discovery, cluster membership and events.

    muster = Muster()
    http = httpx.Client(transport=muster.transport())
    http.get("http://prices/items/7")

AsyncMuster offers the same for asyncio, and muster_client.requests has an adapter for requests.
"""

from ._asyncio import AsyncMuster, AsyncRegistration, AsyncResolver, AsyncStream
from ._client import Muster
from ._registration import Registration
from ._resolver import Resolver
from ._streams import Listener, Stream
from ._types import (
    Event, Gap, Instance, Listing, Member, MusterError, Owner, Receipt, ResolveError,
)

__all__ = [
    "AsyncMuster", "AsyncRegistration", "AsyncResolver", "AsyncStream", "Event", "Gap", "Instance",
    "Listener", "Listing", "Member", "Muster", "MusterError", "Owner", "Receipt", "Registration",
    "ResolveError", "Resolver", "Stream",
]
