name: Tools
description: Restores the build caches, and installs micromamba. Go must be installed.
inputs:
  cache:
    description: Name of the cache. Jobs that compile the same packages share one.
    required: true
runs:
  using: composite
  steps:
    - id: go
      run: echo "modules=$(go env GOMODCACHE)" >>"$GITHUB_OUTPUT"; echo "build=$(go env GOCACHE)" >>"$GITHUB_OUTPUT"
      shell: bash
    - uses: actions/cache@v4
      with:
        path: |
          ${{ steps.go.outputs.modules }}
          ${{ steps.go.outputs.build }}
          bin/cache
        key: ${{ inputs.cache }}-${{ hashFiles('**/go.sum') }}
        restore-keys: ${{ inputs.cache }}-
    # Kubernetes, MySQL and Valkey come from conda-forge.
    - uses: mamba-org/setup-micromamba@v2
      with:
        micromamba-binary-path: /usr/local/bin/micromamba
        init-shell: none
        generate-run-shell: false
        post-cleanup: none
