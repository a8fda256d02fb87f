name: release
on:
  push:
    tags: ["v*"]
  release:
    types: [published]
  workflow_dispatch: # a rehearsal, which publishes nothing

permissions:
  contents: read

jobs:
  test:
    if: github.event_name != 'release'
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: "1.27"
          check-latest: true
          cache: false # a cache would also bring the results of earlier tests
      - run: sudo .ci/run --install test
      - run: .ci/run test # go test ./...

  # Builds what draft builds, but has no permission to publish or sign it.
  rehearsal:
    if: github.event_name == 'workflow_dispatch'
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # goreleaser looks at the tags
          persist-credentials: false
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: "1.27"
          check-latest: true
          cache: false
      - run: .ci/run vulnerabilities
      - run: go tool -modfile=.ci/tools/goreleaser.mod goreleaser release --clean --snapshot

  draft:
    if: github.event_name == 'push'
    needs: test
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
          go-version: "1.27"
          check-latest: true
          cache: false # what is published comes from nobody's cache
      - run: .ci/run vulnerabilities
      - run: go tool -modfile=.ci/tools/goreleaser.mod goreleaser release --clean
        env:
          GITHUB_TOKEN: ${{ secrets.GITHUB_TOKEN }}
          GORELEASER_CURRENT_TAG: ${{ github.ref_name }} # the commit may have other tags too
      # Signs each file's checksum, with the commit and the workflow that made it:
      #   gh attestation verify FILE --repo kafsck/kafsck
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        if: ${{ !github.event.repository.private }} # that would need GitHub's Enterprise plan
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
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: "1.27" # the image is built with this Go, because the Containerfile's may lack security fixes
          check-latest: true
          cache: false
      - run: docker build -f Containerfile --build-arg GO="$(go env GOVERSION)" -t kafsck . && docker run --rm kafsck version
      - run: |
          echo "$TOKEN" | docker login ghcr.io -u "$GITHUB_ACTOR" --password-stdin
          tags=(-t "ghcr.io/kafsck/kafsck:${GITHUB_REF_NAME#v}")
          [[ $GITHUB_REF_NAME == *-* ]] || tags+=(-t ghcr.io/kafsck/kafsck:latest) # not for a pre-release
          docker buildx create --use
          docker buildx build -f Containerfile --platform linux/amd64,linux/arm64 --push \
            --build-arg VERSION="${GITHUB_REF_NAME#v}" --build-arg COMMIT="$GITHUB_SHA" --build-arg GO="$(go env GOVERSION)" \
            --build-arg DATE="$(TZ=UTC0 git show -s --format=%cd --date=format-local:%Y-%m-%dT%H:%M:%SZ)" \
            "${tags[@]}" .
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
      # Without its key, each of these steps only prints a notice.
      - run: .ci/push-package tap git@github.com:kafsck/homebrew-tap.git "$GITHUB_REF_NAME"
        env:
          DEPLOY_KEY: ${{ secrets.TAP_KEY }}
      - run: .ci/push-package aur ssh://aur@aur.archlinux.org/kafsck.git "$GITHUB_REF_NAME"
        env:
          DEPLOY_KEY: ${{ secrets.AUR_KEY }}
