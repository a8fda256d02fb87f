name: vulnerabilities
on:
  schedule:
    - cron: "17 4 * * *" # they become known without a commit
  push:
    branches: [main]
  pull_request:
    paths: ["**.mod", "**.sum", ".github/workflows/vulnerabilities.yml"]

permissions:
  contents: read

jobs:
  known:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: "1.27"
          check-latest: true
      - run: .ci/run vulnerabilities
