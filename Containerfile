# The image with skepd and skepctl; see docs/container.md.
ARG BASE=debian:12-slim

FROM $BASE AS build
# "quick" compiles in half the time, and optimises only the code that reads and writes tables.
ARG BUILD=release
WORKDIR /src
COPY . .
RUN case "$BUILD" in \
      release) deploy/package.sh ;; \
      quick) deploy/setup.sh && deploy/build.sh dev && deploy/package.sh --build build/dev ;; \
      *) echo "BUILD is '$BUILD': give release or quick" >&2; exit 2 ;; \
    esac

FROM $BASE
# The standalone tools keep systemd out. The user has a fixed number, because volumes outlive the image.
RUN --mount=type=bind,from=build,source=/src/build/packages,target=/packages \
    useradd --uid 7083 --user-group --home-dir /var/lib/skep skep && \
    apt-get -qq update && \
    DEBIAN_FRONTEND=noninteractive apt-get -qq install --no-install-recommends ca-certificates librdkafka1 tini \
      systemd-standalone-sysusers systemd-standalone-tmpfiles /packages/skep-*.deb && \
    apt-get clean && rm -r /var/lib/apt/lists/* /etc/skep/conf.d/warehouse.toml /var/lib/skep-warehouse && \
    sed -i 's|^#roots = .*|roots = ["/var/lib/skep/warehouse"]|' /etc/skep/skepd.toml && \
    install -d -o skep -g skep /var/lib/skep/warehouse && \
    install -d -o skep -g skep -m 1777 /run/skep
# The slim base leaves out /usr/share/doc.
COPY client/examples/orders.sql /usr/share/skep/

USER 7083:7083
VOLUME /var/lib/skep
HEALTHCHECK --interval=30s --timeout=10s --start-period=1m CMD ["skepctl", "status"]
ENTRYPOINT ["tini", "--"]
CMD ["skepd"]
