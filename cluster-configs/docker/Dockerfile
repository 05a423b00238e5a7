# Build from the repository root: docker build -f cluster-configs/docker/Dockerfile -t broker:2.0.0 .
# `scripts/package --only image` builds a smaller image, and reads USER, VOLUME, EXPOSE, ENTRYPOINT and CMD from here.
FROM mcr.microsoft.com/dotnet/sdk:10.0 AS build
RUN apt-get update && apt-get install -y --no-install-recommends binutils gcc libc6-dev zlib1g-dev
WORKDIR /source
COPY . .
RUN scripts/package --only native --output /dist

FROM mcr.microsoft.com/dotnet/runtime-deps:10.0
# curl is for health checks. 1654 is the base image's unprivileged user. A user id that the platform assigns has group 0.
RUN apt-get update && apt-get install -y --no-install-recommends curl && rm -rf /var/lib/apt/lists/* \
    && install -d -o 1654 -g 0 -m 770 /var/lib/broker \
        /var/lib/kafka /var/lib/kafka/data /bitnami /bitnami/kafka
COPY --from=build /dist/broker /usr/local/bin/
COPY --from=build /dist/LICENSE /dist/THIRD-PARTY-NOTICES.txt /dist/broker.cdx.json /usr/share/doc/broker/
USER 1654:1654
# Compose files for Kafka's images mount their volumes under /var/lib/kafka or /bitnami.
VOLUME /var/lib/broker /var/lib/kafka/data
EXPOSE 8080 9092 9192
ENTRYPOINT ["broker"]
CMD ["serve"]
