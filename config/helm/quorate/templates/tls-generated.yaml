{{- include "quorate.defaults" . -}}
{{- if and .Values.tls.enabled (eq .Values.tls.source "generated") -}}
{{- $name := include "quorate.fullname" . -}}
{{- $days := int .Values.tls.generated.validDays -}}
{{- $ca := dict -}}
{{- with lookup "v1" "Secret" .Release.Namespace (printf "%s-ca" $name) -}}
  {{- $ca = buildCustomCert (get .data "tls.crt") (get .data "tls.key") -}}
{{- else -}}
  {{- /* The CA outlives the certificates by 20 years, so that they can be reissued. */ -}}
  {{- $ca = genCA (printf "%s CA" $name) (int (add $days 7300)) -}}
{{- end -}}
apiVersion: v1
kind: Secret
metadata:
  {{- include "quorate.metadata" (list . "-ca") | nindent 2 }}
type: kubernetes.io/tls
data:
  tls.crt: {{ b64enc $ca.Cert }}
  tls.key: {{ b64enc $ca.Key }}
{{- /* The members' common name is root, so that `quorate ctl` in a pod keeps working when authentication is enabled. */}}
{{- $member := dict "commonName" "root" "addresses" (list "127.0.0.1" "::1") "dnsNames" (include "quorate.dnsNames" . | fromJsonArray) }}
{{- $client := dict "commonName" .Values.tls.clientCommonName "addresses" list "dnsNames" list }}
{{- range $suffix, $subject := dict "-member-tls" $member "-client-tls" $client }}
{{- $checksum := list $subject $days $ca.Cert | toJson | sha256sum }}
{{- $existing := lookup "v1" "Secret" $.Release.Namespace (print $name $suffix) }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "quorate.metadata" (list $ $suffix) | nindent 2 }}
  annotations:
    # An upgrade issues a new certificate only if its names, its lifetime or the CA have changed.
    checksum/request: {{ quote $checksum }}
type: kubernetes.io/tls
data:
  ca.crt: {{ b64enc $ca.Cert }}
  {{- if eq (dig "metadata" "annotations" "checksum/request" "" $existing) $checksum }}
  tls.crt: {{ get $existing.data "tls.crt" }}
  tls.key: {{ get $existing.data "tls.key" }}
  {{- else }}
  {{- $issued := genSignedCert $subject.commonName $subject.addresses $subject.dnsNames $days $ca }}
  tls.crt: {{ b64enc $issued.Cert }}
  tls.key: {{ b64enc $issued.Key }}
  {{- end }}
{{- end }}
{{- end }}
