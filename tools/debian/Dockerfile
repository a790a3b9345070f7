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
# Any --user can read the settings and use a new volume, which the agent recognizes by the marker.
# The user muster makes the volume private; another user gets a private subdirectory for its data.
RUN chmod 644 /etc/muster/muster.toml && \
    install --directory --owner muster --group muster --mode 755 /run/muster && \
    install --directory --owner muster --group muster --mode 1777 /var/lib/muster && \
    install --owner muster --group muster --mode 644 /dev/null /var/lib/muster/.muster-volume
RUN printf '%s\n' \
      '#!/usr/bin/env -S -u LC_ALL SAVED_LC_ALL=${LC_ALL} /bin/bash' \
      '# Bash would warn about a missing locale, and sh would drop variables such as a.b.' \
      '# A program takes precedence over a command of muster, except for the join of coreutils.' \
      'case $1 in' \
      '  "" | -* | help | join) set -- muster "$@" ;;' \
      '  *) ! type -P "$1" >/dev/null && muster help "$1" &>/dev/null && set -- muster "$@" ;;' \
      'esac' \
      '# The default config gives the socket to the group muster. That requires membership,' \
      '# or CAP_CHOWN or CAP_SETGID (0x41).' \
      'capabilities=0x$(sed -n "s/^CapEff:\s*//p" /proc/self/status)' \
      'if [[ " $(id -G) " != *" 101 "* && $((capabilities & 0x41)) == 0 &&' \
      '      -z $MUSTER_SOCKET_GROUP$MUSTER_CONFIG$MUSTER_DATA_DIR &&' \
      '      $* != *--config* && $* != *--data-dir* ]] &&' \
      '  grep -qsx "socket-group = \"muster\"" /etc/muster/muster.toml; then' \
      '  export MUSTER_SOCKET_GROUP=$(id -g)' \
      'fi' \
      'exec /usr/bin/env -u SAVED_LC_ALL ${SAVED_LC_ALL:+"LC_ALL=$SAVED_LC_ALL"} "$@"' \
      >/usr/local/bin/muster-entrypoint && chmod 755 /usr/local/bin/muster-entrypoint
ENV XDG_STATE_HOME=/var/lib
VOLUME /var/lib/muster
EXPOSE 7946/tcp 7946/udp
# With runAsNonRoot, Kubernetes accepts only a number.
USER 100
ENTRYPOINT ["/usr/local/bin/muster-entrypoint"]
CMD ["muster", "agent"]
