# goreleaser v2, pinned in .ci/tools/goreleaser.mod.
#   go tool -modfile=.ci/tools/goreleaser.mod goreleaser check
#   go tool -modfile=.ci/tools/goreleaser.mod goreleaser release --snapshot --clean
# Builds are reproducible: no cgo, trimmed paths, and every date is that of the
# commit, never that of the build.
version: 2
project_name: kafsck

before:
  hooks:
    # Completions and man pages are made from the command tree by a program of
    # its own, so that the generator is no part of the binary. Their date is
    # the commit's.
    - go run ./internal/dev/gendocs -date {{ .CommitDate }} -version {{ .Version }} -man man -compressed man/gz -completions completions

snapshot:
  version_template: "{{ incpatch .Version }}-snapshot.{{ .ShortCommit }}"

metadata:
  mod_timestamp: "{{ .CommitTimestamp }}"

builds:
  - id: kafsck
    main: .
    binary: kafsck
    env:
      - CGO_ENABLED=0
    goos: [linux, darwin, windows]
    goarch: [amd64, arm64]
    flags:
      - -trimpath
      - -buildvcs=false # ldflags say it; so a source archive gives the same binary as a clone
    ldflags:
      - -s -w
      - -X github.com/kafsck/kafsck/cmd.buildVersion={{ .Version }}
      - -X github.com/kafsck/kafsck/cmd.buildCommit={{ .FullCommit }}
      - -X github.com/kafsck/kafsck/cmd.buildDate={{ .CommitDate }}
    mod_timestamp: "{{ .CommitTimestamp }}"

archives:
  - id: kafsck
    ids: [kafsck]
    formats: [tar.gz]
    format_overrides:
      - goos: windows
        formats: [zip]
    name_template: "{{ .ProjectName }}_{{ .Version }}_{{ .Os }}_{{ .Arch }}"
    wrap_in_directory: true
    builds_info:
      owner: root
      group: root
      mode: 0755
      mtime: "{{ .CommitDate }}"
    files:
      - src: README.md
        info: &info
          owner: root
          group: root
          mode: 0644
          mtime: "{{ .CommitDate }}"
      - src: LICENSE
        info: *info
      - src: THIRD_PARTY_LICENSES
        info: *info
      - src: CHANGELOG.md
        info: *info
      - src: SECURITY.md
        info: *info
      - src: docs/*.*
        info: *info
      - src: docs/install/*
        info: *info
      - src: docs/recipes/*.*
        info: *info
      - src: docs/recipes/kafsck-textconv # git runs it as a program
        info:
          owner: root
          group: root
          mode: 0755
          mtime: "{{ .CommitDate }}"
      - src: docs/reference/*
        info: *info
      - src: testdata/example
        info: *info
      - src: completions/*
        info: *info
      - src: man/*.1
        info: *info

# One CycloneDX list a binary, read from what the linker recorded in it. No
# serial number and no time, and the hash of the tool in it doesn't depend on
# where that was built: the same commit gives the same list.
sboms:
  - id: cyclonedx
    artifacts: binary
    ids: [kafsck]
    cmd: go
    args:
      - run # go tool knows no -trimpath
      - -modfile=../.ci/tools/cyclonedx-gomod.mod # runs in dist/
      - -trimpath
      - -buildvcs=false
      - -exec=env GOOS={{ .Os }} GOARCH={{ .Arch }} # otherwise the list names this machine's platform
      - github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod
      - bin
      - -json
      - -std
      - -noserial
      - -notimestamp
      - -version=v{{ .Version }}
      - -output=$document
      - $artifact
    documents:
      - "{{ .Binary }}_{{ .Version }}_{{ .Os }}_{{ .Arch }}.cdx.json"

checksum:
  name_template: checksums.txt
  algorithm: sha256

nfpms:
  - id: packages
    ids: [kafsck]
    package_name: kafsck
    formats: [deb, rpm]
    vendor: The kafsck authors
    homepage: https://github.com/kafsck/kafsck
    maintainer: The kafsck authors <kafsck@users.noreply.github.com>
    description: |-
      Offline checker for the files of an Apache Kafka broker.
      Reads, checks and repairs log segments, indexes, snapshots and
      checkpoints without a running broker. Reading never writes.
    license: Apache-2.0
    section: admin
    priority: optional
    bindir: /usr/bin
    mtime: "{{ .CommitDate }}"
    scripts:
      preremove: .ci/preremove
    rpm:
      buildhost: localhost # not the machine's name: the same commit gives the same package
    contents:
      - src: man/gz/*.1.gz
        dst: /usr/share/man/man1/
        file_info: &file
          mode: 0644
          owner: root
          group: root
          mtime: "{{ .CommitDate }}"
      - src: completions/kafsck.bash
        dst: /usr/share/bash-completion/completions/kafsck
        file_info: *file
      - src: completions/kafsck.zsh
        dst: /usr/share/zsh/vendor-completions/_kafsck
        file_info: *file
        packager: deb
      - src: completions/kafsck.zsh
        dst: /usr/share/zsh/site-functions/_kafsck
        file_info: *file
        packager: rpm
      - src: completions/kafsck.fish
        dst: /usr/share/fish/vendor_completions.d/kafsck.fish
        file_info: *file
      # The timer isn't enabled: systemctl enable --now kafsck-scrub.timer
      - src: docs/recipes/kafsck-scrub.*
        dst: /usr/lib/systemd/system/
        file_info: *file
      - src: docs/recipes/kafsck.default
        dst: /etc/default/kafsck
        type: config|noreplace
        file_info: *file
      # The directories that are kafsck's alone go with the package.
      - dst: /usr/share/doc/kafsck
        type: dir
        file_info: &dir
          mode: 0755
          owner: root
          group: root
          mtime: "{{ .CommitDate }}"
        packager: rpm
      - dst: /usr/share/doc/kafsck/docs
        type: dir
        file_info: *dir
        packager: rpm
      - dst: /usr/share/doc/kafsck/docs/install
        type: dir
        file_info: *dir
        packager: rpm
      - dst: /usr/share/doc/kafsck/docs/recipes
        type: dir
        file_info: *dir
        packager: rpm
      - dst: /usr/share/doc/kafsck/docs/reference
        type: dir
        file_info: *dir
        packager: rpm
      - dst: /usr/share/doc/kafsck/testdata
        type: dir
        file_info: *dir
        packager: rpm
      - dst: /usr/share/doc/kafsck/testdata/example
        type: dir
        file_info: *dir
        packager: rpm
      - dst: /usr/share/doc/kafsck/testdata/example/__cluster_metadata-0
        type: dir
        file_info: *dir
        packager: rpm
      - dst: /usr/share/doc/kafsck/testdata/example/orders-0
        type: dir
        file_info: *dir
        packager: rpm
      - dst: /usr/share/doc/kafsck/testdata/example/orders-1
        type: dir
        file_info: *dir
        packager: rpm
      - dst: /usr/share/licenses/kafsck
        type: dir
        file_info: *dir
        packager: rpm
      - src: LICENSE
        dst: /usr/share/doc/kafsck/copyright
        file_info: *file
        packager: deb
      - src: THIRD_PARTY_LICENSES
        dst: /usr/share/doc/kafsck/THIRD_PARTY_LICENSES
        file_info: *file
        packager: deb
      - src: LICENSE
        dst: /usr/share/licenses/kafsck/LICENSE
        type: license
        file_info: *file
        packager: rpm
      - src: THIRD_PARTY_LICENSES
        dst: /usr/share/licenses/kafsck/THIRD_PARTY_LICENSES
        type: license
        file_info: *file
        packager: rpm
      # The manual, for a bad day on a machine without a network. The README's links lead there.
      # CONTRIBUTING.md and docs/dev are left out, because they are of no use without the source.
      - src: docs/*.*
        dst: /usr/share/doc/kafsck/docs/
        file_info: *file
      - src: docs/install/*
        dst: /usr/share/doc/kafsck/docs/install/
        file_info: *file
      - src: docs/recipes/*.*
        dst: /usr/share/doc/kafsck/docs/recipes/
        file_info: *file
      - src: docs/recipes/kafsck-textconv
        dst: /usr/share/doc/kafsck/docs/recipes/kafsck-textconv
        file_info:
          mode: 0755
          owner: root
          group: root
          mtime: "{{ .CommitDate }}"
      - src: docs/reference/*
        dst: /usr/share/doc/kafsck/docs/reference/
        file_info: *file
      # The log dir with which the manual's pages begin.
      - src: testdata/example/
        dst: /usr/share/doc/kafsck/testdata/example
        file_info: *file
      - src: README.md
        dst: /usr/share/doc/kafsck/README.md
        file_info: *file
      - src: CHANGELOG.md
        dst: /usr/share/doc/kafsck/CHANGELOG.md
        file_info: *file
      - src: SECURITY.md
        dst: /usr/share/doc/kafsck/SECURITY.md
        file_info: *file
      - src: copyright
        dst: /usr/share/doc/kafsck/LICENSE
        type: symlink
        file_info: &link
          mode: 0777
          mtime: "{{ .CommitDate }}"
        packager: deb
      - src: ../../licenses/kafsck/LICENSE
        dst: /usr/share/doc/kafsck/LICENSE
        type: symlink
        file_info: *link
        packager: rpm
      - src: ../../licenses/kafsck/THIRD_PARTY_LICENSES
        dst: /usr/share/doc/kafsck/THIRD_PARTY_LICENSES
        type: symlink
        file_info: *link
        packager: rpm

release:
  github:
    owner: kafsck
    name: kafsck
  # A person looks at it before the world does.
  draft: true
  prerelease: auto # for a tag such as v1.0.0-rc.1
  # If the job is run again, it completes its draft instead of adding a second one. A published release is never changed.
  use_existing_draft: true
  replace_existing_artifacts: true
  header: |
    The [changelog](https://github.com/kafsck/kafsck/blob/{{ .Tag }}/CHANGELOG.md) says what is new in this release, and what to do when you upgrade.

changelog:
  # CHANGELOG.md is written by hand, for users.
  disable: true
