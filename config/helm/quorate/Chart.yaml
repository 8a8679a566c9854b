apiVersion: v2
name: quorate
description: A distributed, reliable key-value store that speaks etcd's protocols.
type: application
version: 0.10.0
appVersion: "0.10.0"
kubeVersion: ">=1.27.0-0"
keywords: [etcd, key-value, raft]
