# Every option of quorate with its default. Generated from src/config/options.ts by npm run fix: do not edit.
# Use: quorate --config-file FILE. All other flags and the environment are then ignored.

# ---- Member ----

# Human-readable name of this member.
name: "default"

# Directory for the log and the store. Only one process at a time can use it. Without it a member takes over NAME.etcd,
# if etcd has left that.
# data-dir: "<name>.quorate"

# URLs to serve clients on, gRPC and HTTP on the same port. Schemes: http, https, unix, unixs. The host is an IP address
# or localhost. If you set this option, set --advertise-client-urls too.
listen-client-urls: "http://localhost:2379"

# URLs to serve the other members on. The host is an IP address or localhost.
listen-peer-urls: "http://localhost:2380"

# Client URLs of this member that the cluster publishes to clients.
advertise-client-urls: "http://localhost:2379"

# URLs to serve HTTP on, separate from gRPC. If set, --listen-client-urls serve only gRPC.
listen-client-http-urls: ""

# More URLs that serve only metrics and health checks.
listen-metrics-urls: ""

# Serve the v2 API: /v2, /mod and discovery tokens. false: they answer 404, and keys of v2 stay stored. It is off by
# default on a member that took over an etcd, or joined a cluster, that did not serve it.
# enable-v2: true

# ---- Clustering (read once, on an empty data directory) ----

# Peer URLs at which the other members reach this member.
initial-advertise-peer-urls: "http://localhost:2380"

# The founding members: name=url,name=url. Repeat the name of a member that has several URLs.
# initial-cluster: "<name>=<initial-advertise-peer-urls>"

# new: the listed members found a cluster. existing: this member was added to a running cluster, which the list
# describes, and joins it. One of new, existing.
initial-cluster-state: "new"

# Distinguishes clusters that were founded with the same URLs.
initial-cluster-token: "etcd-cluster"

# ---- Discovery (read once, on an empty data directory) ----

# URL of a discovery token (v2 protocol). GET /new?size=3 of any running quorate returns one. Members that start with
# the same URL find each other there.
discovery: ""

# What to do when the cluster of the discovery token is already full. Both values stop the member, since there is no
# proxy mode. One of exit, proxy.
discovery-fallback: "exit"

# HTTP proxy for requests to the discovery service: http://host:port.
discovery-proxy: ""

# DNS domain whose SRV records (_etcd-server-ssl._tcp, _etcd-server._tcp) list the founding members.
discovery-srv: ""

# Suffix of the service names that --discovery-srv looks up: _etcd-server-NAME._tcp.
discovery-srv-name: ""

# Discovery token (v3 protocol): the name below /_etcd/registry/ in the store of --discovery-endpoints.
discovery-token: ""

# Client URLs of a running etcd or quorate cluster, through which new members find each other (v3 protocol):
# http://host:port,...
discovery-endpoints: ""

# Timeout for a connection to one of --discovery-endpoints. From 1ms to 1h.
discovery-dial-timeout: "2s"

# Timeout for a response from --discovery-endpoints. From 1ms to 1h.
discovery-request-timeout: "5s"

# Time between two requests to --discovery-endpoints while members are missing. From 1ms to 1h.
discovery-keepalive-time: "2s"

# Accepted without effect: each request has its own connection and --discovery-request-timeout. From 1ms to 1h.
discovery-keepalive-timeout: "6s"

# Use plain text for --discovery-endpoints without a scheme. A scheme takes precedence.
discovery-insecure-transport: true

# Do not verify the certificates of --discovery-endpoints. For tests only.
discovery-insecure-skip-tls-verify: false

# Client certificate file for --discovery-endpoints.
discovery-cert: ""

# Key file of --discovery-cert.
discovery-key: ""

# CA file that verifies --discovery-endpoints. Default: the CAs of the system.
discovery-cacert: ""

# User for --discovery-endpoints: name, or name:password.
discovery-user: ""

# Password of --discovery-user. Set it in the environment or the file: other users of the machine can read flags.
discovery-password: ""

# ---- Membership changes ----

# Refuse membership changes that could cost the cluster its majority.
strict-reconfig-check: true

# Maximum number of learners (members without a vote) at a time. From 0 to 1000 members.
max-learners: 1

# ---- Raft and its log ----

# Time between two heartbeats of the leader. From 1 to 10000 ms.
heartbeat-interval: 100

# Time without a leader after which a member starts an election. At least 5 heartbeat intervals. From 5 to 50000 ms.
election-timeout: 1000

# At start, count most of the first election timeout as already elapsed.
initial-election-tick-advance: true

# Before an election, ask the other members whether it could be won. This keeps a returning member from disturbing the
# leader.
pre-vote: true

# Applied entries between two compactions of the log. From 1 to 1000000000 entries.
snapshot-count: 10000

# Entries that a compaction keeps in the log for slow followers. A large one counts once more for every 8 KiB; a member
# that is alone keeps none of these. From 0 to 1000000000 entries.
snapshot-catchup-entries: 5000

# ---- Limits ----

# Maximum size of a client request. From 1024 to 33554432 bytes.
max-request-bytes: 1572864

# Serve the JSON gateway at /v3.
enable-grpc-gateway: true

# Maximum number of operations in one branch of a transaction. From 1 to 1000000 operations.
max-txn-ops: 128

# Maximum number of concurrent requests on one HTTP/2 connection. From 1 to 4294967295 streams.
max-concurrent-streams: 4294967295

# Time without events after which a watcher that asked for progress notifications gets one. From 100ms to 24h.
watch-progress-notify-interval: "10m0s"

# ---- Space and integrity ----

# Maximum size of the store in bytes, counted in used pages. Above it, puts fail with NOSPACE. 0 means 2 GiB, a negative
# value no limit.
quota-backend-bytes: 0

# What --auto-compaction-retention counts: time (periodic) or revisions (revision). One of periodic, revision.
auto-compaction-mode: "periodic"

# History to keep. periodic: hours, or a duration such as 30m. revision: a number of revisions. 0 turns automatic
# compaction off.
auto-compaction-retention: "0"

# Time between two comparisons of the members' stores, by the leader. 0 turns them off. From 0s to 24h.
corrupt-check-time: "5m0s"

# How often the leader checks whether a compaction is due for comparison between the members. 0 turns this off. From 0s
# to 24h.
compact-hash-check-time: "1m0s"

# Compare the store with those of the other members before serving clients, and exit if it differs.
experimental-initial-corrupt-check: false

# ---- Security (clients, then members) ----

# Server certificate (PEM) for https and unixs client URLs. Reloaded when it changes.
cert-file: ""

# Key (PEM) of --cert-file.
key-file: ""

# Require a client certificate that a CA in --trusted-ca-file has signed or, without that file, a CA that the system
# trusts.
client-cert-auth: false

# CAs (PEM) that sign client certificates. If set, clients must have a certificate.
trusted-ca-file: ""

# Certificate revocation lists (PEM or DER). Clients with a revoked certificate are refused.
client-crl-file: ""

# Names, separated by commas. A client certificate must be valid for one of them.
client-cert-allowed-hostname: ""

# Accepted without effect: this member does not connect to its own client port.
client-cert-file: ""

# Accepted without effect, like --client-cert-file.
client-key-file: ""

# If --cert-file is not set, create a certificate below the data directory. This encrypts client traffic and
# authenticates nobody.
auto-tls: false

# Certificate (PEM) for connections from and to other members. Reloaded when it changes.
peer-cert-file: ""

# Key (PEM) of --peer-cert-file.
peer-key-file: ""

# Require a certificate from members that connect. A CA in --peer-trusted-ca-file must have signed it or, without that
# file, a CA that the system trusts.
peer-client-cert-auth: false

# CAs (PEM) that sign the certificates of members. If set, members that connect must have a certificate.
peer-trusted-ca-file: ""

# Certificate for connections to other members. Default: --peer-cert-file.
peer-client-cert-file: ""

# Key of --peer-client-cert-file.
peer-client-key-file: ""

# Certificate revocation lists (PEM or DER). Members with a revoked certificate are refused.
peer-crl-file: ""

# Common names, separated by commas. The certificate of a member must have one of them.
peer-cert-allowed-cn: ""

# Names, separated by commas. The certificate of a member must be valid for one of them.
peer-cert-allowed-hostname: ""

# Do not verify that the certificate of a member is valid for the address from which it connects.
peer-skip-client-san-verification: false

# If --peer-cert-file is not set, create a certificate below the data directory. This encrypts peer traffic and
# authenticates nobody.
peer-auto-tls: false

# Validity of the certificates that --auto-tls and --peer-auto-tls create. From 1 to 100 years.
self-signed-cert-validity: 1

# Cipher suites allowed with TLS 1.2, by their names in Go, separated by commas. Default: Node's selection.
cipher-suites: ""

# Minimum TLS version. One of TLS1.2, TLS1.3.
tls-min-version: "TLS1.2"

# Maximum TLS version. Empty: the newest that Node supports. One of TLS1.2, TLS1.3.
tls-max-version: ""

# Type of the tokens that users get when they log in: 'simple', or
# 'jwt,sign-method=RS256,pub-key=FILE,priv-key=FILE,ttl=5m'. Methods: RS, PS, ES, HS with 256, 384, 512, and EdDSA.
# Without priv-key, this member only verifies tokens.
auth-token: "simple"

# Time after its last use at which a simple token expires. From 1 to 31536000 seconds.
auth-token-ttl: 300

# Cost of hashing a password. Each step doubles the work. From 4 to 31 steps.
bcrypt-cost: 10

# Origins from which browsers may call this member, separated by commas, such as https://example.com; '*' allows all.
# Default: none.
cors: ""

# Host names that plain HTTP accepts, separated by commas, against DNS rebinding; '*' accepts all. Default: all, but on
# loopback browsers may use only localhost, addresses, and the names in --advertise-client-urls.
host-whitelist: ""

# ---- Operation ----

# Log requests that take longer than this. From 0s to 1h.
warning-unary-request-duration: "300ms"

# Log commands whose execution takes longer than this. From 0s to 1h.
warning-apply-duration: "100ms"

# Serve profiles of every thread (.cpuprofile, .heapsnapshot) below /debug/pprof/ on the client URLs.
enable-pprof: false

# etcd's feature gates: Name=true,Name=false. Only InitialCorruptCheck has an effect. The log names the others.
feature-gates: ""

# Minimum time between two pings of a gRPC client. Clients that ping more often are disconnected (too_many_pings). From
# 0s to 24h.
grpc-keepalive-min-time: "5s"

# Idle time after which a gRPC connection is sent a ping. 0 sends none. From 0s to 24h.
grpc-keepalive-interval: "2h"

# Time after that ping at which the connection is closed if nothing has arrived. From 0s to 24h.
grpc-keepalive-timeout: "20s"

# Listen with SO_REUSEPORT, so that other processes can listen on the same ports. Linux only.
socket-reuse-port: false

# DANGER. Turn the data of one member into a cluster of one, after a majority is lost for good. The other members are
# removed, and writes that only they had are lost. Never start any of them again. Set this option for one start only.
force-new-cluster: false

# DANGER. Do not flush writes to disk. A power failure can lose acknowledged writes, and a member that lost some
# corrupts its whole cluster. For tests only.
unsafe-no-fsync: false

# Export unary gRPC calls as OpenTelemetry spans, with the stages of writes.
enable-distributed-tracing: false

# Address of the OpenTelemetry collector, which takes OTLP over gRPC.
distributed-tracing-address: "localhost:4317"

# Name of the service in the traces. It must be the same on all members.
distributed-tracing-service-name: "etcd"

# Identifier of this member in the traces. It must differ between members.
distributed-tracing-instance-id: ""

# How many calls per million begin a trace. Calls that are part of a sampled trace are always exported. From 0 to
# 1000000 calls per million.
distributed-tracing-sampling-rate: 0

# ---- Logging ----

# Same as --log-level=debug, as in etcd 3.4. --log-level takes precedence.
debug: false

# Lowest severity to log. One of debug, info, warn, error, panic, fatal.
log-level: "info"

# Accepted without effect: log lines always have the format of etcd's zap logger. One of zap, capnslog.
logger: "zap"

# Format of log lines. json: one object a line. console: columns for people. One of json, console.
log-format: "json"

# Where log lines go, separated by commas: stderr, stdout, and file paths. default and systemd/journal mean standard
# error, and cannot be combined with others.
log-outputs: "default"

# Start a new file when the only file of --log-outputs reaches its maximum size.
enable-log-rotation: false

# Settings of log rotation. {} means {"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress":
# false}: maximum file size in MB, days and number of old files to keep (0: no limit), local time in file names,
# compression.
log-rotation-config-json: "{}"

# ---- Options that etcd does not have ----

# Name servers for --discovery-srv: address:port,... Default: those of the system.
dns-servers: ""

# What a follower does with a write of the v2 API. redirect: send the client to the leader (307). forward: send the
# write to the leader itself. One of redirect, forward.
v2-write-routing: "redirect"

# Maximum number of key prefixes whose size /metrics tells, the largest. 0 tells none: whoever reads the metrics would
# see them. From 0 to 100 prefixes.
metrics-prefixes: 0

# Common names, separated by commas. A client certificate must have one of them. In etcd's configuration files:
# client-transport-security, allowed-cn.
client-cert-allowed-cn: ""

# Renew the certificates of this member when a third of their time is left, under the same key. Those of quorate pki are
# renewed by --pki-dir, or by a member that has it; those of --auto-tls and --peer-auto-tls by the member itself.
renew-certificates: false

# Directory of quorate pki on this machine, with the key of the authority. For --renew-certificates, of this member and
# of others that ask it. One member of a cluster is enough.
pki-dir: ""

# While access control of v3 is on, allow requests without credentials to use the v2 API, as etcd does. false: refuse
# them (401). This covers keys, locks, leaders, members, statistics and discovery tokens.
v2-anonymous-access: true

# File for the audit log. It gets one line of JSON, with user, address, request and result, for each request to the v3
# and v2 APIs and to paths that require a user. 'stderr': write the lines to the log. Empty: no audit log.
audit-log: ""

# What makes this member refuse requests before it runs out of it: memory, or all of memory, its threads' heaps, room
# for waiting requests and processor time. Large reads are refused first, then all reads, then puts; never deletes,
# renewals of leases, or root. One of off, memory, all.
overload-guard: "memory"

# Maximum number of client connections of the member; multiplied by --api-lanes if that is set. Further connections are
# closed. The limit is lower if the process may not open so many files. From 16 to 1000000 connections.
lane-connections-max: 16384

# Maximum number of these connections from one address (IPv6: from one /64 network). From 1 to 1000000 connections.
lane-address-connections-max: 12288

# Allow the dashboard to put and delete keys, each only if it has not changed since it was shown. Otherwise the
# dashboard is read-only.
dashboard-writes: false

# Client URLs of a running cluster to join, separated by commas. Goes with --join-token, which "quorate member add
# --join" prints. What is not configured here comes from there.
join: ""

# Token for --join. Read once, on an empty data directory.
join-token: ""

# What a member that joined by a token becomes by itself once it has caught up. One of voter, learner.
join-as: "voter"

# Heartbeat interval and election timeout for a kind of network: lan (50 and 500 ms), cloud (150 and 1500 ms), wan (300
# and 3000 ms). auto: the leader measures its links, and all members change their times together. Must be the same on
# every member. One of off, lan, wan, cloud, auto.
tuning: "off"

# Which actors share a thread. own: one thread for each. single: one thread for all. main: the first thread of the
# process for all, which starts soonest, for tests. auto: own with at least four cores and 1 GiB of memory, otherwise
# single. Or groups, such as raft+log+peer,store,watch+api.
placement: "auto"

# Number of API workers, which serve clients. Each has its own thread, unless --placement groups api with another role.
# 0: if they have their own threads, one for every two cores and 512 MiB of memory, at most 8; otherwise one. Only on
# Linux, and only for TCP, do several share the connections. From 0 to 64 lanes.
api-lanes: 0

# Number of actors that hold watchers. Each serves some of the api lanes. Each has its own thread, unless --placement
# groups watch with another role. From 1 to 64 lanes.
watch-lanes: 1

# Maximum number of messages that an actor handles before it flushes its results. From 1 to 100000 messages.
turn-messages: 2000

# Maximum time that an actor works before it flushes its results. From 1 to 1000 ms.
turn-milliseconds: 10

# Maximum number of outstanding requests of one api lane. Further requests fail with "etcdserver: too many requests".
# From 1 to 1000000 requests.
lane-requests-max: 4096

# Maximum number of bytes in the outstanding requests of one api lane. From 1048576 to 4294967296 bytes.
lane-bytes-max: 67108864

# Where the cluster keeps backups of itself: a directory that is there, or s3://BUCKET/FOLDER. Must be the same on every
# member. Empty: there are none.
backup-target: ""

# Time between two backups. From 1s to 8784h.
backup-interval: "1h"

# How many of the newest backups to keep. From 1 to 100000 backups.
backup-keep: 24

# Keep the last backup of each of this many days too. From 0 to 36600 days.
backup-keep-days: 14

# Time between two backups that are also restored, for a test, and compared with the store. Every backup is read back
# and opened. 0 restores none. From 0s to 8784h.
backup-restore-test: "24h"

# Keep the log beside the backups too, so that a restore can go to any moment. What was written is there within this
# time. 0 keeps no log. From 0s to 1h.
backup-log-interval: "0"

# How far back there are such moments. From 1m to 8784h.
backup-log-keep: "168h"

# File with a key of age (age-keygen). Backups are encrypted with the first key in it, and opened with any.
backup-key-file: ""

# URL of the service that has the bucket of --backup-target, such as https://s3.eu-central-1.amazonaws.com.
backup-s3-endpoint: ""

# Region of the bucket. Services without regions take us-east-1.
backup-s3-region: ""

# Where requests name the bucket: in the path (HOST/BUCKET) or in the host name (BUCKET.HOST), as Alibaba OSS and
# Tencent COS require. One of path, virtual-host.
backup-s3-url-style: "path"

# File with the lines aws_access_key_id = ID and aws_secret_access_key = KEY; of several sections [default] counts.
# Without it AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY count.
backup-s3-credentials-file: ""
