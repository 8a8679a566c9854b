#!/bin/bash
# PID 1 of a node, in its own namespaces (node.ts). It stands in for the boot of a machine and for systemd.
# NAME is the host name, DISK the folder that survives a reboot, PACKAGES the unpacked Debian packages, and VOLUMES a folder that all nodes share.
set -eu
hostname "$NAME"
mkdir -p "$DISK"/{etc,etc.work,usr,usr.work,lib,log,opt,home,sysctl}
mount -t overlay overlay -o "lowerdir=/etc,upperdir=$DISK/etc,workdir=$DISK/etc.work" /etc
mount -t overlay overlay -o "lowerdir=$PACKAGES/usr:/usr,upperdir=$DISK/usr,workdir=$DISK/usr.work" /usr
mount --bind "$DISK/lib" /var/lib
mount --bind "$DISK/log" /var/log
mount --bind "$DISK/opt" /opt
mkdir -p /var/lib/volumes
mount --bind "$VOLUMES" /var/lib/volumes
mount -t tmpfs tmpfs /run

# The node sees only its own network devices and cgroups.
umount -R /sys
mount -t sysfs sysfs /sys
mount -o remount,bind,ro /sys
mount -t tmpfs -o mode=755 tmpfs /sys/fs/cgroup
for controllers in $CONTROLLERS; do
	folder=/sys/fs/cgroup/${controllers#name=}
	mkdir "$folder"
	mount -t cgroup -o "${controllers/name=/none,name=}" cgroup "$folder"
done

# The settings that are shared with the machine are read-only. The kubelet finds the values that it requires in files that cover them.
for folder in /proc/sys/{vm,kernel,fs}; do
	mount --bind $folder $folder
	mount -o remount,bind,ro $folder
done
for setting in vm/overcommit_memory=1 kernel/panic=10 kernel/panic_on_oops=1; do
	file=$DISK/sysctl/$(basename "${setting%=*}")
	echo "${setting#*=}" > "$file"
	mount --bind "$file" "/proc/sys/${setting%=*}"
done
mount --make-rshared /

# These settings belong to the node's network namespace.
for setting in ipv4/ip_forward ipv6/conf/all/forwarding bridge/bridge-nf-call-ip{,6}tables; do echo 1 > /proc/sys/net/$setting; done
echo 0 > /proc/sys/net/ipv6/conf/default/accept_dad
for program in ip{,6}tables{,-save,-restore}; do ln -sf xtables-nft-multi /usr/sbin/$program; done
# A missing library would otherwise show only as a timeout, ten minutes later.
for program in iptables conntrack runc; do $program --version > /dev/null; done
echo "$NAME" | md5sum | cut -c1-32 > /etc/machine-id
mkdir -p /etc/cni/net.d /etc/containerd /etc/kubernetes/manifests
echo "$CNI" > /etc/cni/net.d/pods.conflist
cat > /etc/containerd/config.toml <<EOF
version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "$PAUSE_IMAGE"
restrict_oom_score_adj = true
disable_apparmor = true
cni.bin_dir = "/usr/lib/cni"
EOF
rm -f /etc/resolv.conf /etc/hosts
echo 'nameserver 127.0.0.1' > /etc/resolv.conf
printf '127.0.0.1 localhost\n::1 localhost\n' > /etc/hosts

# The test connects the node to the network before it sends a line.
echo mounted
read -r
export HOME=$DISK/home

# Runs a command once a file exists, and restarts it when it exits.
service() {
	while :; do
		[ ! -e "$1" ] || eval "$3" >> "/var/log/$2.log" 2>&1 || true
		sleep 1
	done &
}
service /etc/containerd containerd containerd
service /var/lib/kubelet/config.yaml kubelet '. /var/lib/kubelet/kubeadm-flags.env && kubelet $KUBELET_KUBEADM_ARGS \
	--config /var/lib/kubelet/config.yaml --kubeconfig /etc/kubernetes/kubelet.conf --bootstrap-kubeconfig /etc/kubernetes/bootstrap-kubelet.conf'
# With these flags, kube-proxy changes no setting of the machine.
service /etc/kubernetes/proxy.conf kube-proxy 'kube-proxy --kubeconfig /etc/kubernetes/proxy.conf --oom-score-adj 0 --conntrack-max-per-core 0 \
	--conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0'
wait
