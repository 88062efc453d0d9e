name: restore
description: Stand-in for actions/cache/restore. It takes the exact key, or else the newest with a prefix.
inputs:
  path: {required: true}
  key: {required: true}
  restore-keys: {default: ""}
runs:
  using: composite
  steps:
    - shell: bash
      working-directory: ${{ github.workspace }}
      env:
        CACHED: ${{ inputs.path }}
        KEY: ${{ inputs.key }}
        PREFIXES: ${{ inputs.restore-keys }}
      run: |
        dir=$CACHE_STORE/$CACHED
        [ ! -f "$dir/$KEY" ] || exec tar -xf "$dir/$KEY"
        for prefix in "$KEY" $PREFIXES; do
          for entry in $(ls -t "$dir/$prefix"* 2>/dev/null); do
            exec tar -xf "$entry"
          done
        done
