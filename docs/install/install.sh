#!/bin/sh
# Installs the latest release of kafsck for Linux and macOS:
#
#   curl -fsSL https://raw.githubusercontent.com/kafsck/kafsck/main/docs/install/install.sh | sh
#
# The program is installed only if its archive has the SHA-256 that the release lists. That
# finds a damaged download, not a forged release. To see who built an archive, download it and
# run: gh attestation verify FILE --repo kafsck/kafsck
#
#   KAFSCK_VERSION  another release, as 1.2.3
#   KAFSCK_DIR      the directory; default: /usr/local/bin if you may write there, else
#                   ~/.local/bin
#   KAFSCK_RELEASES a mirror of https://github.com/kafsck/kafsck/releases
set -eu

fail() { echo "install kafsck: $*" >&2; exit 1; }

verify() {
	if command -v sha256sum >/dev/null; then
		sha256sum -c "$1"
	else
		shasum -a 256 -c "$1"
	fi
}

# put_into DIR PROGRAM never leaves half a program. Any user may run it, because the broker has its own.
put_into() {
	mkdir -p "$1" && cp "$2" "$1/.kafsck.new" && chmod 755 "$1/.kafsck.new" && mv "$1/.kafsck.new" "$1/kafsck"
}

# All of it is a function, so that half a download does nothing.
main() {
	releases=${KAFSCK_RELEASES:-https://github.com/kafsck/kafsck/releases}
	case $(uname -s) in
	Linux) os=linux ;;
	Darwin) os=darwin ;;
	*) fail "no archive for $(uname -s): use CGO_ENABLED=0 go install github.com/kafsck/kafsck@latest" ;;
	esac
	case $(uname -m) in
	x86_64 | amd64) arch=amd64 ;;
	aarch64 | arm64) arch=arm64 ;;
	*) fail "no archive for $(uname -m): use CGO_ENABLED=0 go install github.com/kafsck/kafsck@latest" ;;
	esac
	version=${KAFSCK_VERSION:-}
	if [ -z "$version" ]; then # the latest release redirects to its tag
		version=$(curl -fsSL -o /dev/null -w '%{url_effective}' "$releases/latest") ||
			fail "$releases doesn't say which release is the latest; set KAFSCK_VERSION"
		version=${version##*/}
	fi
	version=${version#v}
	case $version in
	[0-9]*) ;;
	*) fail "no release, or no version such as 1.2.3: $version" ;;
	esac
	dir=${KAFSCK_DIR:-/usr/local/bin}
	[ -n "${KAFSCK_DIR:-}" ] || [ -w "$dir" ] || dir=$HOME/.local/bin

	name=kafsck_${version}_${os}_$arch
	work=$(mktemp -d)
	trap 'rm -rf "$work"' EXIT
	for file in "$name.tar.gz" checksums.txt; do
		curl -fsSL -o "$work/$file" "$releases/download/v$version/$file" || fail "no $file in release $version"
	done
	grep " $name.tar.gz\$" "$work/checksums.txt" >"$work/expected" || fail "checksums.txt doesn't list $name.tar.gz"
	(cd "$work" && verify expected >/dev/null 2>&1) || fail "$name.tar.gz has a wrong checksum"
	tar -xzf "$work/$name.tar.gz" -C "$work"
	put_into "$dir" "$work/$name/kafsck" || fail "can't write to $dir; set KAFSCK_DIR to another directory, or use sudo"
	echo "kafsck $version is in $dir"
	case :$PATH: in
	*":$dir:"*) ;;
	*) echo "$dir is not in your PATH" ;;
	esac
}

main
