# Jarvis in a container: the bundle, the one native package, one volume, no root.
#   podman build -t jarvis .          (docker build -f Containerfile -t jarvis .)
#   podman run -d --name jarvis -p 4000:4000 -v jarvis:/data jarvis
# The base is an argument, so that a mirror or a pinned digest can stand in.
ARG BASE=node:26-slim

FROM ${BASE} AS build
WORKDIR /src
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts
COPY . .
RUN npm run build

FROM ${BASE}
WORKDIR /app
# Only what cannot be in the bundle: the database is native, type, htmx and Alpine go to browsers as files.
# test/container.test.ts tries this very list of files in an empty root.
COPY --from=build /src/node_modules/libsql ./node_modules/libsql
COPY --from=build /src/node_modules/@libsql ./node_modules/@libsql
COPY --from=build /src/node_modules/@neon-rs ./node_modules/@neon-rs
COPY --from=build /src/node_modules/detect-libc ./node_modules/detect-libc
COPY --from=build /src/node_modules/@fontsource ./node_modules/@fontsource
COPY --from=build /src/node_modules/htmx.org/dist ./node_modules/htmx.org/dist
COPY --from=build /src/node_modules/@alpinejs/csp/dist/cdn.min.js ./node_modules/@alpinejs/csp/dist/cdn.min.js
COPY --from=build /src/node_modules/@simplewebauthn/browser/dist ./node_modules/@simplewebauthn/browser/dist
COPY --from=build /src/node_modules/@xterm/xterm/lib/xterm.mjs ./node_modules/@xterm/xterm/lib/xterm.mjs
COPY --from=build /src/node_modules/@xterm/xterm/css ./node_modules/@xterm/xterm/css
COPY --from=build /src/node_modules/@xterm/addon-fit/lib ./node_modules/@xterm/addon-fit/lib
COPY --from=build /src/node_modules/@xterm/addon-search/lib ./node_modules/@xterm/addon-search/lib
COPY --from=build /src/node_modules/@xterm/addon-web-links/lib ./node_modules/@xterm/addon-web-links/lib
COPY --from=build /src/node_modules/@novnc ./node_modules/@novnc
COPY --from=build /src/node_modules/@codemirror ./node_modules/@codemirror
COPY --from=build /src/node_modules/@lezer ./node_modules/@lezer
COPY --from=build /src/node_modules/@marijn ./node_modules/@marijn
COPY --from=build /src/node_modules/crelt ./node_modules/crelt
COPY --from=build /src/node_modules/style-mod ./node_modules/style-mod
COPY --from=build /src/node_modules/w3c-keyname ./node_modules/w3c-keyname
COPY --from=build /src/dist ./dist
COPY --from=build /src/static ./static
COPY --from=build /src/migrations ./migrations
COPY --from=build /src/package.json /src/jarvis ./
ENV NODE_ENV=production JARVIS_CONTAINER=1 JARVIS_DATA=/data JARVIS_CONFIG=/data/jarvis.yaml
RUN mkdir -p /data && chown 1000:1000 /data && chmod 700 /data
USER 1000:1000
VOLUME /data
EXPOSE 4000
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=30s --timeout=5s --start-period=20s CMD ["node", "/app/dist/jarvis.js", "status", "--alive"]
CMD ["node", "/app/jarvis", "serve"]
