# Run this with `make dist`: .ci/dist sets the variables, and adds the platforms and the output directory.
version: 2
project_name: chant

# GoReleaser never publishes. The release workflow uploads the files that CI has tested.
snapshot:
  version_template: '{{ trimprefix .Env.VERSION "v" }}'

builds:
  - main: ./cmd/chant
    targets: [TARGETS]
    mod_timestamp: "946684800" # 2000-01-01, as below
    ldflags: ["-s -w -X main.release={{ .Env.VERSION }}"]

archives:
  - name_template: "chant_{{ .Version }}_{{ .Os }}_{{ .Arch }}"
    # With a fixed owner, mode and time, one commit always gives the same archive.
    builds_info: {owner: root, group: root, mode: 0755}
    files:
      - src: LICENSE
        info: &plain {owner: root, group: root, mode: 0644, mtime: "2000-01-01T00:00:00Z"}
      - {src: README.md, info: *plain}
      - {src: CHANGELOG.md, info: *plain}
      - {src: "{{ .Env.STAGE }}/{{ .Os }}/{{ .Arch }}/THIRD_PARTY_NOTICES", strip_parent: true, dst: ., info: *plain}
      - {src: app/cli/scripts/chant.bash, dst: completions/chant.bash, info: *plain}
      - {src: app/cli/scripts/chant.zsh, dst: completions/_chant, info: *plain}
      - {src: app/cli/scripts/chant.fish, dst: completions/chant.fish, info: *plain}

sboms:
  - artifacts: archive
    documents: ["{{ .ArtifactName }}.spdx.json"]
    # The default arguments look modules up on the network.
    args: [scan, $artifact, --output, spdx-json=$document, --source-name, chant, --source-version, "{{ .Env.VERSION }}"]
    # Syft guesses licenses from files that are not linked, so they are left to THIRD_PARTY_NOTICES.
    env: [SYFT_CHECK_FOR_APP_UPDATE=false, SYFT_GOLANG_SEARCH_LOCAL_MOD_CACHE_LICENSES=false]

checksum:
  name_template: checksums.txt
  extra_files:
    - glob: "{{ .Env.STAGE }}/chant-*.tgz"

changelog:
  disable: true
