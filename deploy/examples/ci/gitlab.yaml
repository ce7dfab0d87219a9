# .gitlab-ci.yml: mints the first password into the project variable ORDERS_PASSWORD without printing it. The image needs
# kubectl, kubectl-credentials and curl. KUBE_SERVER, KUBE_CA, KUBE_NAMESPACE, KUBE_TOKEN and VARIABLES_WRITER (a project
# access token) are masked, protected variables. To replace a password, run the job with REPLACE set to its ID.
database-password:
  rules: [{when: manual, allow_failure: true}] # without allow_failure, every pipeline would wait for this job
  resource_group: database-password
  script:
    - |
      work=$(mktemp -d)
      trap 'rm -rf "$work"' EXIT
      printf 'PRIVATE-TOKEN:%s\n' "$VARIABLES_WRITER" > "$work/header"
      variables=$CI_API_V4_URL/projects/$CI_PROJECT_ID/variables
      api() { curl --fail --silent --show-error --header "@$work/header" --output /dev/null "$@"; }
      # store KEY FILE MASKED updates or creates a variable.
      store() {
        api --form "value=<$2" --form "masked=$3" --form protected=true --request PUT "$variables/$1" 2>/dev/null ||
          api --form "value=<$2" --form "masked=$3" --form protected=true --form "key=$1" "$variables"
      }
    - api "$variables" # an expired token fails before the mint
    - STORED_ID=${ORDERS_PASSWORD_ID:-} deploy/examples/ci/mint-once.sh postgres-ci.app "$work/password"
    - if [ ! -e "$work/password" ]; then exit 0; fi
    - store ORDERS_PASSWORD "$work/password" true
    - store ORDERS_PASSWORD_ID "$work/password.id" false
