name: upload-artifact
description: Stand-in for actions/upload-artifact, for one directory. A name is unique in a run.
inputs:
  name: {default: artifact}
  path: {required: true}
  include-hidden-files: {default: "false"}
runs:
  using: composite
  steps:
    - shell: bash
      working-directory: ${{ github.workspace }}
      env:
        NAME: ${{ inputs.name }}
        SOURCE: ${{ inputs.path }}
        HIDDEN: ${{ inputs.include-hidden-files }}
      run: |
        [[ -e $SOURCE && ($HIDDEN = true || /$SOURCE != */.*) ]] || exec echo "no files were found"
        mkdir "$ARTIFACT_STORE/$NAME"
        cp -R "$SOURCE/." "$ARTIFACT_STORE/$NAME"
