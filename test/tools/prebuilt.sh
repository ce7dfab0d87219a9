# shellcheck shell=bash
# Links prebuilt programs into bin/ for build.sh. It looks in KUBEBUILDER_ASSETS, in PATH, and on conda-forge if micromamba
# is installed. With PREBUILT=no it finds nothing, so that everything is built from the pinned Go modules.

oldest_kubernetes=33

# version_of prints a program's major and minor version, such as "1 34".
version_of() { # path
  case ${1##*/} in
    kubectl) "$1" version --client ;;
    kubeadm) "$1" version -o short ;;
    helm*) "$1" version --short ;;
    *) "$1" --version ;;
  esac 2>/dev/null | sed -n '1s/^[^0-9]*\([0-9][0-9]*\)\.\([0-9][0-9]*\).*/\1 \2/p'
}

# link_installed links the first installed program of a major version and at least a minor version.
link_installed() { # name major oldest-minor
  [ "${PREBUILT:-}" != no ] || return 1
  local directories directory major minor
  IFS=: read -ra directories <<<"${KUBEBUILDER_ASSETS:-}:$PATH"
  for directory in "${directories[@]}"; do
    # bin/ itself is in PATH after ". .sandbox/env".
    if [ -z "$directory" ] || [ ! -x "$directory/$1" ] || [ "$directory" -ef bin ]; then continue; fi
    read -r major minor <<<"$(version_of "$directory/$1")"
    if [ "${major:-0}" -eq "$2" ] && [ "${minor:-0}" -ge "$3" ]; then
      ln -sfn "$(cd "$directory" && pwd)/$1" "bin/$1"
      return
    fi
    echo "not using $directory/$1: it is version ${major:-?}.${minor:-?}, and $2.$3 or a later $2.x is required" >&2
  done
  return 1
}

# link_conda installs a conda-forge package into bin/cache/, once, and links one of its programs.
link_conda() { # name program package version
  [ "${PREBUILT:-}" != no ] || return 1
  local prefix=cache/$3-$4
  if [ ! -e "bin/$prefix.installed" ]; then
    command -v micromamba >/dev/null || return 1
    echo "installing $3 $4 from conda-forge" >&2
    rm -rf "bin/cache/$3-$4"
    if ! micromamba create --yes --quiet --prefix "$PWD/bin/$prefix" --override-channels --channel conda-forge "$3=$4" >"bin/$prefix.log" 2>&1; then
      echo "could not install $3 $4: see bin/$prefix.log" >&2
      return 1
    fi
    touch "bin/$prefix.installed"
  fi
  [ -x "bin/$prefix/bin/$2" ] && ln -sfn "$prefix/bin/$2" "bin/$1"
}

# link_kubernetes leaves no link for the programs it cannot find.
link_kubernetes() { # name...
  local name package
  for name; do
    case $name in
      kubectl) package=kubernetes-client ;;
      *) package=kubernetes-server ;; # depends on kubernetes-node
    esac
    link_installed "$name" 1 $oldest_kubernetes || link_conda "$name" "$name" $package 1.34 || rm -f "bin/$name"
  done
}

link_etcd() { link_installed etcd 3 5; }

# conda-forge has etcd 3.4.16 only. It lacks the progress notifications that the tests' waits for kube-apiserver's watch cache
# rely on, so every other target replaces this link.
link_demo_etcd() { link_conda etcd etcd etcd 3.4; }

link_helm() { # name major
  local minor=2
  if [ "$2" = 3 ]; then minor=19; fi
  link_installed "$1" "$2" $minor || link_conda "$1" helm kubernetes-helm "$2.$minor"
}
