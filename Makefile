# Run "make" to list the targets.
.DEFAULT_GOAL := help
.NOTPARALLEL:
.PHONY: help env build servers tools test-short test test-all test-race test-cluster test-engines test-dockerfile lint generate bench robustness demo release sandbox sandbox-down

# Builds, tests and releases share these flags, so that each package is compiled once.
export CGO_ENABLED := 0
# These libraries are large and mostly generated, and mintlog spends little time in them. They compile faster without inlining.
NOT_INLINED := k8s.io sigs.k8s.io go.etcd.io go.opentelemetry.io google.golang.org github.com/google github.com/jackc
export GOFLAGS := -buildvcs=false -trimpath -ldflags=-s -gcflags=all=-dwarf=false $(foreach path,$(NOT_INLINED),'-gcflags=$(path)/...=-dwarf=false -l')
# The compiler is faster with fewer collections. Programs that are measured or left running get Go's default.
export GOGC := 400
RUN := go run -exec 'env -u GOGC'

help: ## print this list
	@awk -F ':.*## ' '/^[a-z-]+:.*## / {printf "  make %-15s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

env: ## print the compiler settings as a shell command
	@echo "export CGO_ENABLED=$$CGO_ENABLED GOFLAGS=\"$$GOFLAGS\""

build: ## build mintlog, mintlog-audit and kubectl-credentials into bin/
	@mkdir -p bin
	go build -o bin/ ./cmd/mintlog ./cmd/mintlog-audit ./cmd/kubectl-credentials

servers: ## put mintlog and the servers of "make test" into bin/
	@./test/tools/build.sh test

tools: ## put mintlog and the servers and tools of test-all into bin/
	@./test/tools/build.sh all

demo: ## rotate, mint and attribute passwords on real local servers
	@./test/tools/build.sh demo
	@env -u GOGC MINTLOG_INSTALL_PACKAGES=$${MINTLOG_INSTALL_PACKAGES-1} bin/demo

test-short: ## run the tests that need no server
	go test -short -vet=off ./...

test: servers ## run the unit tests and the main end-to-end tests
	./test/tools/suite.sh main

test-all: test tools ## also test with Helm, Flux, promtool, Chromium, database engines, HA and fault injection
	./test/tools/suite.sh extended

# The race detector allocates, so the tests that count allocations run only in "make test". It also makes tests several times
# slower, so most of mint and cmd runs only the short ones.
# TestEvidenceOfUse simulates hours of polling, with an engine that starts no watch.
RACE := CGO_ENABLED=1 go test -race -vet=off -count=1 -timeout 30m -p 4 -skip 'CostNoMemory|TestEvidenceOfUse'
RACE_IN_FULL := ./store/... ./ingest/... ./projector/... ./mint/credential ./mint/informers
# These start no goroutine, and their generated tests would take minutes.
RACE_OMITTED := ./cmd/internal/audit/exposure ./cmd/internal/plugin/adopt ./cmd/mintlog-audit ./mint/format
RACE_SHORT = $(filter-out $(shell go list $(RACE_IN_FULL) $(RACE_OMITTED) ./mint/controller ./mint/kms),$(shell go list ./cmd/... ./mint/...))
# mint/controller runs the tests of "make test", beside the others because it mostly waits. mint/kms has none there, and needs the garbage collector.
test-race: tools ## run the race detector on store, ingest, projector, mint and cmd (needs gcc)
	MINTLOG_SUITE=main MINTLOG_DEFERRED=/dev/null MINTLOG_NO_CONTROLLER_MANAGER=1 $(RACE) ./mint/controller & \
		MINTLOG_SUITE=all MINTLOG_NO_CONTROLLER_MANAGER=1 $(RACE) $(RACE_IN_FULL); status=$$?; wait $$! && exit $$status
	MINTLOG_SUITE=all $(RACE) ./mint/kms
	$(RACE) -short $(RACE_SHORT)

test-cluster: ## test the chart in real pods; TEST=NAME runs one test (needs root)
	@./test/tools/cluster.sh run '$(TEST)' $(ARGS)

test-engines: tools ## test every definition against its engine, including MongoDB, RabbitMQ and OpenSearch (needs micromamba)
	MINTLOG_SUITE=all go test -vet=off -count=1 -timeout 30m -v -run '^TestConformance$$' ./test/suites/engines -slow-engines

test-dockerfile: ## build the Dockerfile with buildah, and start the image (needs root)
	MINTLOG_SUITE=all go test -vet=off -count=1 -timeout 30m -v -run '^TestDockerfile$$' ./test/suites/install -dockerfile

lint: ## run go vet, staticcheck, gofmt, apidiff and the web UI's type check
	./test/tools/lint.sh

generate: ## regenerate API code, dashboards, reference pages and version numbers
	./mint/api/generate.sh
	cp deploy/nats/accounts.conf store/stream/
	go -C deploy/dashboards/generator run . ../mintlog
	MINTLOG_GENERATE=1 go test -vet=off -count=1 -p 1 -run '^TestGenerated' ./cmd/... ./store/attribution/logsql ./test/framework/reference

bench: tools ## run the benchmarks and print one table
	$(RUN) ./test/bench $(ARGS)

robustness: tools ## inject faults for five minutes, or longer with FOR=1h
	$(RUN) ./test/robustness $(if $(FOR),-for $(FOR)) $(ARGS)

release: ## build the release artifacts into build/release; SYSTEMS=linux/amd64 limits the platforms
	go -C deploy/release run . $(SYSTEMS)

sandbox: ## start the local servers and mintlog, and leave them running (.sandbox/env)
	@./test/tools/build.sh sandbox
	@$(RUN) ./test/framework/sandbox/up

sandbox-down: ## stop the sandbox
	@$(RUN) ./test/framework/sandbox/up --down
