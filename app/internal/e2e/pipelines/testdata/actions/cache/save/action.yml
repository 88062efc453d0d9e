name: save
description: Stand-in for actions/cache/save. An entry is immutable, and a failure is only a warning.
inputs:
  path: {required: true}
  key: {required: true}
runs:
  using: composite
  steps:
    - shell: bash
      working-directory: ${{ github.workspace }}
      env:
        CACHED: ${{ inputs.path }}
        KEY: ${{ inputs.key }}
      run: |
        dir=$CACHE_STORE/$CACHED
        [ -e "$CACHED" ] && [ ! -e "$dir/$KEY" ] || exec echo "cache $KEY was not saved"
        mkdir -p "$dir"
        tar -cf "$dir/$KEY" "$CACHED"
