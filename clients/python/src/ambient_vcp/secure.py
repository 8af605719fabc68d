# SPDX-License-Identifier: Apache-2.0
"""Secure aggregation: federated learning in which the coordinator sees only sums.

site = secure.Site("site")               # send site.public_key to the job's owner
print(job.charter())                     # compare its fingerprint with the other sites
job.join(train, site=site, charter="sha256:…")

docs/internals/secure-aggregation.md describes the protocol.
"""

from .fl.secure.charter import Charter
from .fl.secure.messages import ProtocolError
from .fl.secure.site import Site
from .old_paths import keep

__all__ = ["Charter", "ProtocolError", "Site"]

keep("secure", "fl.secure", "attempt charter encoding messages noise primitives site")
