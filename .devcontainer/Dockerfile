# Linux for the harness and the store that it tests; see docs/start/platforms.md.
ARG BASE=mcr.microsoft.com/dotnet/sdk:11.0

# The dev container: all that the clone needs to be built and tested.
FROM $BASE AS tools
# Further packages, such as those of the store.
ARG PACKAGES=""
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
      gcc git jq libc6-dev procps python3 zlib1g-dev $PACKAGES \
 && rm -rf /var/lib/apt/lists/* \
 && useradd --create-home --non-unique --uid 1000 tester

FROM $BASE AS build
COPY . /source
RUN dotnet publish /source/harness -c Release -p:RunAnalyzers=false -o /opt/testbed

# The same tools with the harness installed.
FROM tools
COPY --from=build /opt/testbed /opt/testbed
# The data of nodes lie among the results, and need a file system of Linux rather than a folder of the host.
ENV PATH=/opt/testbed:$PATH TESTBED_RESULTS=/home/tester/runs
USER tester
WORKDIR /work
ENTRYPOINT ["harness"]
