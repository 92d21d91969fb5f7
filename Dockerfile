# Interleave with PostgreSQL's programs. `docker compose up` builds and starts it, or:
#
#   docker build --tag interleave .
#   docker run --rm --publish 127.0.0.1:3000:3000 interleave
#
# To skip the compiler, unpack a release's Linux archive, and add --build-context program=THAT_FOLDER.

ARG BASE=docker.io/library/debian:bookworm-slim

FROM docker.io/library/rust:1.100-bookworm AS build
WORKDIR /source
COPY . .
RUN ./dev package \
    && mkdir /program \
    && tar -xzf target/package/*.tar.gz -C /program --strip-components 1 \
    && rm -rf target

FROM scratch AS program
COPY --from=build /program /

FROM $BASE
# Interleave creates its own PostgreSQL cluster and turns JIT off, so Debian's cluster and LLVM are left out.
# libnss-wrapper and the mode of /data let the image run under any --user.
RUN printf 'path-exclude=%s\n' '/usr/lib/*/libLLVM*' '/usr/lib/*/libz3*' '/usr/lib/postgresql/*/lib/bitcode/*' \
        '/usr/lib/postgresql/*/lib/llvmjit*' '/usr/share/i18n/locales/*' >/etc/dpkg/dpkg.cfg.d/interleave \
    && mkdir -p /etc/postgresql-common/createcluster.d \
    && echo 'create_main_cluster = false' >/etc/postgresql-common/createcluster.d/interleave.conf \
    && apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends \
        ca-certificates libnss-wrapper postgresql tini \
    && apt-get clean \
    && rm -rf /var/lib/apt/lists/* /etc/dpkg/dpkg.cfg.d/interleave /etc/ssl/*/ssl-cert-snakeoil.* \
    && useradd --uid 10001 --home-dir /data interleave \
    && install -d -m 1777 /data
COPY --from=program / /opt/interleave/

# Other containers can reach this address, so the server asks for the key in the link that it prints.
# INTERLEAVE_HOST is the address in the browser: change it with the published port.
ENV PATH=/opt/interleave:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    INTERLEAVE_DATA=/data \
    INTERLEAVE_HOST=localhost:3000 \
    INTERLEAVE_LISTEN=0.0.0.0:3000 \
    INTERLEAVE_SHARE=true
USER 10001:10001
VOLUME /data
EXPOSE 3000
# The image has no curl, so bash sends the request.
HEALTHCHECK --interval=10s --start-period=60s CMD ["bash", "-c", \
    "exec 3<>/dev/tcp/127.0.0.1/${INTERLEAVE_LISTEN##*:} && printf 'GET /readyz HTTP/1.0\\r\\n\\r\\n' >&3 && grep -qx ready <&3"]
# Process 1 must reap PostgreSQL's processes, and would ignore ctrl-c until it has installed a handler.
ENTRYPOINT ["tini", "--", "interleave"]
CMD ["serve", "--solo"]
