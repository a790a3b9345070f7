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
    apt-get clean && rm -rf /var/lib/apt/lists/* /tmp/muster_*
# Any --user can read the settings and use a new volume. The user muster makes both directories
# its own when it starts an agent; another user gets a private subdirectory for its data.
RUN chmod 644 /etc/muster/muster.toml && \
    install --directory --owner muster --group muster --mode 1777 /var/lib/muster /run/muster
RUN printf '%s\n' '#!/bin/bash' \
      '# Runs a program, or else a command of muster.' \
      '[[ $1 == */* ]] || type -P -- "$1" >/dev/null || set -- muster "$@"' \
      '[[ -O /run/muster && -k /run/muster && -w /run/muster ]] && chmod 755 /run/muster' \
      '# The default config gives the socket to the group muster, which other users cannot do.' \
      'if [[ " $(id -G) " != *" 101 "* && ! ($EUID == 0 && -O /var/lib/muster) &&' \
      '      -z $MUSTER_SOCKET_GROUP$MUSTER_CONFIG$MUSTER_DATA_DIR &&' \
      '      $* != *--config* && $* != *--data-dir* ]] &&' \
      '  grep -qsx "socket-group = \"muster\"" /etc/muster/muster.toml; then' \
      '  export MUSTER_SOCKET_GROUP=$(id -g)' \
      'fi' \
      'exec "$@"' >/usr/local/bin/muster-entrypoint && chmod 755 /usr/local/bin/muster-entrypoint
ENV XDG_STATE_HOME=/var/lib
VOLUME /var/lib/muster
EXPOSE 7946/tcp 7946/udp
# With runAsNonRoot, Kubernetes accepts only a number.
USER 100
ENTRYPOINT ["/usr/local/bin/muster-entrypoint"]
CMD ["muster", "agent"]
