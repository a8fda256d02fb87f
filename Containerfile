# kafsck as a container: one static binary, no shell, and not root. docs/docker.md shows how to use it.
#
# These arguments build the same binary as the release, with its version:
#   --build-arg VERSION=1.2.3 --build-arg COMMIT="$(git rev-parse HEAD)"
#   --build-arg DATE="$(TZ=UTC0 git show -s --format=%cd --date=format-local:%Y-%m-%dT%H:%M:%SZ)"
#   --build-arg GO=go1.27.N    (as "kafsck version" prints it; the default is the Go of the image below)
#
# Only BuildKit and Podman set BUILDPLATFORM. Without a default, Docker's classic builder rejects this line.
FROM --platform=${BUILDPLATFORM:-linux} docker.io/library/golang:1.27.5 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
ARG VERSION=devel COMMIT=unknown DATE=unknown GO=local TARGETARCH
RUN GOTOOLCHAIN=$GO CGO_ENABLED=0 GOARCH=$TARGETARCH go build -trimpath -buildvcs=false -ldflags "-s -w \
      -X github.com/kafsck/kafsck/cmd.buildVersion=${VERSION} \
      -X github.com/kafsck/kafsck/cmd.buildCommit=${COMMIT} \
      -X github.com/kafsck/kafsck/cmd.buildDate=${DATE}" -o /image/usr/bin/kafsck .
# Archives and piped input are unpacked into /tmp.
RUN mkdir -m 1777 /image/tmp

FROM scratch
COPY --from=build /image /
COPY LICENSE THIRD_PARTY_LICENSES /usr/share/doc/kafsck/
USER 65532:65532
WORKDIR /data
ENTRYPOINT ["/usr/bin/kafsck"]
CMD ["--help"]
