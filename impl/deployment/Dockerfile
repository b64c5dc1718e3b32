# From the root of the repository:
#   docker build -f impl/deployment/Dockerfile -t ironfleet .
#   docker run --rm ironfleet --help

FROM node:26-bookworm-slim AS build
WORKDIR /build
COPY package.json package-lock.json tsconfig.json README.md LICENSE ./
COPY spec spec
COPY protocol protocol
COPY impl impl
COPY refinement refinement
COPY harness harness
# `npm ci` builds the project, so `npm pack` need not.
RUN npm ci --workspaces=false && npm pack --ignore-scripts

FROM node:26-bookworm-slim
COPY --from=build /build/ironfleet-*.tgz /tmp/
RUN npm install --prefix /app /tmp/ironfleet-*.tgz && npm cache clean --force && rm /tmp/ironfleet-*.tgz \
  && install -d -o node -m 700 /data
USER node
VOLUME /data
ENV IRONFLEET_DATA=/data/store IRONFLEET_LOG=json
ENTRYPOINT ["/app/node_modules/.bin/ironfleet"]
