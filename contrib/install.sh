#!/bin/sh
# Installs drover on this host, and creates or joins a cluster. It can be run again, and then
# changes only what differs. All code is in functions, so that a truncated download does nothing.
set -eu

usage() {
  cat <<'END'
usage: sudo sh install.sh [OPTION]...

--version VERSION       download this version (default: this script's, unless drover is installed)
--package PATH|URL      install this .deb, .rpm or .tar.gz instead; or the one that suits this host
                        from the directory of a release, whose URL ends with a slash
--sha256 HEX            the file's checksum (default: from SHA256SUMS beside it, or from FILE.sha256)
--container             run droverd as a container; --package names its image
--init                  create a cluster; a new installation also prints a sign-in link for the web UI
--no-web                with --init, leave the web listener off and create no user
--join HOST[:PORT]      join the cluster of this node (repeatable)
--token-file FILE       the file with the join token
--advertise ADDRESS     the IP address or interface on which other nodes reach this one
--open-ports SUBNET     open the cluster's ports to this subnet in ufw or firewalld (repeatable)
--label KEY=VALUE       a label for this node (repeatable)
--set KEY=VALUE         a setting for /etc/drover/droverd.yml, in YAML (repeatable)
--unlock-key-file FILE  the file with the unlock key, if the cluster uses autolock
--no-docker             do not install Docker Engine, Compose or Buildx
--dry-run               run the checks, and change nothing
--print-file            print the name of the release's file for this host, and change nothing
--uninstall             remove drover; Docker, the containers and /var/lib/drover stay

DROVER_RELEASE_URL replaces the download location, and DROVER_RELEASE_KEY the key that signs releases.
END
}

say() { echo "$host: $*" >&2; }
fail() { say "error: $*" && has_failed=1 && exit 1; }
changed() { say "$*" && has_changed=1; }
has() { command -v "$1" >/dev/null; }
cluster() { docker -H "$socket" "$@"; }
engine() { docker -H unix:///var/run/docker.sock "$@"; }
start_docker() { systemctl -q is-active docker || quietly "cannot start Docker Engine" systemctl enable --now docker; }
is_listening() { grep -qsE "^ *[0-9]+: [0-9A-F]+:$1 [0:]+ 0A" /proc/net/tcp /proc/net/tcp6; } # a TCP port, in hexadecimal
# A removed .deb counts too: purging it later would delete the state and settings of another kind.
has_package() { [ -e /var/lib/dpkg/info/drover.list ] || [ -e /usr/sbin/droverd ]; }
# launch start|restart: a droverd that failed meanwhile may have used up systemd's limit of starts.
launch() { systemctl reset-failed droverd 2>/dev/null || true; systemctl "$1" droverd; }
main_pid() { systemctl show -p MainPID --value droverd; }
swarm_state() { cluster info --format '{{.Swarm.LocalNodeState}}' 2>/dev/null || true; }

# quietly ERROR COMMAND...: shows the command's output only if it fails.
quietly() {
  error=$1 && shift
  "$@" >"$work/log" 2>&1 </dev/null || { tail -n 15 "$work/log" >&2 && fail "$error"; }
}

# retry SECONDS COMMAND...
retry() {
  deadline=$(($(date +%s) + $1)) && shift
  until "$@"; do
    [ "$(date +%s)" -lt "$deadline" ] || return 1
    sleep 0.3
  done
}

parse() {
  while [ $# -gt 0 ]; do
    option=${1%%=*} value=
    case $option in
      --init | --container | --no-docker | --no-web | --dry-run | --print-file | --uninstall | --help | -h) ;;
      "$1") [ $# -gt 1 ] && value=$2 && shift ;;
      *) value=${1#*=} ;;
    esac
    shift
    case $value in *"$nl"*) fail "the value of $option contains a line break" ;; esac
    case $option in
      --init) init=1 && continue ;;
      --container) kind=image && continue ;;
      --no-docker) no_docker=1 && continue ;;
      --no-web) no_web=1 && continue ;;
      --print-file) print_file=1 && continue ;;
      --dry-run) dry_run=1 && continue ;;
      --uninstall) uninstall=1 && continue ;;
      --help | -h) usage && exit ;;
      --package) package=$value ;;
      --sha256) sha256=$value ;;
      --version) version=${value#v} ;;
      --token-file) token_file=$value ;;
      --unlock-key-file) unlock_file=$value ;;
      --advertise) advertise=$value ;;
      --join) case $value in *\]:* | [!\[]*:*) joins="$joins $value" ;; *) joins="$joins $value:2377" ;; esac ;;
      --open-ports) sources="$sources $value" ;;
      --label) labels=$labels$value$nl ;;
      --set) settings=$settings$value$nl ;;
      *) fail "unknown option $option; see --help" ;;
    esac
    case $option:$value in
      *:) [ -n "$value" ] || fail "$option needs a value" ;;
      --advertise:*[!]A-Za-z0-9._:[-]* | --open-ports:*[!0-9A-Fa-f.:/]* | --join:*[!]A-Za-z0-9._:[-]*) fail "$option: invalid address $value" ;;
      --label:[!=]*=* | --set:[a-z]*=*) ;;
      --label:* | --set:*) fail "$option must have the form KEY=VALUE" ;;
    esac
  done
  [ -z "$init" ] || [ -z "$joins" ] || fail "use either --init or --join"
  [ -z "$package" ] || [ -z "$version" ] || fail "use either --package or --version"
}

check_host() {
  [ "$(id -u)" = 0 ] || fail "this script must run as root; use sudo"
  [ -d /run/systemd/system ] || fail "this host does not run systemd"
  system=$(sed -En 's/^ID(_LIKE)?=//p' /etc/os-release | tr -d \"\' | xargs)
  case " $system " in
    *" debian "* | *" ubuntu "*) ! has apt-get || manager=deb ;;
    *" rhel "* | *" fedora "*) ! has dnf || manager=rpm ;;
  esac
  [ ! -e "$home/release" ] || kind=image
  case $kind:$package:$(od -An -N2 -tx1 -- "$package" 2>/dev/null) in :*.tar.gz:* | :*' 1f 8b') kind=archive ;; esac
  [ ! -e "$manifest" ] || [ "$kind" != image ] || fail "drover is installed from an archive on this host; omit --container, or run --uninstall first"
  [ ! -e "$manifest" ] || kind=archive
  [ -n "${kind:=$manager}" ] ||
    fail "there is no package for this distribution (${system%% *}); pass the path or URL of the release's .tar.gz with --package, or use --container"
  "find_$kind"
  case $(engine info --format '{{.Swarm.LocalNodeState}}' 2>/dev/null) in
    '' | inactive) ;;
    *) fail "Docker Engine is in swarm mode, which drover replaces; run \"docker swarm leave\" first" ;;
  esac
}

# get SOURCE FILE
get() {
  case $1 in
    http://* | https://*)
      has curl || fail "curl is not installed; install it, or pass the package as a file"
      quietly "cannot download ${1##*/}" curl -fsSL --retry 2 -Y 1 -y 60 -o "$2" "$1" ;;
    *) quietly "cannot read $1" cp -- "$1" "$2" ;;
  esac
}

# verify_sums DIRECTORY: checks that $work/sums, which came from there, is the release's.
verify_sums() {
  [ -n "$release_key" ] || return 0
  has openssl || fail "openssl is not installed; it verifies the release's signature"
  get "$1/SHA256SUMS.sig" "$work/signature"
  echo "$release_key" | base64 -d >"$work/key" || fail "DROVER_RELEASE_KEY is not in base64"
  openssl dgst -sha256 -keyform DER -verify "$work/key" -signature "$work/signature" "$work/sums" >/dev/null 2>&1 ||
    fail "the signature of the release is invalid; do not install it"
}

# Replaces the directory in $package with its file for this host, and sets $sha256.
choose_file() {
  get "${package%/}/SHA256SUMS" "$work/sums"
  verify_sums "${package%/}"
  line=$(grep -Em1 "^[0-9a-f]{64}  drover[_-][0-9][^/ ]*$suffix\$" "$work/sums") ||
    fail "the release has no $kind for $(uname -m)"
  package=${package%/}/${line##* } sha256=${sha256:-${line%% *}}
}

find_source() {
  [ -n "$package$version$installed" ] || [ -z "$release_url" ] || version=$own_version
  if [ -n "$version" ]; then
    [ -n "$release_url" ] || fail "--version needs a download location in DROVER_RELEASE_URL; use --package"
    package=$release_url/v$version/
    [ -n "$release_key" ] || ! has "url_of_$kind" || package=$release_url/$("url_of_$kind")
  fi
  [ -n "$package$installed" ] || fail "drover is not installed; name its package with --package"
  if [ -d "$package" ] || [ "$package" != "${package%/}" ]; then choose_file; fi
}

fetch_package() {
  get "$package" "$file"
  [ -z "$sha256" ] || return 0
  if (get "$(dirname "$package")/SHA256SUMS" "$work/sums") 2>/dev/null; then
    sha256=$(NAME=${package##*/} awk '$2 == ENVIRON["NAME"] { print $1 }' "$work/sums")
    [ -z "$sha256" ] || { verify_sums "$(dirname "$package")" && return; }
  fi
  if [ -n "$release_key" ]; then
    case $package in "${release_url:-none}"/*) fail "the release's SHA256SUMS is missing, or does not list ${package##*/}" ;; esac
    say "warning: the package is not part of a signed release"
  fi
  ! (get "$package.sha256" "$work/sums") 2>/dev/null || sha256=$(cut -d' ' -f1 <"$work/sums")
  case $sha256:$package in :http://* | :https://*) fail "the package has no checksum; pass it with --sha256, or end a directory's URL with a slash" ;; esac
}

check_package() {
  [ -z "$sha256" ] || [ "$(sha256sum <"$file" | cut -d' ' -f1)" = "$sha256" ] ||
    fail "the package does not match its SHA-256 checksum; download it again"
  [ -n "$installed" ] && [ ! -e "$broken" ] && cmp -s "$file" "$kept" || is_new=1
  "read_$kind"
  [ "$installed" = "$wanted" ] || is_new=1
  # Otherwise a server could offer an older release, whose signature is valid too.
  case $wanted in "$version"-* | "${version:-$wanted}") ;; *) fail "the download is version $wanted, not $version" ;; esac
  # Nodes work together only if they are at most one minor release apart.
  echo "${installed:-$wanted} $wanted" | awk -F'[ .-]' '{ exit !($1 == $5 ? ($6 - $2) ^ 2 <= 1 : $5 == $1 + 1 && $6 == 0) }' ||
    fail "version $wanted is more than one release away from $installed; install the releases between them first"
}

# The new droverd checks the configuration file, with the flags of the droverd that is running.
# It is unpacked in $cache, because /tmp may be small or forbid programs.
check_settings() {
  [ -n "$installed" ] && [ -n "$is_new" ] || return 0
  lib=$new/usr/lib/$(uname -m)-linux-gnu
  if { mkdir -p "$new/usr" && "unpack_$kind"; } >/dev/null 2>&1; then
    set -- "$new/usr/sbin/droverd"
    [ "$kind" != image ] || set -- "$lib"/ld-linux* --library-path "$new/usr/libexec/drover/lib:$lib" "$1"
  else
    set -- false
  fi
  # A package can need a library that only its installation adds.
  if "$@" --version >/dev/null 2>&1; then
    { [ "$kind" = image ] || tail -zn +2 "/proc/$(main_pid)/cmdline" || true; } >"$work/flags" 2>/dev/null
    quietly "drover $wanted rejects the settings of this host; correct them, restart droverd if you changed its flags, and run this again" \
      xargs -0a "$work/flags" "$@" --check-config
  else
    say "warning: cannot check the settings before drover $wanted is installed"
  fi
  rm -rf "$new"
}

# shellcheck disable=SC2016  # for bash
check_cluster() {
  for each in $joins; do
    address=${each%:*} && address=${address#\[}
    if timeout 5 bash -c ': </dev/tcp/$0/$1' "${address%\]}" "${each##*:}" 2>/dev/null; then seed=$each && break; fi
  done
  [ -z "$joins" ] || [ -n "$seed" ] ||
    fail "cannot connect to$joins; allow TCP 2377, UDP 7946 and UDP 7949 between all nodes"
  case $(swarm_state) in
    active)
      [ -z "$seed" ] || ! has curl ||
        curl -gks -m 10 "https://$seed/drover/v1/cluster" | grep -qF "$(cluster info --format '{{.Swarm.Cluster.ID}}')" ||
        fail "this host is in another cluster; run \"docker swarm leave\" on it first"
      return ;;
    locked) return ;;
  esac
  [ -n "$init$joins" ] || return 0
  ! is_listening 0949 || fail "another program listens on TCP port 2377; stop it"
  [ -n "$joins" ] || return 0
  [ -r "$token_file" ] || fail "--join needs a readable --token-file"
  token=$(tr -d '[:space:]' <"$token_file")
  printf '%s\n' "$token" | grep -qxE 'SWMTKN-1-[0-9a-z]{50}-[0-9a-z]{25}' || fail "$token_file does not hold a join token"
  # Only the token's hash is sent, so the node's certificate need not be verified for this.
  id=$(printf %s "${token##*-}" | sha256sum | cut -d' ' -f1)
  ! has curl || [ "$(curl -gks -m 10 -o "$work/log" -w '%{http_code}' "https://$seed/drover/v1/join-tokens/$id")" != 410 ] ||
    fail "$(sed 's/^{"message":"//; s/"}$//; s/\\"/"/g' "$work/log")"
}

# drover is installed as one of four kinds: deb, rpm, archive or image. Each has:
#   find_KIND           checks the host, and sets $installed, $kept and $suffix, which ends its file's name
#   read_KIND           checks $file, and sets $wanted
#   unpack_KIND         unpacks $file into $new, with droverd in usr/sbin
#   install_KIND FILE, remove_KIND
#   url_of_KIND         optional: the path of $version on a server without signatures

apt_get() { DEBIAN_FRONTEND=noninteractive apt-get -qq -y -o DPkg::Lock::Timeout=300 -o Dpkg::Use-Pty=0 "$@"; }
version_of() { dpkg-query -Wf '${db:Status-Status} ${Version}' "$1" 2>/dev/null | sed -n 's/^installed //p'; }
has_deb() { [ -n "$(version_of "$1")" ]; }
has_rpm() { rpm -q --whatprovides "$1" >/dev/null; }
add_deb() { update_lists && apt_get install --no-remove --no-install-recommends "$@"; }
add_rpm() { dnf -qy --setopt=install_weak_deps=False install "$@"; }

# A server that has just booted updates them itself, and apt does not wait for that lock. One source that fails
# does not stop the others, so its error is only shown if an installation fails.
update_lists() {
  [ -e "$work/lists" ] || retry 300 updates_or_fails || true
  cat "$work/lists"
}
updates_or_fails() { LC_ALL=C apt_get update >"$work/lists" 2>&1 </dev/null || ! grep -q 'Could not get lock' "$work/lists"; }

check_programs() {
  getconf GNU_LIBC_VERSION 2>/dev/null | awk -F'[ .]' '{ is_new = $2 * 1000 + $3 >= 2034 } END { exit !is_new }' ||
    fail "drover needs glibc 2.34 or later, as in Debian 12, Ubuntu 22.04 and RHEL 9; upgrade this host, or use --container"
  has dockerd || [ ! -e /snap/bin/docker ] || fail "Docker is installed as a snap, which drover does not support; remove it first"
  case ${system%% *} in rhel | fedora) repository=${system%% *} ;; rocky | almalinux | centos) repository=centos ;; esac
  if [ -n "$no_docker" ]; then
    has docker || fail "Docker is not installed; install it, or omit --no-docker"
  elif [ "$manager" != deb ] && [ -z "${manager:+$repository}" ]; then
    has dockerd || fail "Docker Engine is not installed; install it first"
  elif ! has dockerd; then
    "check_conflicts_$manager"
  fi
}

conflicts() { fail "$1 conflicts with Docker's packages; remove it first, or install Docker Engine yourself"; }
check_conflicts_deb() { for each in podman-docker containerd.io docker-ce-cli; do ! has_deb $each || conflicts $each; done; }
check_conflicts_rpm() { for each in podman-docker runc; do ! rpm -q $each >/dev/null || conflicts $each; done; }

# By default, the engine never rotates the logs of containers.
limit_logs() {
  [ ! -e /etc/docker/daemon.json ] && [ ! -L /etc/docker/daemon.json ] || return 0
  echo '{"log-driver": "json-file", "log-opts": {"max-size": "20m", "max-file": "5"}}' >"$work/daemon.json"
  quietly "cannot write /etc/docker/daemon.json" install -D -m 644 "$work/daemon.json" /etc/docker/daemon.json
}

install_docker() {
  changed "installing Docker Engine"
  limit_logs # Debian's package starts the engine
  if [ "$manager" = rpm ]; then
    say "adding Docker's repository"
    get "https://download.docker.com/linux/$repository/docker-ce.repo" /etc/yum.repos.d/docker-ce.repo
    set -- docker-ce docker-ce-cli containerd.io
  else
    update_lists >/dev/null
    set -- docker.io ca-certificates
    ! apt-cache policy docker-cli | grep -q 'Candidate: [0-9]' || set -- "$@" docker-cli
    [ ! -d /sys/kernel/security/apparmor ] || set -- "$@" apparmor
  fi
  quietly "cannot install Docker Engine" "add_$manager" "$@"
}

prepare_host() {
  if [ -z "$no_docker" ]; then
    has dockerd || install_docker
    start_docker
  fi
  [ -n "$is_new" ] && [ -n "$manager" ] || return 0
  names='python3-yaml git openssh-client'
  [ "$manager" = deb ] || names='python3-pyyaml git-core openssh-clients tar libxcrypt-compat'
  [ "$manager" = rpm ] || names="$names dehydrated"
  set --
  for each in nftables wireguard-tools haproxy curl $names $uncarried; do "has_$manager" "$each" || set -- "$@" "$each"; done
  [ $# = 0 ] || quietly "cannot install $*" "add_$manager" "$@"
  has dehydrated || "add_$manager" dehydrated >/dev/null 2>&1 ||
    say "warning: Let's Encrypt needs dehydrated; enable EPEL, and install it"
  # droverd runs its own HAProxy.
  case " $* " in *" haproxy "*) systemctl -q disable --now haproxy 2>/dev/null || say "warning: cannot disable haproxy.service" ;; esac
}

# provide_plugin NAME VERSIONS SUITE WARNING: VERSIONS is a pattern for those of apt's versions that are recent enough.
provide_plugin() {
  [ -z "$no_docker" ] && ! docker "$1" version >/dev/null 2>&1 || return 0
  has_changed=1
  mkdir -p "$plugins"
  for each in /usr/libexec/drover /usr/local/libexec/drover; do
    [ ! -x "$each/docker-$1" ] || { ln -sf "$each/docker-$1" "$plugins/docker-$1" && return; }
  done
  install_plugin "docker-$1" "$2" "$3" >"$work/log" 2>&1 || say "warning: $4"
}

provide_plugins() {
  provide_plugin compose '[2-9]' trixie "cannot install Compose 2; only docker drover stack and app need it"
  provide_plugin buildx '(0\.[2-9][0-9]|[1-9])' forky "cannot install Buildx; only builds need it"
}

url_of_deb() { echo "$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)/drover_$version-1$suffix"; }
install_deb() { apt_get install --reinstall --allow-downgrades --no-install-recommends -o Dpkg::Options::=--force-confold "$1"; }
unpack_deb() { dpkg-deb -x "$file" "$new"; }
remove_deb() { apt_get remove drover; }

find_deb() {
  check_programs
  installed=$(version_of drover) kept=$cache/installed.deb suffix=_$(dpkg --print-architecture).deb
}

read_deb() {
  [ "$(dpkg-deb --contents "$file" >"$work/files" 2>/dev/null && dpkg-deb -f "$file" Package)" = drover ] ||
    fail "the package is damaged or is not drover's .deb; download it again, or use --container for an image"
  [ "_$(dpkg-deb -f "$file" Architecture).deb" = "$suffix" ] ||
    fail "the package is for $(dpkg-deb -f "$file" Architecture), but this host is $(dpkg --print-architecture)"
  wanted=$(dpkg-deb -f "$file" Version)
  # A package that was built for one release of Debian has only the programs that are too old there.
  for each in restic wireguard-go; do grep -q "libexec/drover/$each\$" "$work/files" || uncarried="$uncarried $each"; done
  [ -n "$is_new" ] || return 0
  # A package that carries all of its libraries, and not only the C++ runtime, fits every release.
  [ -n "$installed" ] || ! grep -q libexec/drover/lib/libuv "$work/files" || return 0
  update_lists >/dev/null
  quietly "the package does not fit this release of the distribution" apt_get --simulate --allow-downgrades install "$file"
}

# Such a package has neither Compose nor Buildx. If apt's is too old, the program comes from a later Debian.
install_plugin() {
  plugin=$1 suite=$3
  update_lists
  ! apt-cache policy "$plugin" | grep -qE "Candidate: $2" || { add_deb "$plugin"; return; }
  # shellcheck disable=SC2016  # for apt
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Origin: Debian' | grep -v security | head -n 1)
  rm -rf "$work/apt"
  mkdir -p "$work/apt/lists/partial" && : >"$work/apt/status"
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $suite main" >"$work/apt/list"
  set -- -o Dir::Etc::SourceList="$work/apt/list" -o Dir::Etc::SourceParts=- -o Dir::State="$work/apt" \
    -o Dir::State::Status="$work/apt/status" -o Dir::Cache="$work/apt" -o Acquire::Languages=none
  (cd "$work/apt" && apt_get "$@" update && apt_get "$@" download "$plugin" && dpkg -x "./$plugin"_*.deb .) &&
    install "$work/apt/usr/libexec/docker/cli-plugins/$plugin" "$plugins/$plugin"
}

# dnf neither reinstalls nor downgrades with the command that installs.
install_rpm() { rpm --upgrade --replacepkgs --oldpackage "$1"; }
unpack_rpm() { rpm2archive - <"$file" | tar -xzC "$new"; }
remove_rpm() { rpm --erase drover && { [ ! -e "$config.rpmsave" ] || mv "$config.rpmsave" "$config"; }; }

find_rpm() {
  check_programs
  installed=$(rpm -q --qf '%{VERSION}-%{RELEASE}' drover) || installed=
  kept=$cache/installed.rpm suffix=.$(uname -m).rpm
}

read_rpm() {
  [ "$(rpm -K --nosignature "$file" >/dev/null 2>&1 && rpm -qp --qf '%{NAME}' "$file")" = drover ] ||
    fail "the package is damaged or is not drover's .rpm; download it again, or use --container for an image"
  machine=$(rpm -qp --qf '%{ARCH}' "$file") wanted=$(rpm -qp --qf '%{VERSION}-%{RELEASE}' "$file")
  [ "$machine" = "$(uname -m)" ] || fail "the package is for $machine, but this host is $(uname -m)"
}

# The archive is unpacked into /usr/local, and $manifest lists its files.
find_archive() {
  check_programs
  ! has_package || fail "drover is installed as a package on this host; pass a package, or $remove_it"
  [ -n "$manager" ] || for each in nft wg; do has $each || fail "$each is not installed; install nftables and wireguard-tools"; done
  has tar || fail "tar is not installed; install it"
  installed=$(cut -d' ' -f1 "${manifest%/*}/release" 2>/dev/null || true) kept=$cache/installed.tar.gz
  suffix=_linux_$(uname -m | sed s/x86_64/amd64/\;s/aarch64/arm64/).tar.gz
}

read_archive() {
  tar -xzOf "$file" --wildcards '*/share/drover/release' >"$work/release" 2>/dev/null ||
    fail "the package is damaged or is not drover's .tar.gz; download it again"
  read -r wanted machine <"$work/release"
  [ "$machine" = "$(uname -m)" ] || fail "the archive is for $machine, but this host is $(uname -m)"
}

unpack_archive() { tar -xzf "$file" -C "$new/usr" --strip-components 1; }

install_archive() {
  # Nothing is replaced until all files are on the disk.
  stage=/usr/local/.drover.new
  rm -rf $stage && mkdir $stage || return
  tar -xzf "$1" -C $stage --strip-components 1 || { rm -rf $stage && return 1; }
  (cd $stage && find . ! -type d) | sed 's,^\.,/usr/local,' >"$work/files"
  while read -r each; do
    mkdir -p "${each%/*}" && mv -f "$stage${each#/usr/local}" "$each" || return
  done <"$work/files"
  rm -rf $stage
  grep -svxFf "$work/files" "$manifest" | xargs -r rm -f
  cp "$work/files" "$manifest"
  [ -n "$installed" ] || systemctl enable droverd || return
  [ -e "$config" ] || install -D -m 644 "${manifest%/*}/droverd.yml" "$config"
  systemctl daemon-reload && launch restart
}

remove_archive() {
  systemctl disable --now drover-drain droverd.socket droverd && xargs rm -f <"$manifest" && rm "$manifest" &&
    systemctl daemon-reload
}

# The image brings its own files for the host; see contrib/container.
url_of_image() { echo "image/drover_$version-1_$(uname -m).tar"; }
release_of() { tar -xOf "$1" ./release; } # VERSION MACHINE IMAGE
remove_image() { "$home/container" remove; }

find_image() {
  has docker || fail "Docker is not installed; --container needs Docker Engine 20.10 or later"
  ! has_package || [ -e "$home" ] || fail "drover is installed as a package on this host; omit --container, or $remove_it"
  installed=$(cut -d' ' -f1 "$home/release" 2>/dev/null || true) kept=$cache/installed.tar suffix=_$(uname -m).tar
}

read_image() {
  { tar -tf "$file" >/dev/null && release_of "$file" >"$work/release"; } 2>/dev/null ||
    fail "droverd runs as a container on this host, and --package is damaged or is not its image; build one with contrib/image"
  read -r wanted machine _ <"$work/release"
  [ "$machine" = "$(uname -m)" ] || fail "the image is for $machine, but this host is $(uname -m)"
}

unpack_image() {
  tar -xOf "$file" ./base.tar.gz | tar -xzC "$new" ".${lib#"$new"}" && tar -xOf "$file" ./top.tar.gz | tar -xzC "$new"
}

install_image() {
  rm -rf "$home.new" && install -d -m 755 "$home.new" && release_of "$1" >"$home.new/release" &&
    engine load --input "$1" &&
    engine run --rm --pull never --network none --log-driver none --name "drover.storage.setup-$$" --entrypoint tar \
      "$(cut -d' ' -f3 "$home.new/release")" -chC /usr/share/drover/host . >"$work/host.tar" &&
    tar -xf "$work/host.tar" -C "$home.new" && "$home.new/container" install
}

# droverd is suspended meanwhile, so that the database and its log are copied at one point in time.
copy_state() {
  rm -rf "$backup" && mkdir -m 700 "$backup"
  pid=0
  [ "$kind" = image ] || pid=$(main_pid)
  [ ! -e "$home/container" ] || pid=$("$home/container" pid)
  [ "$pid" = 0 ] || kill -STOP "$pid"
  cp -p "$state"/drover.db* "$backup" && copied=1 || copied=
  [ "$pid" = 0 ] || kill -CONT "$pid"
  [ -n "$copied" ] || fail "cannot copy the state to $backup; free some space"
}

responds() { DOCKER_HOST=$socket drover api /drover/doctor?node=- 2>&1 | grep -q 'not found'; }

# A host's policy-rc.d can keep the package from restarting droverd.
runs_after_installing() {
  before=$(main_pid) action=start
  "install_$kind" "$1" >"$work/log" 2>&1 </dev/null || return
  [ "$(main_pid)" != "$before" ] || action=restart
  launch $action 2>/dev/null && retry 15 responds
}

# $broken exists until an installation works. While droverd is down after one, the copy of the state from before it is kept.
install_drover() {
  changed "installing drover $wanted"
  [ ! -e "$state/drover.db" ] || { [ -e "$broken" ] && [ -e "$backup/drover.db" ] && ! responds; } || copy_state
  mkdir -p "$cache"
  cp "$file" "$kept.new" || { rm -f "$kept.new" && fail "cannot write to $cache; free some space"; }
  : >"$broken"
  if runs_after_installing "$file"; then
    mv "$kept.new" "$kept" && rm "$broken"
    return
  fi
  rm "$kept.new"
  { tail -n 5 "$work/log" && { responds || journalctl -q -u droverd -n 10 -o cat; }; } >&2
  [ -e "${installed:+$kept}" ] || fail "drover $wanted cannot be installed, or does not start"
  # An earlier droverd leaves a state of a later format unchanged.
  systemctl reset-failed droverd
  runs_after_installing "$kept" ||
    fail "neither drover $wanted nor the earlier one starts; see \"journalctl -u droverd\". The earlier state is in $backup"
  rm "$broken"
  start_droverd
  fail "drover $wanted cannot be installed, or does not start; $(kept_version) was reinstalled"
}

kept_version() { "find_$kind" && echo "$installed"; }

write_settings() {
  cp "$config" "$work/config"
  printf %s "$settings" | while IFS= read -r each; do
    KEY=${each%%=*} VALUE=${each#*=} awk '
      /^[^ \t-]/ { skips = 0 }
      index($0, ENVIRON["KEY"] ":") == 1 { skips = 1; if (!done++) print ENVIRON["KEY"] ": " ENVIRON["VALUE"] }
      !skips
      END { if (!done) print ENVIRON["KEY"] ": " ENVIRON["VALUE"] }' "$work/config" >"$work/next"
    mv "$work/next" "$work/config"
  done
  ! cmp -s "$config" "$work/config" || return 0
  quietly "the settings are invalid, and were not written" droverd --config "$work/config" --check-config
  changed "writing $config"
  cp "$config" "$work/previous"
  cat "$work/config" >"$config"
  ! systemctl restart droverd 2>/dev/null || return 0
  journalctl -q -u droverd -n 10 -o cat >&2
  cat "$work/previous" >"$config"
  launch restart || true
  fail "droverd does not start with these settings; the earlier ones were restored"
}

start_droverd() {
  systemctl -q is-active droverd || { changed "starting droverd" && systemctl start droverd; } || true
  retry 15 cluster version >/dev/null 2>&1 || fail "droverd does not respond at $socket; see \"journalctl -u droverd\""
  [ "$(swarm_state)" = locked ] || return 0
  [ -r "$unlock_file" ] || fail "this node is locked; run \"docker swarm unlock\", or pass --unlock-key-file"
  cluster swarm unlock <"$unlock_file" >/dev/null || fail "cannot unlock this node"
}

allow_in_ufw() {
  for port in 2377/tcp 7946,7948,7949/udp; do
    ufw allow proto "${port#*/}" from "$1" to any port "${port%/*}" &&
      ufw allow out proto "${port#*/}" to "$1" port "${port%/*}" || return
  done
}

# Any zone may have the other nodes, by their interface or by their addresses.
allow_in_firewalld() {
  case $1 in *:*) family=ipv6 ;; *) family=ipv4 ;; esac
  for port in 2377/tcp 7946/udp 7948-7949/udp; do
    rule="rule family=$family source address=$1 port port=${port%/*} protocol=${port#*/} accept"
    for zone in $(firewall-cmd --get-default-zone) $(firewall-cmd --get-active-zones | sed '/^ /d; /^docker$/d; s/ .*//'); do
      firewall-cmd --zone "$zone" --add-rich-rule "$rule" &&
        firewall-cmd --zone "$zone" --permanent --add-rich-rule "$rule" || return
    done
  done
}

firewall_rules() { LC_ALL=C ufw status 2>/dev/null | grep -v inactive || { firewall-cmd -q --state && firewall-cmd --list-all-zones; } 2>/dev/null; }

open_ports() {
  rules=$(firewall_rules) || [ -z "$sources" ] || say "warning: neither ufw nor firewalld is on; no port was opened"
  case $rules in '') return ;; Status:*) firewall=ufw ;; *) firewall=firewalld ;; esac
  case $sources:$settings in ?*:*_port=*) say "warning: --open-ports opens only the default ports" ;; esac
  for each in $sources; do quietly "cannot open the ports to $each in $firewall" "allow_in_$firewall" "$each"; done
  [ "$rules" = "$(firewall_rules)" ] || changed "opening the cluster's ports in $firewall"
  [ -n "$sources" ] || [ -z "$init$joins" ] || echo "$rules" | grep -qw 2377 ||
    say "warning: $firewall has no rule for the cluster's ports; to open them, run this again with --open-ports SUBNET"
}

enter_cluster() {
  if [ "$(swarm_state)" = active ]; then
    address=$(cluster info --format '{{.Swarm.NodeAddr}}')
    [ "${advertise:-$address}" = "$address" ] || say "this node keeps its address $address; \"docker drover node set-address\" changes it"
  elif [ -n "$init" ]; then
    create_cluster
  elif [ -n "$joins" ]; then
    changed "joining the cluster through $seed"
    # `docker swarm join` would show the token in its arguments.
    printf '{"ListenAddr":"0.0.0.0:2377","AdvertiseAddr":"%s","RemoteAddrs":["%s"],"JoinToken":"%s"}' \
      "$advertise" "$seed" "$token" | DOCKER_HOST=$socket drover api /swarm/join -d @- >/dev/null ||
      fail "cannot join the cluster"
  fi
}

# Only a new installation gets the web UI. $unfinished exists until it has a cluster, because a first run can fail.
plan_web() {
  [ -n "$init" ] && [ -z "$no_web" ] && { [ -e "$unfinished" ] || [ -n "$is_first" ]; } || return 0
  wants_web=1 web=$(printf %s "$settings" | sed -n 's/^web_listen=//p' | tail -n 1)
  ! grep -qs ^web_listen: "$config" || return 0
  # web_url has an effect only together with the listener.
  case $web$nl$settings in "$nl"web_url=* | "$nl"*"$nl"web_url=*) settings=${settings}web_listen=0.0.0.0:8443$nl ;; esac
  port=$(echo "${web:-:8443}" | sed -n 's/.*:0*\([0-9]\{1,5\}\)[^0-9]*$/\1/p')
  ! is_listening "$(printf %04X "${port:-0}")" ||
    fail "another program listens on TCP port $port; choose a port with --set web_listen=0.0.0.0:PORT, or pass --no-web"
}

create_cluster() {
  changed "creating the cluster"
  # A host with several addresses cannot choose, so it gets the one that leads to other networks.
  if [ -n "$advertise" ] || ! cluster swarm init >/dev/null 2>&1; then
    [ -n "$advertise" ] || advertise=$(awk '$2 == "00000000" && $8 == "00000000" { print $1; exit }' /proc/net/route)
    quietly "cannot create the cluster; choose this node's address with --advertise" \
      cluster swarm init ${advertise:+--advertise-addr "$advertise"}
  fi
  say "other nodes reach this one at $(cluster info --format '{{.Swarm.NodeAddr}}'); \"docker drover node set-address\" changes that"
}

start_web() {
  if ! grep -q ^web_listen: "$config"; then
    case $(cluster info --format '{{.Swarm.NodeAddr}}') in
      *:*) settings="web_listen='[::]:8443'$nl" ;;
      *) settings=web_listen=0.0.0.0:8443$nl ;;
    esac
    write_settings
    start_droverd
  fi
  [ -z "$(DOCKER_HOST=$socket drover user ls --quiet 2>/dev/null)" ] || return 0
  retry 10 create_admin || fail "cannot create the first user: $(cat "$work/log"); run \"docker drover user create admin --admin\""
}

create_admin() { link=$(DOCKER_HOST=$socket drover user create admin --admin 2>"$work/log"); }

# The link is also shown if a later step fails, because a second run does not create one.
show_link() {
  port=${link%%/drover/*} && port=${port#https://} && case $port in *:*[0-9]) port=${port##*:} ;; *) port=443 ;; esac
  case ${firewall:-} in
    ufw) say "ufw is on; to reach the web UI, run \"ufw allow $port/tcp\"" ;;
    firewalld) say "firewalld is on; to reach the web UI, run \"firewall-cmd --add-port $port/tcp\", also with --permanent" ;;
  esac
  say "the web UI is at ${link%%/drover/*}; your browser does not know the cluster's CA, and will warn"
  say "open this link to choose the password of the user admin; it works once, and \"docker drover user reset admin\" prints another:"
  echo "$link"
}

add_labels() {
  before=$(cluster node inspect self --format '{{json .Spec.Labels}}') || fail "--label needs --init or --join"
  node=$(cluster info --format '{{.Swarm.NodeID}}')
  printf %s "$labels" | while IFS= read -r each; do
    quietly "cannot add the label $each" cluster node update --label-add "$each" "$node"
  done
  [ "$before" = "$(cluster node inspect self --format '{{json .Spec.Labels}}')" ] || changed "labeling the node"
}

remove() {
  [ -n "$installed" ] || { say "drover is not installed" && return; }
  case $(swarm_state) in
    active | locked) fail "this node is in a cluster; run \"docker drover node remove\" or \"docker swarm leave\" first" ;;
    '') say "warning: droverd does not respond; if this node is in a cluster, its HAProxy and network rules stay until the next boot" ;;
  esac
  [ -z "$dry_run" ] || return 0
  changed "removing drover"
  quietly "cannot remove drover" "remove_$kind"
  rm -f "$kept" "$broken"
  # Links to the programs in the package.
  for each in "$plugins/docker-compose" "$plugins/docker-buildx"; do [ -e "$each" ] || rm -f "$each"; done
  for each in root ${SUDO_USER:-}; do runuser -u "$each" -- docker context rm -f drover >/dev/null 2>&1 || true; done
}

# create_context USER: a user who has chosen another context since keeps it.
create_context() {
  id -nG "$1" | grep -qwE 'root|docker' || { changed "adding $1 to the group docker" && usermod -aG docker "$1"; }
  ! runuser -u "$1" -- docker context inspect drover >/dev/null 2>&1 || return 0
  changed "creating the Docker context drover for $1"
  quietly "cannot create the context" runuser -u "$1" -- docker context create drover --docker "host=$socket"
  quietly "cannot select the context" runuser -u "$1" -- docker context use drover
}

# Findings about other nodes do not fail this one.
is_healthy() {
  DOCKER_HOST=$socket drover doctor --node "$name" >"$work/doctor" 2>&1 || true
  grep -q '^STATUS' "$work/doctor" &&
    ! grep -E '^(failure|warning +mesh) ' "$work/doctor" | grep -qwF -e "$name" -e all
}

verify() {
  name=$(cluster node inspect self --format '{{.Description.Hostname}}' 2>/dev/null) || name=$host
  retry 20 is_healthy && return
  grep -v '^ok ' "$work/doctor" >&2
  fail "the checks above fail; apply the remedies, and run this again"
}

finish() {
  [ $? = 0 ] || [ -n "$has_failed" ] || say "error: the installer ended early; \"sh -x\" shows where"
  rm -rf "$work" "$new"
  [ -z "$link" ] || show_link
}

main() {
  release_url=${DROVER_RELEASE_URL:-} release_key=${DROVER_RELEASE_KEY-} own_version=''
  socket=unix:///run/drover/docker.sock config=/etc/drover/droverd.yml state=/var/lib/drover
  manifest=/usr/local/share/drover/files plugins=/usr/local/lib/docker/cli-plugins
  backup=$state/before-upgrade cache=/var/cache/drover home=/usr/local/lib/drover host=$(uname -n) nl='
'
  package='' sha256='' version='' init='' joins='' seed='' token_file='' unlock_file='' advertise='' labels=''
  sources='' settings='' no_docker='' no_web='' dry_run='' print_file='' uninstall='' has_changed='' has_failed=''
  is_new='' kind='' manager='' repository='' uncarried='' link='' is_first='' wants_web=''
  remove_it='run --uninstall and, with apt, "apt-get purge drover" first' unfinished=$cache/first-run broken=$cache/installing
  umask 022
  PATH=$PATH:/usr/sbin:/sbin:/usr/local/sbin:/usr/local/bin
  unset DOCKER_HOST DOCKER_CONTEXT DOCKER_CONFIG
  parse "$@"
  work=$(mktemp -d) && file=$work/drover.deb new=$cache/${work##*/}
  trap finish EXIT
  trap 'exit 1' HUP INT TERM
  check_host
  if [ -n "$uninstall" ]; then
    remove
    return
  fi
  find_source
  if [ -n "$print_file" ]; then echo "${package##*/}" && return; fi
  [ -z "$package" ] || fetch_package
  check_cluster
  [ -z "$package" ] || check_package
  check_settings
  [ -n "$installed" ] || [ -e "$state/drover.db" ] || is_first=1
  plan_web
  if [ -n "$dry_run" ]; then say "the preliminary checks pass" && return; fi

  [ -z "$is_first" ] || [ -z "$init" ] || install -D /dev/null "$unfinished"
  if [ "$kind" = image ]; then start_docker; else prepare_host; fi
  [ -z "$is_new" ] || install_drover
  [ "$kind" = image ] || provide_plugins
  write_settings
  start_droverd
  open_ports
  enter_cluster
  [ -z "$wants_web" ] || start_web
  [ "$(swarm_state)" != active ] || rm -f "$unfinished"
  [ -z "$labels" ] || add_labels
  for user in root ${SUDO_USER:-}; do create_context "$user"; done
  verify
  case $package:${release_url:+$own_version} in
    :"${installed%-*}" | : | [!:]*) ;;
    *) say "drover $installed stays installed; to change to $own_version, pass --version $own_version" ;;
  esac
  if [ -n "$has_changed" ]; then say "ready (changed)"; else say "ready (unchanged)"; fi
}

main "$@"
