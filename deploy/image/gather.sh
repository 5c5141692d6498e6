#!/usr/bin/env bash
# gather.sh ARCHIVES VERSION ROOT: fills ROOT with the files of the image, from an archive and the libraries of this Debian system.
# An empty VERSION means the one in ARCHIVES/Directory.Build.props.
set -euo pipefail
archives=$1 version=$2 root=$3
[ -n "$version" ] || version=$(sed -n 's|.*<Version>\(.*\)</Version>.*|\1|p' "$archives/Directory.Build.props")
user=7070

case $(uname -m) in
  aarch64) platform=linux-arm64 ;;
  *) platform=linux-x64 ;;
esac
archive=$archives/logbroker-$version-$platform.tar.gz
[ -f "$archive" ] || { echo "${archive##*/} is missing: run packaging/build.sh $platform first" >&2 && exit 1; }

umask 022
mkdir -p "$root"/{etc,opt,tmp,var/lib/logbroker,var/lib/dpkg/status.d}
tar -C "$root/opt" -xf "$archive" --exclude=logbroker/{share,systemd,README.txt}
programs=$root/opt/logbroker/lib
# For debuggers and for LTTng, which are not there.
rm -f "$programs"/{libmscordbi.so,libcoreclrtraceptprovider.so}

# .NET opens OpenSSL by name, so ldd would not list it.
openssl=$(dpkg-query -S "$(uname -m)-linux-gnu/libssl.so.3" | sed 's/.*: //')
libraries=$(ldd "$programs"/logbrokerd "$programs"/*.so "$openssl")
if grep 'not found' <<< "$libraries"; then exit 1; fi
for file in "$openssl" $(grep -oP '^\s+(\S+ => )?\K/\S+' <<< "$libraries" | grep -vF "$programs" | sort -u); do
  install -D "$file" "$root$file"
done
install -D -m 644 /etc/ssl/certs/ca-certificates.crt "$root/etc/ssl/certs/ca-certificates.crt"
install -D -m 644 /etc/ssl/certs/ca-certificates.crt "$root/usr/lib/ssl/cert.pem"

# Scanners learn from these which versions the image has.
install -D -m 644 /etc/os-release "$root/etc/os-release"
for package in libc6 libgcc-s1 libstdc++6 "$(dpkg-query -S "$openssl" | sed 's/:.*//')" ca-certificates; do
  dpkg-query -s "$package" > "$root/var/lib/dpkg/status.d/$package"
  [ ! -f "/usr/share/doc/$package/copyright" ] || install -D -m 644 {,"$root"}"/usr/share/doc/$package/copyright"
done

echo 'hosts: files dns' > "$root/etc/nsswitch.conf"
echo "logbroker:x:$user:$user:LogBroker:/var/lib/logbroker:/sbin/nologin" > "$root/etc/passwd"
echo "logbroker:x:$user:" > "$root/etc/group"
chmod 1777 "$root/tmp"
# Some platforms run a container as any user of group 0.
chown "$user:0" "$root/var/lib/logbroker"
chmod 770 "$root/var/lib/logbroker"
