{{/* Helm reads numbers as floats, and would print a million as 1e+06. */}}
{{- define "quorate.retention" -}}
{{- $value := .Values.autoCompactionRetention -}}
{{ kindIs "string" $value | ternary $value (int64 $value) }}
{{- end -}}

{{/* The arguments of the container, as a YAML list. */}}
{{- define "quorate.args" -}}
{{- $name := include "quorate.fullname" . -}}
{{- $domain := include "quorate.domain" . -}}
{{- $scheme := include "quorate.scheme" . -}}
{{- $tls := .Values.tls -}}
{{- $backup := .Values.backup -}}
- --statefulset={{ $name }}
- --name=$(POD_NAME)
- --data-dir=/var/lib/quorate/data
- --listen-client-urls={{ $scheme }}://0.0.0.0:2379
- --listen-peer-urls={{ $scheme }}://0.0.0.0:2380
- --listen-metrics-urls=http://0.0.0.0:2381
- --advertise-client-urls={{ $scheme }}://$(POD_NAME).{{ $domain }}:2379
- --initial-advertise-peer-urls={{ $scheme }}://$(POD_NAME).{{ $domain }}:2380
- --auto-compaction-retention={{ include "quorate.retention" . }}
# Otherwise `auth enable` would leave the v2 API open.
- --v2-anonymous-access=false
{{- if $tls.enabled }}
- --cert-file=/etc/quorate/tls/tls.crt
- --key-file=/etc/quorate/tls/tls.key
- --trusted-ca-file=/etc/quorate/tls/ca.crt
- --client-cert-auth
- --peer-cert-file=/etc/quorate/tls/tls.crt
- --peer-key-file=/etc/quorate/tls/tls.key
- --peer-trusted-ca-file=/etc/quorate/tls/ca.crt
- --peer-client-cert-auth
# The certificates of applications are from the same CA, but are not valid for this name.
- --peer-cert-allowed-hostname={{ $name }}-0.{{ $domain }}
# Every new pod has a new address, which cached DNS records lack for a while.
- --peer-skip-client-san-verification
{{- end }}
{{- if $backup.target }}
- {{ printf "--backup-target=%s" $backup.target | quote }}
- --backup-interval={{ $backup.interval }}
- --backup-keep={{ int $backup.keep }}
- --backup-keep-days={{ int $backup.keepDays }}
- --backup-log-interval={{ $backup.logInterval }}
- --backup-s3-endpoint={{ $backup.s3.endpoint }}
- --backup-s3-region={{ $backup.s3.region }}
- --backup-s3-url-style={{ $backup.s3.urlStyle }}
- --backup-s3-auth={{ $backup.s3.auth }}
{{- if $backup.s3.credentialsSecret }}
- --backup-s3-credentials-file=/etc/quorate/s3/credentials
{{- end }}
{{- with $backup.restoreFrom }}
- {{ printf "--restore-from=%s" . | quote }}
{{- end }}
{{- if $backup.encryptionSecret }}
- --backup-key-file=/etc/quorate/backup/key
{{- end }}
{{- end }}
{{- range .Values.extraArgs }}
- {{ quote . }}
{{- end }}
{{- end -}}
