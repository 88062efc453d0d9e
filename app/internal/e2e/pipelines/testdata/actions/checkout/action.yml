name: checkout
description: Stand-in for actions/checkout. It always detaches HEAD.
inputs:
  ref: {default: ""}
  token: {default: "${{ github.token }}"}
  fetch-depth: {default: "1"}
  persist-credentials: {default: "true"}
runs:
  using: composite
  steps:
    - shell: bash
      working-directory: ${{ github.workspace }}
      env:
        REF: ${{ inputs.ref || github.sha }}
        TOKEN: ${{ inputs.token }}
        DEPTH: ${{ inputs.fetch-depth }}
        PERSIST: ${{ inputs.persist-credentials }}
      run: |
        key=http.$GITHUB_SERVER_URL/.extraheader
        git init -q -b main
        git remote add origin "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
        git config "$key" "AUTHORIZATION: basic $(printf 'x-access-token:%s' "$TOKEN" | base64 -w0)"
        if [ "$DEPTH" = 0 ]; then
          git fetch -q origin "$REF" '+refs/heads/*:refs/remotes/origin/*' '+refs/tags/*:refs/tags/*'
        else
          git fetch -q --no-tags --depth="$DEPTH" origin "$REF"
        fi
        git checkout -q --detach FETCH_HEAD
        [ "$PERSIST" = true ] || git config --unset "$key"
