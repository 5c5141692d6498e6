#!/usr/bin/env bash
# build.sh TREE VERSION ARCHITECTURE COMPRESSION FILE: makes a Debian package of the contents of an archive. packaging/build.sh calls it.
set -euo pipefail
tree=$1 version=$2 architecture=$3 compression=$4 file=$5
here=$(dirname "$0")
package=$file.root
trap 'rm -rf "$package"' EXIT

put() { install -D -m "${3:-644}" "$1" "$package/$2"; }

mkdir -p "$package"/{opt/logbroker,usr/bin}
cp -al "$tree"/{lib,logbrokerd,logbroker} "$package/opt/logbroker"
ln -s /opt/logbroker/lib/{logbrokerd,logbroker} "$package/usr/bin"
cp -r "$tree/share" "$package/usr"
mv "$package/usr/share/powershell" "$package/usr/share/logbroker"
cp -r "$tree/monitoring" "$package/usr/share/logbroker"
gzip -9n "$package"/usr/share/man/man1/*
put "$tree/NOTICES.txt" usr/share/doc/logbroker/NOTICES.txt
put "$tree/LICENSE" usr/share/doc/logbroker/copyright
put "$tree/systemd/logbrokerd.service" usr/lib/systemd/system/logbrokerd.service
put "$tree/systemd/logbroker-mirror.service" usr/lib/systemd/system/logbroker-mirror.service
put "$tree/systemd/logbroker.sysusers.conf" usr/lib/sysusers.d/logbroker.conf
put "$tree/systemd/logbroker.tmpfiles.conf" usr/lib/tmpfiles.d/logbroker.conf
put "$tree/systemd/logbrokerd.env" etc/logbroker/logbrokerd.env 640

size=$(du -sk --apparent-size "$package" | cut -f 1)
sums=$(cd "$package" && find opt usr -type f -print0 | sort -z | xargs -0 md5sum)
for script in postinst prerm postrm; do put "$here/$script" "DEBIAN/$script" 755; done
echo "$sums" > "$package/DEBIAN/md5sums"
echo /etc/logbroker/logbrokerd.env > "$package/DEBIAN/conffiles"
sed "s/@VERSION@/$version/; s/@ARCHITECTURE@/$architecture/; s/@SIZE@/$size/" "$here/control" > "$package/DEBIAN/control"
dpkg-deb --root-owner-group -Zzstd "-z$compression" --build "$package" "$file" > /dev/null
