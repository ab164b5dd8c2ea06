#!/bin/sh
# Pushes the two archives of the image in the folder $3 as $1:$2, and writes a Compose file for it into that folder.
# The file names an exact version, because Compose asks the registry at each start for the tag "latest".
set -eu
repository=$(printf %s "$1" | tr '[:upper:]' '[:lower:]') version=$2 folder=$3
image=$repository:$version

push() {
  docker load -i "$folder/$2"
  docker tag "jarvis:$version" "$image-$1"
  docker push "$image-$1"
}
push amd64 "jarvis-image-$version.tar.gz"
push arm64 "jarvis-image-$version-arm64.tar.gz"
docker manifest create --amend "$image" "$image-amd64" "$image-arm64"
docker manifest push --purge "$image"

# The comments on Git, on building and on other files apply only to a checkout.
sed -E -e '/git pull|pull_policy|--no-build|docs\/deploy/d' -e 's/Start or update/Start/' \
  -e "s|build: .*|image: $image|" \
  "$(dirname "$0")/../compose.yaml" >"$folder/compose.yaml"
