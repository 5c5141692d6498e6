# Sourced by scripts that need an S3 server, after they set `root`: installs MinIO, starts it on loopback, and gives the AWS SDK dummy credentials.
# shellcheck shell=bash
: "${root:?}"
# shellcheck source=tests/support/conda.bash
source "$root/tests/support/conda.bash"

# Exports LOGBROKER_MINIO. Unless that or the PATH has a minio, conda-forge's build goes into artifacts/tools.
install_minio() {
  local prefix=$root/artifacts/tools/minio
  LOGBROKER_MINIO=${LOGBROKER_MINIO:-$(command -v minio || echo "$prefix/bin/minio")}
  export LOGBROKER_MINIO
  [ ! -x "$LOGBROKER_MINIO" ] || return 0
  fetch_conda minio minio-server || return
  [ -x "$LOGBROKER_MINIO" ]
}

# Keeps the AWS SDK away from the user's account and from metadata addresses.
use_dummy_aws_account() {
  unset "${!AWS_@}"
  export AWS_EC2_METADATA_DISABLED=true AWS_ACCESS_KEY_ID=dummykey AWS_SECRET_ACCESS_KEY=dummysecret \
    AWS_CONFIG_FILE=/dev/null AWS_SHARED_CREDENTIALS_FILE=/dev/null
}

# start_minio DIRECTORY: serves the bucket `archive` on a free port, and sets minio_endpoint and minio_pid. The caller ends that process.
start_minio() {
  local port deadline=$((SECONDS + 60))
  install_minio
  use_dummy_aws_account
  mkdir -p "$1/archive"
  # MinIO takes no port 0. Ports below the ephemeral range are rarely in use, and it exits if this one is.
  while [ "$SECONDS" -lt "$deadline" ]; do
    port=$((20000 + RANDOM % 10000))
    minio_endpoint=http://127.0.0.1:$port
    : > "$1.log"
    MINIO_UPDATE=off MINIO_BROWSER=off MINIO_CALLHOME_ENABLE=off MINIO_ROOT_USER=dummykey MINIO_ROOT_PASSWORD=dummysecret \
      "$LOGBROKER_MINIO" --certs-dir "$1.certs" server "$1" --address "127.0.0.1:$port" > "$1.log" 2>&1 &
    minio_pid=$!
    while kill -0 "$minio_pid" 2> /dev/null && [ "$SECONDS" -lt "$deadline" ]; do
      ! grep -q "API: $minio_endpoint" "$1.log" || return 0
      sleep 0.1
    done
  done
  echo "MinIO did not start: $(cat "$1.log")" >&2
  return 1
}
