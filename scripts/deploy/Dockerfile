# An image of Basalt without a compiler. Build it in the root of a clone:
#
#    docker build --file scripts/deploy/Dockerfile --tag basalt-server:local .
ARG NODE_VERSION=26

FROM node:${NODE_VERSION}-bookworm AS build
WORKDIR /source
COPY . .
RUN npm run release

FROM node:${NODE_VERSION}-bookworm-slim
RUN --mount=from=build,source=/source/build/release,target=/release \
    npm install --global --offline --ignore-scripts /release/*.tgz \
    && npm cache clean --force \
    && install -d -o node -g node -m 700 /data
# The user `node`. Kubernetes needs the number to see that it is not root.
USER 1000:1000
# All addresses, of IPv4 and of IPv6.
ENV BASALT_HOST=:: BASALT_DATA_DIR=/data
VOLUME /data
# docs/deploying.md says what each port is for.
EXPOSE 6379 7378 7379 8000 8080 8081 9090 9091 50051
HEALTHCHECK --interval=10s --start-period=60s \
    CMD ["node", "-e", "fetch('http://127.0.0.1:9090/health').then((answer) => process.exit(answer.ok ? 0 : 1))"]
ENTRYPOINT ["basalt"]
CMD ["serve"]
