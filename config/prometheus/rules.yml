# Alerts for a cluster of quorate, for Prometheus: `rule_files: [rules.yml]`. Conditions and times are those of etcd's own collection of alerts, so that
# people who come from etcd find what they know. They expect that all members are one job, whose name matches quorate or etcd; a member is an `instance`.
groups:
  - name: quorate
    rules:
      - alert: etcdMembersDown
        expr: |
          max without (endpoint) (
            sum without (instance, pod) (up{job=~".*(quorate|etcd).*"} == bool 0)
            or
            count without (To) (
              sum without (instance, pod) (rate(etcd_network_peer_sent_failures_total{job=~".*(quorate|etcd).*"}[120s])) > 0.01
            )
          ) > 0
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: Members of {{ $labels.job }} are down.
          description: "{{ $value }} members are down, or the others cannot send to them. Look whether their processes run, and what their logs say of connections."

      - alert: etcdInsufficientMembers
        expr: |
          sum without (instance, pod) (up{job=~".*(quorate|etcd).*"} == bool 1)
            < ((count without (instance, pod) (up{job=~".*(quorate|etcd).*"}) + 1) / 2)
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: Too few members of {{ $labels.job }} are up.
          description: "Only {{ $value }} members are up, fewer than a majority: nothing can be written. Start the others; data on their disks is safe."

      - alert: etcdNoLeader
        expr: etcd_server_has_leader{job=~".*(quorate|etcd).*"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} knows no leader."
          description: "It serves neither writes nor linearizable reads. Look whether a majority runs and can be reached from it."

      - alert: etcdHighNumberOfLeaderChanges
        expr: |
          increase((max without (instance, pod) (etcd_server_leader_changes_seen_total{job=~".*(quorate|etcd).*"})
            or 0 * absent(etcd_server_leader_changes_seen_total{job=~".*(quorate|etcd).*"}))[15m:1m]) >= 4
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} changes its leader often."
          description: "{{ $value }} changes within 15 minutes. Heartbeats come late: disks, the network or the processors are too slow for the election timeout."

      - alert: etcdHighNumberOfFailedGRPCRequests
        expr: |
          100 * sum without (grpc_type, grpc_code) (rate(grpc_server_handled_total{job=~".*(quorate|etcd).*", grpc_code=~"Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"}[5m]))
            / sum without (grpc_type, grpc_code) (rate(grpc_server_handled_total{job=~".*(quorate|etcd).*"}[5m])) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} fails calls of {{ $labels.grpc_method }}."
          description: "{{ $value }} % of the calls of {{ $labels.grpc_service }}/{{ $labels.grpc_method }} fail. The codes of grpc_server_handled_total say how."

      - alert: etcdHighNumberOfFailedGRPCRequests
        expr: |
          100 * sum without (grpc_type, grpc_code) (rate(grpc_server_handled_total{job=~".*(quorate|etcd).*", grpc_code=~"Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"}[5m]))
            / sum without (grpc_type, grpc_code) (rate(grpc_server_handled_total{job=~".*(quorate|etcd).*"}[5m])) > 5
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} fails many calls of {{ $labels.grpc_method }}."
          description: "{{ $value }} % of the calls of {{ $labels.grpc_service }}/{{ $labels.grpc_method }} fail. The codes of grpc_server_handled_total say how."

      - alert: etcdGRPCRequestsSlow
        expr: |
          histogram_quantile(0.99, sum without (grpc_type) (rate(grpc_server_handling_seconds_bucket{job=~".*(quorate|etcd).*", grpc_method!="Defragment", grpc_type="unary"}[5m]))) > 0.15
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} is slow in {{ $labels.grpc_method }}."
          description: "Of a hundred calls one takes {{ $value }} s or more. quorate_write_stage_seconds of the leader tells where writes wait."

      - alert: etcdMemberCommunicationSlow
        expr: histogram_quantile(0.99, rate(etcd_network_peer_round_trip_time_seconds_bucket{job=~".*(quorate|etcd).*"}[5m])) > 0.15
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} and member {{ $labels.To }} are far apart."
          description: "Of a hundred round trips one takes {{ $value }} s or more. The election timeout has to be many times that."

      - alert: etcdHighNumberOfFailedProposals
        expr: rate(etcd_server_proposals_failed_total{job=~".*(quorate|etcd).*"}[15m]) > 5
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Proposals fail on {{ $labels.instance }}."
          description: "{{ $value }} a second, within 15 minutes. They fail while there is no leader, or when it is overloaded."

      - alert: etcdHighFsyncDurations
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*(quorate|etcd).*"}[5m])) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The disk of {{ $labels.instance }} is slow."
          description: "Of a hundred flushes of its log one takes {{ $value }} s or more; 0.01 s is good. Give the log a disk that is not shared."

      - alert: etcdHighFsyncDurations
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*(quorate|etcd).*"}[5m])) > 1
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "The disk of {{ $labels.instance }} is very slow."
          description: "Of a hundred flushes of its log one takes {{ $value }} s or more; 0.01 s is good. Give the log a disk that is not shared."

      - alert: etcdHighCommitDurations
        expr: histogram_quantile(0.99, rate(etcd_disk_backend_commit_duration_seconds_bucket{job=~".*(quorate|etcd).*"}[5m])) > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The store of {{ $labels.instance }} commits slowly."
          description: "Of a hundred commits one takes {{ $value }} s or more. Commits are not flushed: memory or processors are short."

      # By pages in use, which quorate's quota goes by; its file is never the measure.
      - alert: etcdDatabaseQuotaLowSpace
        expr: |
          100 * last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*(quorate|etcd).*"}[5m])
            / last_over_time(etcd_server_quota_backend_bytes{job=~".*(quorate|etcd).*"}[5m]) > 95
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "The store of {{ $labels.instance }} is nearly full."
          description: "{{ $value }} % of the quota are in use. Beyond it nothing can be put: compact, delete, or raise quota-backend-bytes."

      - alert: etcdExcessiveDatabaseGrowth
        expr: |
          predict_linear(etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*(quorate|etcd).*"}[4h], 4 * 60 * 60)
            > etcd_server_quota_backend_bytes{job=~".*(quorate|etcd).*"}
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The store of {{ $labels.instance }} grows fast."
          description: "At the pace of the last four hours it meets its quota within the next four. Is there an auto-compaction? Who writes?"

      # Free pages are used again by themselves, so that this is no trouble but of room on the disk.
      - alert: etcdDatabaseHighFragmentationRatio
        expr: |
          last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*(quorate|etcd).*"}[5m])
            / last_over_time(etcd_mvcc_db_total_size_in_bytes{job=~".*(quorate|etcd).*"}[5m]) < 0.5
            and etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*(quorate|etcd).*"} > 104857600
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The file of {{ $labels.instance }}'s store is mostly free pages."
          description: "Only {{ $value | humanizePercentage }} of it is in use. The rest is used again as the store grows; the file becomes small in a new member."

      - alert: quorateWatchStalled
        expr: quorate_watch_oldest_undelivered_event_age_seconds{job=~".*(quorate|etcd).*"} > 60
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A watcher of {{ $labels.instance }} does not receive its events."
          description: "Its oldest undelivered event is {{ $value | humanizeDuration }} old, so that client works with stale data. Check whether it reads its watch stream."

      - alert: quorateDiskShort
        expr: quorate_disk_short{job=~".*(quorate|etcd).*"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full."
          description: "The member refuses puts of its own clients, and ends when the disk is full. Make room."

      - alert: quorateStorageStalled
        expr: quorate_storage_stalled{job=~".*(quorate|etcd).*"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The storage of {{ $labels.instance }} is stalled."
          description: "The member refuses requests until its disk responds again. Check for a frozen file system or a failed device."

      - alert: quorateCertificateExpires
        expr: quorate_certificate_expiry_timestamp_seconds{job=~".*(quorate|etcd).*"} - time() < 7 * 24 * 60 * 60
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "A certificate of {{ $labels.instance }} is about to expire."
          description: "That of its {{ $labels.endpoint }} port ends in {{ $value | humanizeDuration }}. Replace the files: the next connection uses them."

      - alert: quorateCertificateRenewalFails
        expr: quorate_certificate_renewal_failures{job=~".*(quorate|etcd).*"} > 0
        for: 60m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot renew its certificate."
          description: "{{ $value }} attempts for its {{ $labels.endpoint }} port have failed. Its log says why: a certificate could not be renewed."
      - alert: quorateBackupOverdue
        expr: |
          max(quorate_backup_age_seconds{job=~".*(quorate|etcd).*"})
            > 2 * max(quorate_backup_interval_seconds{job=~".*(quorate|etcd).*"})
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "There is no recent backup."
          description: "The last good one was begun {{ $value | humanizeDuration }} ago. `quorate backup status` says why."
