# Jarvis in a container: the bundle, the one native package, one volume, no root.
# `docker compose up -d` builds and starts it; docs/install.md has the other ways.
# The base is an argument, so that a mirror or a pinned digest can stand in.
ARG BASE=node:26-slim

FROM ${BASE} AS build
WORKDIR /src
COPY package.json package-lock.json .npmrc ./
RUN npm ci --ignore-scripts
COPY . .
RUN npm run build

FROM ${BASE}
# For ping checks. The copy has no file capability: with one, Linux refuses to start it under --cap-drop=all.
RUN apt-get update && apt-get install -y --no-install-recommends iputils-ping \
 && rm -rf /var/lib/apt/lists/* && install -m 755 "$(command -v ping)" /usr/local/bin/ping
WORKDIR /app
# The database is native, so it is not in the bundle. test/container.test.ts tries these files in an empty root.
COPY --from=build /src/node_modules/libsql ./node_modules/libsql
COPY --from=build /src/node_modules/@libsql ./node_modules/@libsql
COPY --from=build /src/node_modules/@neon-rs ./node_modules/@neon-rs
COPY --from=build /src/node_modules/detect-libc ./node_modules/detect-libc
COPY --from=build /src/dist ./dist
COPY --from=build /src/static ./static
COPY --from=build /src/migrations ./migrations
COPY --from=build /src/docs ./docs
COPY --from=build /src/package.json /src/jarvis /src/jarvis.example.yaml /src/CHANGELOG.md /src/SECURITY.md /src/cli/health.pl ./
ENV NODE_ENV=production JARVIS_CONTAINER=1 JARVIS_DATA=/data JARVIS_CONFIG=/data/jarvis.yaml
RUN mkdir -p /data && chown 1000:1000 /data && chmod 700 /data && ln -s /app/jarvis /usr/local/bin/jarvis
USER 1000:1000
VOLUME /data
EXPOSE 4000
STOPSIGNAL SIGTERM
# Entering the container costs the engine more than the check itself, hence the long interval.
HEALTHCHECK --interval=60s --timeout=5s --start-period=20s CMD ["perl", "/app/health.pl"]
CMD ["node", "/app/jarvis", "serve"]
