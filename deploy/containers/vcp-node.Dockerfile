# SPDX-License-Identifier: Apache-2.0
# A node, from its package:
#   docker build -f deploy/containers/vcp-node.Dockerfile -t vcp-node build/release
# An image cannot ask for the time that it needs to stop, so give it when you start one:
#   docker run --stop-timeout 60 ... vcp-node
FROM debian:12-slim
COPY vcp-node_*.deb /tmp/
RUN apt-get update \
 && apt-get install --yes --no-install-recommends ca-certificates /tmp/*.deb \
 && rm -rf /tmp/*.deb /var/lib/apt/lists/* \
 && useradd --system --uid 10001 vcp \
 && install --directory --owner vcp --mode 0700 /var/lib/vcp-node
USER vcp
VOLUME /var/lib/vcp-node
ENV VCP_DATA_DIR=/var/lib/vcp-node
ENTRYPOINT ["/usr/bin/vcp-node"]
