name: release
on:
  push:
    tags: ["v*"]
  release:
    types: [published]

permissions:
  contents: read

jobs:
  draft:
    if: github.event_name == 'push'
    permissions:
      contents: write
      id-token: write # says to Sigstore which workflow signs
      attestations: write
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # goreleaser looks at the tags
          persist-credentials: false
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version-file: go.mod
          check-latest: true
          cache: false # what is published comes from nobody's cache
      - run: .ci/run vulnerabilities
      - run: go tool -modfile=.ci/tools/goreleaser.mod goreleaser release --clean
        env:
          GITHUB_TOKEN: ${{ secrets.GITHUB_TOKEN }}
      # Signs each file's checksum, with the commit and the workflow that made it:
      #   gh attestation verify FILE --repo kafsck/kafsck
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-checksums: dist/checksums.txt

  # Once a person has published the draft: the image, the Homebrew tap and the package of
  # the Arch User Repository. The deploy keys belong to these two repositories alone.
  image:
    if: github.event_name == 'release'
    permissions:
      contents: read
      packages: write
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: docker build -f Containerfile -t kafsck . && docker run --rm kafsck version
      - run: |
          echo "$TOKEN" | docker login ghcr.io -u "$GITHUB_ACTOR" --password-stdin
          docker buildx create --use
          docker buildx build -f Containerfile --platform linux/amd64,linux/arm64 --push \
            --build-arg VERSION="${GITHUB_REF_NAME#v}" --build-arg COMMIT="$GITHUB_SHA" \
            --build-arg DATE="$(TZ=UTC0 git show -s --format=%cd --date=format-local:%Y-%m-%dT%H:%M:%SZ)" \
            -t "ghcr.io/kafsck/kafsck:${GITHUB_REF_NAME#v}" -t ghcr.io/kafsck/kafsck:latest .
        env:
          TOKEN: ${{ secrets.GITHUB_TOKEN }}

  packages:
    if: github.event_name == 'release'
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: |
          curl -fsSL "https://github.com/kafsck/kafsck/archive/refs/tags/$GITHUB_REF_NAME.tar.gz" -o source.tar.gz
          .ci/packages "${GITHUB_REF_NAME#v}" "$(sha256sum source.tar.gz | cut -d ' ' -f 1)" "$RUNNER_TEMP/packages"
      - run: |
          # The keys that GitHub and the Arch User Repository publish on their sites.
          cat >"$RUNNER_TEMP/hosts" <<'END'
          github.com ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl
          aur.archlinux.org ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEuBKrPzbawxA/k2g6NcyV5jmqwJ2s+zpgZGZ7tpLIcN
          END
          push() { # directory, repository, deploy key
            (umask 077 && echo "$3" >"$RUNNER_TEMP/key")
            export GIT_SSH_COMMAND="ssh -i $RUNNER_TEMP/key -o UserKnownHostsFile=$RUNNER_TEMP/hosts"
            git clone "$2" "$RUNNER_TEMP/$1.git"
            cp -R "$RUNNER_TEMP/packages/$1/." "$RUNNER_TEMP/$1.git"
            cd "$RUNNER_TEMP/$1.git"
            git add -A
            git -c user.name=kafsck -c user.email=kafsck@users.noreply.github.com commit -m "kafsck ${GITHUB_REF_NAME#v}"
            git push origin HEAD
          }
          (push tap git@github.com:kafsck/homebrew-tap.git "$TAP_KEY")
          (push aur ssh://aur@aur.archlinux.org/kafsck.git "$AUR_KEY")
        env:
          TAP_KEY: ${{ secrets.TAP_KEY }}
          AUR_KEY: ${{ secrets.AUR_KEY }}
