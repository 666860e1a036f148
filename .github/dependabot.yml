# tools/go is left out: its versions are those of tools/versions.env, and change together.
version: 2
updates:
  - package-ecosystem: npm
    directories: [/, /contracts]
    schedule:
      interval: weekly
    groups:
      # These have to be of one release.
      tensorflow:
        patterns: ['@tensorflow/*']
      libp2p:
        patterns: ['*libp2p*', '@multiformats/*', multiformats]
      others:
        update-types: [minor, patch]
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
    groups:
      actions:
        patterns: ['*']
