#!/usr/bin/env bash
# image.sh tag                  prints the image name, with a hash of the files in the image
# image.sh base                 pulls or builds the base image
# image.sh build TARGET TAG     builds a target of the Dockerfile, unless TAG exists
# image.sh anvil FOLDER TAG     builds an image of the program FOLDER/anvil, unless TAG exists
# image.sh python TAG ARG=...   builds an image with Python and these build arguments, unless TAG exists
# image.sh load TAG CLUSTER     loads TAG into the nodes of a kind cluster
# image.sh push TAG NAME        pushes TAG under NAME, which begins with a registry
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

cd "$REPO"

tag() {
  local inputs=() path version
  # the files that .dockerignore includes
  while read -r path; do
    if [[ -e ${path#!} ]]; then inputs+=("$REPO/${path#!}"); fi
  done < <(grep '^!' .dockerignore)
  version=$(sed -n 's/^  "version": "\(.*\)",$/\1/p' package.json)
  printf 'murmuration:%s-%s\n' "$version" "$(key "$REPO/Dockerfile" "${inputs[@]}")"
}

base_image() {
  docker image inspect "$NODE_BASE_IMAGE" > /dev/null 2>&1 && return
  "$TOOLS/registry.sh" pull "$NODE_BASE_IMAGE" && return
  patiently "making $NODE_BASE_IMAGE from packages, once" "$CACHE/log/node-base-image.log" "$TOOLS/airgap/node-base-image.sh"
}

# Pass the proxy settings of this shell to the build, but not into the image.
build_arguments() {
  local name
  for name in HTTP_PROXY HTTPS_PROXY NO_PROXY http_proxy https_proxy no_proxy; do
    if [[ -n ${!name:-} ]]; then printf -- '--build-arg\n%s\n' "$name"; fi
  done
}

build() {
  local target=$1 tag=$2 arguments=(--label "dev.murmuration.target=$1") word
  docker image inspect "$tag" > /dev/null 2>&1 && return
  "$TOOLS/image.sh" base
  while read -r word; do arguments+=("$word"); done < <(build_arguments)
  # --network host: the build has the same network access and DNS as this machine
  local log=$CACHE/log/image-$target.log start pid status=0 step
  start=$(date +%s)
  say "building image $tag"
  # the classic builder would make the stages with Python too, which no other target needs
  local unused='/ AS python-packages$/,/^USER /d'
  if [[ $target == murmuration-gpu ]]; then unused+=';/ AS tensorflow-addon$/,/^COPY --from=tensorflow-addon /d'; fi
  sed "$unused" Dockerfile > "$CACHE/Dockerfile-$target"
  DOCKER_BUILDKIT=0 docker build --network host --file "$CACHE/Dockerfile-$target" --target "$target" --tag "$tag" \
    "${arguments[@]}" . > "$log" 2>&1 &
  pid=$!
  while kill -0 "$pid" 2> /dev/null; do
    sleep 2
    step=$(grep -aE '^Step [0-9]+/' "$log" | tail -1 | cut -c1-70 || true)
    if ((($(date +%s) - start) % 10 < 2)); then say "building image: ${step:-reading files} ($(since "$start"))"; fi
  done
  wait "$pid" || status=$?
  if ((status != 0)); then
    tail -n 25 "$log" >&2
    die "docker build of target $target failed after $(since "$start"). Log: $log"
  fi
  # remove images of older sources; clusters have their own copies
  docker image prune --all --force --filter label=dev.murmuration.target --filter until=24h > /dev/null || true
  say "built image $tag in $(since "$start")"
}

anvil_image() {
  docker image inspect "$2" > /dev/null 2>&1 && return
  "$TOOLS/image.sh" base
  printf '%s\n' "FROM $NODE_BASE_IMAGE" 'COPY anvil /usr/local/bin/' 'USER 65532:65532' 'ENTRYPOINT ["anvil"]' > "$1/Dockerfile"
  DOCKER_BUILDKIT=0 patiently "building image $2" "$CACHE/log/image-anvil.log" docker build --tag "$2" "$1"
}

python_image() {
  docker image inspect "$1" > /dev/null 2>&1 && return
  "$TOOLS/image.sh" base
  local folder=$CACHE/image-python arguments=(--tag "$1") word
  for word in "${@:2}"; do arguments+=(--build-arg "$word"); done
  while read -r word; do arguments+=("$word"); done < <(build_arguments)
  mkdir -p "$folder"
  cp Dockerfile "$folder"
  DOCKER_BUILDKIT=0 patiently "building image $1" "$CACHE/log/image-python.log" \
    docker build --network host --target murmuration-python "${arguments[@]}" "$folder" ||
    die "The image with the requirements of the code could not be built." \
      "Correct requirements.txt. If it was made for another Python, write that version, such as 3.13, into .python-version beside it."
}

load() {
  local tag=$1 cluster=$2 kind
  kind=$("$TOOLS/get.sh" kind)
  # kind skips nodes that already have this image
  patiently "loading $tag into the nodes of \"$cluster\"" "$CACHE/log/kind-load.log" \
    "$kind" load docker-image --name "$cluster" "$tag" ||
    die "kind could not load $tag into the cluster \"$cluster\"." "Check that the cluster exists: $kind get clusters"
}

push() {
  local tag=$1 name=$2
  docker tag "$tag" "$name"
  patiently "pushing $name" "$CACHE/log/image-push.log" docker push "$name" ||
    die "The image could not be pushed as $name." "Check the address, and log in: docker login ${name%%/*}"
}

case ${1:-} in
  tag) tag ;;
  build)
    "$TOOLS/docker.sh" start > /dev/null
    once "image-$2" build "$2" "$3"
    ;;
  anvil) once image-anvil anvil_image "$2" "$3" ;;
  python)
    "$TOOLS/docker.sh" start > /dev/null
    once image-python python_image "${@:2}"
    ;;
  load) load "$2" "$3" ;;
  push) push "$2" "$3" ;;
  base) once base-image base_image ;;
  *) die "usage: tools/image.sh tag | base | build TARGET TAG | anvil FOLDER TAG | python TAG ARG=... | load TAG CLUSTER | push TAG NAME" ;;
esac
