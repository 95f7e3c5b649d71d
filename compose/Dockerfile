# A Testbed node built with Native AOT. The image has the program and its libraries, but no shell or package manager.
# From the root of the repository:
#   docker build -f compose/Dockerfile -t testbed-node:local .
# Without access to a registry, `harness cluster image` creates the same image from an existing build of the node.

FROM mcr.microsoft.com/dotnet/sdk:11.0 AS build
RUN apt-get update \
 && apt-get install -y --no-install-recommends clang zlib1g-dev \
 && rm -rf /var/lib/apt/lists/*
WORKDIR /source
COPY global.json .editorconfig BannedSymbols.clock.txt BannedSymbols.core.txt Directory.Build.props Directory.Build.targets Directory.Packages.props ./
COPY nodes/ nodes/
COPY clients/Abstractions/ clients/Abstractions/
RUN runtime=linux-$(uname -m | sed -e s/x86_64/x64/ -e s/aarch64/arm64/) \
 && dotnet publish nodes/Node -c Release -r "$runtime" -p:PublishAot=true -o /publish \
 && mkdir -p /image/data \
 && cp /publish/testbed-node /image/

FROM mcr.microsoft.com/dotnet/runtime-deps:11.0-resolute-chiseled
COPY --from=build /image/testbed-node /testbed-node
COPY --from=build --chown=65532:65532 /image/data /data
USER 65532:65532
WORKDIR /data
VOLUME /data
EXPOSE 7000 9100
STOPSIGNAL SIGTERM
# This checks the port that the compose files use. Override the health check if you use another port.
HEALTHCHECK --interval=5s --timeout=3s --start-period=20s --retries=5 \
  CMD ["/testbed-node", "--health", "127.0.0.1:7000"]
ENTRYPOINT ["/testbed-node"]
