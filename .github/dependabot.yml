version: 2
updates:
  - package-ecosystem: gomod
    directory: /
    schedule: {interval: weekly}
    groups:
      modules: {patterns: ["*"]}
    ignore:
      # From v1.3.0 on, it links net/http and TLS into this offline tool.
      - dependency-name: github.com/olekukonko/errors
      # From v1.1.6 on, it requires that version.
      - dependency-name: github.com/olekukonko/tablewriter
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: weekly}
  - package-ecosystem: docker # the Containerfile's base image, with its digest
    directory: /
    schedule: {interval: weekly}
