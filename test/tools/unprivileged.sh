#!/usr/bin/env bash
# unprivileged.sh COMMAND...: runs a command as in a default container, with a user ID other than 0, no capabilities and no
# way to create a user namespace. The command still owns the caller's files, so it shares Go's caches.
set -euo pipefail
# The limit applies only inside the new namespace.
exec unshare --map-user=1000 --map-group=1000 --keep-caps bash -ec '
  echo 0 >/proc/sys/user/max_user_namespaces
  exec setpriv --inh-caps=-all --ambient-caps=-all --no-new-privs "$@"' unprivileged "$@"
