#!/usr/bin/env bash
# usage: install-deb.sh PACKAGE EMPTY_FOLDER
#
# Installs, upgrades, removes and purges the package in a throwaway overlay of this machine's root. Needs root.
set -euo pipefail

case $1 in
    --mount)
        mount -t tmpfs tmpfs "$3"
        mkdir "$3"/{upper,work,root}
        mount -t overlay overlay -o "lowerdir=/,upperdir=$3/upper,workdir=$3/work" "$3/root"
        # An empty /run hides this machine's systemd from the package's scripts.
        mount -t tmpfs tmpfs "$3/root/run"
        mount -t proc proc "$3/root/proc"
        mount --rbind /dev "$3/root/dev"
        cp "$2" "$3/root/run/broker.deb"
        cp "$0" "$3/root/run/check"
        exec chroot "$3/root" env PATH=/usr/sbin:/usr/bin:/sbin:/bin bash /run/check --check
        ;;
    --check) ;;
    *) exec unshare --mount --propagation private bash "$0" --mount "$1" "$2" ;;
esac

set -x
config=/etc/broker/broker.json
dpkg --install /run/broker.deb
[ "$(stat -c '%U %G %a' /var/lib/broker /etc/broker)" = $'broker broker 700\nroot broker 750' ]
[ "$(id -u broker)" -lt 1000 ]
[ "$(systemctl is-enabled broker)" = disabled ]
systemd-analyze verify /usr/lib/systemd/system/broker.service
grep -q Microsoft.NETCore.App.Runtime /usr/share/doc/broker/copyright

# The sample names certificates that do not exist yet. The unit does not restart after exit code 2.
code=0
runuser -u broker -- broker config check --config $config || code=$?
[ $code = 2 ]

echo '{"broker.id": 7}' >$config
echo key >/etc/broker/broker.pem
runuser -u broker -- touch /var/lib/broker/record
dpkg --install /run/broker.deb
grep -q 7 $config
[ "$(stat -c '%G %a' /etc/broker)" = 'broker 750' ]

systemctl enable broker
dpkg --remove broker
[ ! -e /usr/bin/broker ]
[ -f $config ]
dpkg --purge broker
[ ! -e $config ]
[ ! -L /etc/systemd/system/multi-user.target.wants/broker.service ]
[ -f /etc/broker/broker.pem ]
[ "$(stat -c %U /var/lib/broker/record)" = broker ]
