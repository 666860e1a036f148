#!/usr/bin/env bash
# release.sh: the steps of .github/workflows/release.yml. TAG is the tag of the release, such as v0.1.0, and REGISTRY where images
# and chart go, such as registry.example/team.
#   release.sh check                 succeeds if the tag fits the versions in the sources, and there is a registry
#   release.sh image IMAGE ARCH      builds an image on a machine of this architecture, and pushes it with the tag VERSION-ARCH
#   release.sh free-disk             deletes toolchains of a runner hosted by GitHub, to make room for a large image
#   release.sh join IMAGE 'ARCH...'  gives these images one tag, VERSION, and prints the name and the digest
#   release.sh files FOLDER          writes the chart, install.yaml, the Python wheel, the npm package and its SBOM
#   release.sh manifest              prints install.yaml
#   release.sh chart FOLDER          pushes the chart in this folder
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

cd "$REPO"
version=${TAG#v}

check() {
  local file found
  while read -r file found; do
    [[ $found == "$version" ]] ||
      die "The tag is $TAG, but $file has the version $found." "Correct the file, and tag the commit that does."
  done << LIST
package.json $(sed -n 's/^  "version": "\(.*\)",$/\1/p' package.json)
charts/murmuration/Chart.yaml $(sed -n 's/^version: //p' charts/murmuration/Chart.yaml)
charts/murmuration/Chart.yaml $(sed -n 's/^appVersion: "\(.*\)"$/\1/p' charts/murmuration/Chart.yaml)
python/pyproject.toml $(sed -n 's/^version = "\(.*\)"$/\1/p' python/pyproject.toml)
manifests/operator/install.yaml $(sed -n 's/^ *image: murmuration://p' manifests/operator/install.yaml)
LIST
  [[ -n $REGISTRY ]] || die "No registry is named." \
    "Set the variable REGISTRY of the repository to where the images belong, such as registry.example/team."
}

# log_in COMMAND...: `docker login` and `helm registry login` take the same flags
log_in() { "$@" "${REGISTRY%%/*}" --username "$REGISTRY_USER" --password-stdin <<< "$REGISTRY_PASSWORD" >&2; }

image() {
  log_in docker login
  docker buildx create --use > /dev/null
  if [[ $1 == murmuration-gpu ]]; then check_gpu_image; fi
  docker buildx build --target "$1" --tag "$REGISTRY/$1:$version-$2" --provenance mode=max --sbom true --push .
}

# The build that pushes the image takes the same layers from the cache.
check_gpu_image() {
  docker buildx build --target murmuration-gpu --tag murmuration-gpu:check --load .
  docker run --rm -i --network none --entrypoint node murmuration-gpu:check --input-type=module - < "$TOOLS/check-gpu-image.mjs"
  docker image rm murmuration-gpu:check
}

# Such a runner guarantees 14 GB. The stages of the GPU image and its compressed layers need more.
free-disk() {
  [[ ${RUNNER_ENVIRONMENT:-} == github-hosted ]] ||
    die "free-disk deletes installed software, so it runs only on a runner that GitHub hosts." "On other machines, leave this step out."
  sudo rm -rf /usr/local/lib/android /usr/local/.ghcup /usr/share/dotnet /usr/share/swift /opt/hostedtoolcache/CodeQL
  docker image prune --all --force
  df -h /
}

join() {
  local name=$REGISTRY/$1 arch parts=()
  for arch in $2; do parts+=("$name:$version-$arch"); done
  log_in docker login
  docker buildx imagetools create --tag "$name:$version" "${parts[@]}" >&2
  printf 'name=%s\ndigest=%s\n' "$name" "$(docker buildx imagetools inspect "$name:$version" --format '{{.Manifest.Digest}}')"
}

# All that the chart installs by default, with the image of the release. Validators run the image of the operator.
manifest() {
  check
  printf '%s\n' "# Murmuration $version, for Kubernetes 1.30 or later: kubectl apply --server-side -f install.yaml"
  { cat manifests/operator/install.yaml && echo --- && cat manifests/operator/admission/policy.yaml; } |
    IMAGE=$REGISTRY/murmuration:$version perl -ne 's/^( *image: )murmuration:.*/$1$ENV{IMAGE}/; print unless /^# Generated /'
}

# wheel SCRATCH FOLDER: builds from a copy, which gets the licence, and has nothing of an earlier build
wheel() {
  mkdir "$1"
  cp -R python/murmuration python/pyproject.toml LICENSE NOTICE "$1"
  python3 -m pip wheel --quiet --disable-pip-version-check --no-deps --wheel-dir "$2" "$1" ||
    die "The Python wheel could not be built, see above." "It needs Python 3.10 or newer with pip, which fetches setuptools."
}

files() {
  local folder helm aside=$REPO/.work/release
  check
  mkdir -p "$1"
  folder=$(cd "$1" && pwd)
  manifest > "$folder/install.yaml"
  helm=$("$TOOLS/get.sh" helm)
  # The chart of a release names its images, so that it can be installed without any value.
  rm -rf "$aside"
  mkdir -p "$aside"
  cp -R charts/murmuration "$aside"
  REGISTRY=$REGISTRY perl -pi -e 's/^  registry: ""$/  registry: $ENV{REGISTRY}/' "$aside/murmuration/values.yaml"
  "$helm" package "$aside/murmuration" --destination "$folder"
  wheel "$aside/python" "$folder"
  rm -rf "$aside"
  mv "$folder/murmuration-$version.tgz" "$folder/murmuration-chart-$version.tgz"
  "$TOOLS/build.sh"
  PATH=$("$TOOLS/node.sh"):$PATH
  npm pack --ignore-scripts --pack-destination "$folder"
  npm sbom --omit dev --sbom-format cyclonedx > "$folder/murmuration-$version.cdx.json"
}

chart() {
  local helm plain=''
  helm=$("$TOOLS/get.sh" helm)
  # Docker speaks HTTP to a registry on loopback by itself. Helm has to be told.
  if [[ $REGISTRY =~ ^(localhost|127\.0\.0\.1)[:/] ]]; then plain=--plain-http; fi
  log_in "$helm" registry login ${plain:+"$plain"}
  "$helm" push "$1/murmuration-chart-$version.tgz" "oci://$REGISTRY/charts" ${plain:+"$plain"}
}

case ${1:-} in
  check | image | free-disk | join | manifest | files | chart) "$@" ;;
  *) die "usage: tools/release.sh check | image IMAGE ARCH | free-disk | join IMAGE ARCHS | manifest | files FOLDER | chart FOLDER" ;;
esac
