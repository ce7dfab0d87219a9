#!/usr/bin/env bash
# build.sh demo|test|sandbox|all|pods|cluster: puts mintlog and the programs that a make target runs into bin/. Each level includes
# the ones before it. Prebuilt programs are used where prebuilt.sh finds them; the rest is built from Go modules, once per
# version, into bin/cache/. Run it through make, which sets the compiler flags that all builds share.
set -euo pipefail
cd "$(dirname "$0")/../.."
root=$PWD
mkdir -p bin/cache

command -v go >/dev/null || { echo "go is missing: install Go 1.26 (https://go.dev/dl), and add it to PATH" >&2; exit 1; }
trap 'kill $(jobs -p) 2>/dev/null; wait; echo "interrupted: the next run resumes the build" >&2; exit 130' INT TERM HUP

# progress reads the packages that "go build -v" compiles and says how far it is: on a terminal in one line, elsewhere
# every quarter of a minute.
progress() { # what total
  local n=0 said=0 line end='\n' every=15
  if [ -t 2 ]; then end='\r' every=1; fi
  while read -r line; do
    case $line in
      'go: downloading '*) continue ;;
      *' '*) printf '%s\n' "$line" >&2; continue ;; # an error
    esac
    n=$((n + 1))
    if [ "$priority" = 0 ] && [ $((SECONDS - said)) -ge $every ] && [ $SECONDS -ge 2 ]; then
      said=$SECONDS
      printf "%s: %d of %d packages, about %d min left   $end" "$1" "$n" "$2" $(((SECONDS * ($2 - n) / n + 59) / 60)) >&2
    fi
  done
}

# list is "go list" in a folder. It counts the modules that this downloads instead of naming them.
list() { # folder argument...
  { go -C "$1" list "${@:2}" 2>&1 >&3 | count_downloads >&2; } 3>&1
}

count_downloads() {
  local n=0 line
  while read -r line; do
    if [[ $line != 'go: downloading '* ]]; then
      printf '%s\n' "$line"
    elif [ -t 1 ] && [ "$priority" = 0 ]; then
      printf 'downloading Go modules: %d                                   \r' $((++n))
    fi
  done
}

priority=0 # of a build; one with a lower priority shows no progress

# compile builds packages of a module into a folder; promtool is a tenth without Prometheus' service discoveries.
compile() { # what folder-of-module target ldflags package...
  local what=$1 folder=$2 target=$3 flags=$4
  shift 4
  local total
  total=$(list "$folder" -deps -f '{{if .Stale}}x{{end}}' -tags remove_all_sd "$@" | grep -c x || true)
  if [ "$total" -gt 50 ]; then echo "building $what, once: $total packages" >&2; fi
  SECONDS=0
  # One single-threaded compiler per core is cheapest. Most finish below the memory limit, and so never collect garbage.
  nice -n $priority go -C "$folder" build -toolexec 'env GOMAXPROCS=1 GOGC=off GOMEMLIMIT=2GiB' \
    -v -tags remove_all_sd -ldflags "$flags" -o "$target" "$@" 2>&1 | progress "$what" "$total"
  if [ $SECONDS -ge 2 ]; then echo "built $what in ${SECONDS} s                                   " >&2; fi
}

# need links bin/<name> to the version in use, and builds what is missing: all at once, for linking takes one processor.
need() { # folder package...
  local folder=test/tools/$1 flags=-s path version name built missing=() files=() names=() versions=()
  shift
  local listed
  listed=$(list "$folder" -find -f '{{.ImportPath}} {{.Module.Version}}' "$@")
  while read -r path version; do
    name=${path%/v[0-9]} name=${name##*/}
    built=$name
    case $folder/$name in
      */servers/server) name=etcd ;;
      */helm3/helm | */cloudnative-pg/manager) name=${folder##*/} ;;
    esac
    if [[ $path = k8s.io/kubernetes/* ]]; then
      flags="-s -X k8s.io/component-base/version.gitVersion=$version -X k8s.io/component-base/version.gitMajor=1 -X k8s.io/component-base/version.gitMinor=$(cut -d. -f2 <<<"$version")"
    fi
    if [ ! -x "bin/cache/$name-$version" ]; then files+=("$built") names+=("$name") versions+=("$version") missing+=("$path"); fi
    ln -sfn "cache/$name-$version" "bin/$name"
  done <<<"$listed"
  if [ ${#missing[@]} -eq 0 ]; then return; fi
  local new i
  new=$(mktemp -d bin/cache/new-XXXXXX)
  compile "${names[*]}" "$folder" "$root/$new/" "$flags" "${missing[@]}"
  for i in "${!names[@]}"; do mv "$new/${files[i]}" "bin/cache/${names[i]}-${versions[i]}"; done
  rmdir "$new"
}

# shellcheck source=test/tools/prebuilt.sh
. test/tools/prebuilt.sh

programs=(./cmd/mintlog ./cmd/mintlog-audit ./cmd/kubectl-credentials)
kubernetes=(kube-apiserver kubectl)
level=${1:-all}
case $level in
  demo) programs=(./cmd/mintlog ./cmd/kubectl-credentials ./test/demo) ;;
  test) ;;
  sandbox | all) kubernetes+=(kube-controller-manager) ;;
  pods | cluster) kubernetes+=(kube-controller-manager kube-scheduler kubelet kube-proxy kubeadm) ;;
  *) echo "usage: $0 demo|test|sandbox|all|pods|cluster" >&2; exit 2 ;;
esac

need_storage() {
  need victorialogs tool
  case $level in
    demo) [ -x bin/etcd ] || link_etcd || link_demo_etcd || need servers go.etcd.io/etcd/server/v3 ;;
    test | sandbox) link_etcd || need servers go.etcd.io/etcd/server/v3 ;;
    *) need servers go.etcd.io/etcd/{server,etcdutl}/v3 ;; # a restore needs both at one version
  esac
}

# Downloads overlap with the standard library. VictoriaLogs and etcd build at a lower priority, to fill idle cores.
link_kubernetes "${kubernetes[@]}" &
prebuilt=$!
list . -deps "${programs[@]}" >/dev/null &
compile "the standard library" . /dev/null -s net/http
wait $!
priority=10 need_storage &
storage=$!
compile "mintlog and its kubectl plugin" . "$root/bin/" -s "${programs[@]}"
wait $prebuilt

servers=()
for name in "${kubernetes[@]}"; do
  if [ -x "bin/$name" ]; then continue; fi
  if [ "$level" = pods ] || [ "$level" = cluster ]; then
    echo "$name is missing: put the Kubernetes server and node binaries (1.$oldest_kubernetes or later) in PATH, or install micromamba" >&2
    exit 1
  fi
  servers+=("k8s.io/kubernetes/cmd/$name")
done
if [ ${#servers[@]} -gt 0 ]; then need servers "${servers[@]}"; fi
wait $storage
if [ "$level" = demo ]; then exit; fi

need ../.. github.com/nats-io/nats-server/v2 # the version that mintlog embeds
link_helm helm 4 || need helm tool
if [ "$level" = test ] || [ "$level" = sandbox ]; then exit; fi

link_helm helm3 3 || need helm3 tool
need flux tool
need prometheus tool
if [ "$level" = all ]; then
  link_conda moto_server moto_server moto 5.1 || echo "moto is missing, and the test of CloudWatch will fail: install micromamba" >&2
  exit
fi

need cloudnative-pg tool
if [ "$level" = pods ]; then exit; fi

link_conda argocd argocd argocd-cli 3.4 || echo "Argo CD is missing, and its test will fail: install micromamba" >&2
compile cert-manager test/tools/cert-manager "$root/bin/" -s .
