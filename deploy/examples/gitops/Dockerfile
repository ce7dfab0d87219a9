# The image for the Jobs in this directory: a shell, kubectl and the plugin. Build it from the repository root:
#   docker build --file deploy/examples/gitops/Dockerfile --tag kubectl-credentials .
FROM golang:1.26 AS build
WORKDIR /source
COPY go.mod go.sum ./
RUN go mod download
COPY cmd cmd
COPY ingest ingest
COPY internal internal
COPY mint mint
COPY projector projector
COPY store store
RUN CGO_ENABLED=0 go build -trimpath -buildvcs=false -ldflags="-s -w" -o /kubectl-credentials ./cmd/kubectl-credentials

FROM registry.k8s.io/kubectl:v1.37.2 AS kubectl

FROM alpine:3.22
COPY --from=kubectl /bin/kubectl /usr/local/bin/kubectl
COPY --from=build /kubectl-credentials /usr/local/bin/kubectl-credentials
USER 65532:65532
