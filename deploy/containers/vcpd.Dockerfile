# SPDX-License-Identifier: Apache-2.0
# The coordinator, from its packages:
#   docker build -f deploy/containers/vcpd.Dockerfile -t vcpd build/release
# An image cannot ask for the time that it needs to stop, so give it when you start one:
#   docker run --stop-timeout 60 ... vcpd
FROM debian:12-slim
COPY vcpd_*.deb vcp_*.deb /tmp/
RUN apt-get update \
 && apt-get install --yes --no-install-recommends ca-certificates /tmp/*.deb \
 && rm -rf /tmp/*.deb /var/lib/apt/lists/* \
 && useradd --system --uid 10001 vcp \
 && install --directory --owner vcp --mode 0700 /var/lib/vcpd
USER vcp
VOLUME /var/lib/vcpd
EXPOSE 8080
# It wants a certificate too, or VCP_BEHIND_PROXY=true, and says so without.
ENV VCP_DATA_DIR=/var/lib/vcpd VCP_LISTEN=0.0.0.0:8080
ENTRYPOINT ["/usr/bin/vcpd"]
