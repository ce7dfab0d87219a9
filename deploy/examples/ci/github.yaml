# .github/workflows/database-password.yaml: mints the first password into the environment secret ORDERS_PASSWORD without
# printing it. The runner needs gh, kubectl, kubectl-credentials and access to kube-apiserver.
name: database password
on:
  workflow_dispatch:
    inputs:
      replace: {description: ID of the password to replace, required: false}
permissions: {contents: read}
concurrency: database-password
jobs:
  mint:
    runs-on: self-hosted
    environment: production
    steps:
      - uses: actions/checkout@v4
      - name: mint
        env:
          KUBE_SERVER: ${{ vars.KUBE_SERVER }}
          KUBE_CA: ${{ vars.KUBE_CA }}
          KUBE_NAMESPACE: ${{ vars.KUBE_NAMESPACE }}
          KUBE_TOKEN: ${{ secrets.KUBE_TOKEN }}
          GH_TOKEN: ${{ secrets.SECRETS_WRITER }} # can write the environment's secrets and variables
          STORED_ID: ${{ vars.ORDERS_PASSWORD_ID }}
          REPLACE: ${{ inputs.replace }}
        run: |
          work=$(mktemp -d)
          trap 'rm -rf "$work"' EXIT
          gh secret list --env production > /dev/null # an expired token fails before the mint
          deploy/examples/ci/mint-once.sh postgres-ci.app "$work/password"
          if [ -e "$work/password" ]; then
            gh secret set ORDERS_PASSWORD --env production < "$work/password"
            gh variable set ORDERS_PASSWORD_ID --env production < "$work/password.id"
          fi
