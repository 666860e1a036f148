# Publishes a release when a tag such as v0.1.0 is pushed. CONTRIBUTING.md says which variables it needs.
#   images, chart                                         in the registry
#   chart, install.yaml, Python wheel, npm package, SBOM  as files of the release
# All have signed provenance: gh attestation verify FILE --repo OWNER/NAME
name: release
on:
  push:
    tags: ['v[0-9]*']

permissions: {}

env:
  TAG: ${{ github.ref_name }}
  REGISTRY: ${{ vars.REGISTRY }}
  REGISTRY_USER: ${{ vars.REGISTRY_USER || github.actor }}

jobs:
  test:
    permissions:
      contents: read
    uses: ./.github/workflows/test.yml

  parts:
    permissions:
      contents: read
    uses: ./.github/workflows/parts.yml

  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Check the versions and the registry
        run: tools/release.sh check

  # Each architecture is built on a machine of its own kind, since emulation is slow.
  build:
    needs: [test, parts, check]
    strategy:
      matrix:
        include:
          - { arch: amd64, runner: ubuntu-24.04 }
          - { arch: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Build and push the image
        run: tools/release.sh image murmuration "$ARCH"
        env:
          ARCH: ${{ matrix.arch }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD || github.token }}

  image:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: read
      packages: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Join the architectures under one tag
        id: joined
        run: tools/release.sh join murmuration 'amd64 arm64' >> "$GITHUB_OUTPUT"
        env:
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD || github.token }}
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        if: ${{ !github.event.repository.private }}
        with:
          subject-name: ${{ steps.joined.outputs.name }}
          subject-digest: ${{ steps.joined.outputs.digest }}

  # No job waits for these images, and each can be run again by itself. TensorFlow and CUDA are built for amd64 only.
  large-image:
    needs: [test, parts, check]
    strategy:
      fail-fast: false
      matrix:
        image: [murmuration-tensorflow, murmuration-gpu]
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: read
      packages: write
      id-token: write
      attestations: write
    env:
      IMAGE: ${{ matrix.image }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Free disk space
        run: tools/release.sh free-disk
      - name: Build and push the image
        run: tools/release.sh image "$IMAGE" amd64
        env:
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD || github.token }}
      - name: Give it the tag of the release
        id: joined
        run: tools/release.sh join "$IMAGE" amd64 >> "$GITHUB_OUTPUT"
        env:
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD || github.token }}
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        if: ${{ !github.event.repository.private }}
        with:
          subject-name: ${{ steps.joined.outputs.name }}
          subject-digest: ${{ steps.joined.outputs.digest }}

  # A release only appears once the image that its chart installs is there.
  publish:
    needs: image
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
      packages: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Write the chart, install.yaml, the Python wheel, the npm package and its SBOM
        run: tools/release.sh files release
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        if: ${{ !github.event.repository.private }}
        with:
          subject-path: release/*
      - name: Push the chart
        run: tools/release.sh chart release
        env:
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD || github.token }}
      - name: Create the release
        run: gh release create "$TAG" release/* --verify-tag --generate-notes
        env:
          GH_TOKEN: ${{ github.token }}
