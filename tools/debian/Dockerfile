# Builds an image with the Debian package, for the builder's architecture. Podman works, too.
#
#   tools/package image && docker build --file tools/debian/Dockerfile --tag muster image
#   docker run --network host --volume muster:/var/lib/muster muster
#
# To use a package for another distribution, set its image: --build-arg BASE=ubuntu:24.04
ARG BASE=debian:12-slim
FROM $BASE
COPY muster_*.deb /tmp/
# Existing volumes belong to these ids, so they must never change.
RUN groupadd --system --gid 101 muster && \
    useradd --system --uid 100 --gid 101 --home-dir /var/lib/muster --shell /usr/sbin/nologin muster
# Slim images drop /usr/share/doc, which has the SBOM and the manual. The last matching rule wins.
RUN echo 'path-include /usr/share/doc/muster/*' >/etc/dpkg/dpkg.cfg.d/zz-muster
# Datastores need the CA certificates for TLS, and the client of PostgreSQL.
RUN apt-get update && \
    DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends \
      /tmp/muster_*_"$(dpkg --print-architecture)".deb ca-certificates libpq5 && \
    install --directory --owner muster --group muster --mode 700 /var/lib/muster && \
    install --directory --owner muster --group muster --mode 755 /run/muster && \
    apt-get clean && rm -rf /var/lib/apt/lists/* /tmp/muster_*
ENV XDG_STATE_HOME=/var/lib
VOLUME /var/lib/muster
EXPOSE 7946/tcp 7946/udp
# With runAsNonRoot, Kubernetes accepts only a number.
USER 100
CMD ["muster", "agent"]
