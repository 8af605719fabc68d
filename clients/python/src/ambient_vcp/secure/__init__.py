# SPDX-License-Identifier: Apache-2.0
"""Secure aggregation: federated learning in which the coordinator sees only sums.

site = secure.Site("site")               # send site.public_key to the job's owner
print(job.charter())                     # compare its fingerprint with the other sites
job.join(train, site=site, charter="sha256:…")

docs/internals/secure-aggregation.md describes the protocol.
"""

from .charter import Charter
from .messages import ProtocolError
from .site import Site

__all__ = ["Charter", "ProtocolError", "Site"]
