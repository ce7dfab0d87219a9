# Builds an image with the same content as the one from "make release": two static binaries and no shell.
#   docker build --tag mintlog .
FROM --platform=$BUILDPLATFORM golang:1.26 AS build
ARG TARGETOS TARGETARCH
WORKDIR /source
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN GOOS=$TARGETOS GOARCH=$TARGETARCH make build

FROM scratch
COPY --from=build /source/bin/mintlog /source/bin/kubectl-credentials /
USER 65532:65532
ENTRYPOINT ["/mintlog"]
