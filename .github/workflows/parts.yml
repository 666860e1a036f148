# The tests that test.yml leaves out, each part on a machine of its own. The release workflow runs them too.
name: parts
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: |
          parts=$("$(tools/node.sh)/node" test/parts/main.ts names | jq --raw-input --null-input --compact-output '[inputs]')
          echo "parts=$parts" >> "$GITHUB_OUTPUT"

  part:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          # The upgrade tests run earlier releases.
          fetch-depth: 0
      - name: Free disk space for the GPU image
        if: matrix.part == 'gpu'
        run: tools/release.sh free-disk
        env:
          TAG: none
      - run: tools/runner.sh
      - run: make test-full PART="$PART"
        env:
          PART: ${{ matrix.part }}
