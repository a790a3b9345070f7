"""All kinds of step. To add one, write a function with @kind in a file of `steps`."""

from history import Kind
from steps import disks, hosts, keys, nats, network, newcomers, operators, renames, syncs
from steps.kinds import registered

KINDS: dict[str, Kind] = registered(network, nats, hosts, disks, syncs, operators, keys, newcomers,
                                    renames)
