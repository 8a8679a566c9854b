#!/bin/sh
# Boots one machine in new namespaces. $1 is its directory, and $2 is the directory that all machines mount as /mnt/backups.
# systemd sees only the units in /etc/systemd/system, and can change neither the kernel's settings nor its devices.
set -e
mkdir -p "$1/etc" "$1/work" "$1/root" "$1/var/lib" "$1/var/cache" "$1/var/log" "$1/var/tmp" "$1/dev/shm" "$1/dev/pts"
cp /etc/hosts "$1/etc"
mount -t overlay overlay -o "lowerdir=/etc,upperdir=$1/etc,workdir=$1/work" /etc
mount -t tmpfs tmpfs /etc/systemd/system
for target in sysinit basic multi-user network-online; do
	printf '[Unit]\nDefaultDependencies=no\n' > "/etc/systemd/system/$target.target"
done
mkdir /etc/systemd/system/service.d
printf '[Service]\nStandardOutput=append:/var/log/services.log\n' > /etc/systemd/system/service.d/log.conf

for device in null zero random urandom; do
	touch "$1/dev/$device"
	mount --bind "/dev/$device" "$1/dev/$device"
done
ln -s /proc/self/fd "$1/dev/fd"
ln -s pts/ptmx "$1/dev/ptmx"
mount -t devpts -o newinstance devpts "$1/dev/pts"
mount -t tmpfs tmpfs /mnt
mkdir /mnt/backups
mount --bind "$2" /mnt/backups
mount --bind "$1/root" /root
mount --bind "$1/var" /var
mount --rbind "$1/dev" /dev
mount -t tmpfs tmpfs /dev/shm
mount -t tmpfs tmpfs /run
mount -t tmpfs tmpfs /tmp
mount --bind -o ro /proc/sys /proc/sys
mount -t cgroup2 cgroup2 /sys/fs/cgroup
mount -o remount,bind,ro /sys

exec env -i container=test SYSTEMD_UNIT_PATH=/etc/systemd/system SYSTEMD_GENERATOR_PATH=/run/none \
	setpriv --bounding-set=-sys_time,-sys_boot,-sys_module /lib/systemd/systemd --unit=multi-user.target --log-target=null
