# Stands in for the images that compose.yaml and the Containerfile name. Each stage is named after one.
FROM localhost/services AS debian

FROM localhost/services AS rust
COPY tertulia-server /built/
# Called as: cargo build --locked --profile NAME …
RUN printf '#!/bin/sh\ninstall -D -t "target/$4" /built/tertulia-server\n' >/usr/local/bin/cargo && chmod +x /usr/local/bin/cargo

FROM localhost/services AS redis
CMD ["redis-server", "--protected-mode", "no"]

FROM localhost/services AS seaweedfs
COPY weed /usr/local/bin/

FROM localhost/services AS postgres
RUN ln -s /usr/lib/postgresql/*/bin/* /usr/local/bin && install -d -m 700 -o postgres /var/lib/postgresql/data
USER postgres
ENV PGDATA=/var/lib/postgresql/data
ENTRYPOINT ["sh", "-ec", "if [ ! -e $PGDATA/PG_VERSION ]; then \
    initdb --no-sync --encoding=UTF8 --username=$POSTGRES_USER; \
    echo CREATE DATABASE $POSTGRES_USER | postgres --single postgres; \
    echo host all all all $POSTGRES_HOST_AUTH_METHOD >>$PGDATA/pg_hba.conf; \
    fi; exec \"$@\" -c listen_addresses='*'", "sh"]
