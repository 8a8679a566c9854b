{{- include "quorate.defaults" . -}}
{{- if and .Values.tls.enabled (eq .Values.tls.source "certManager") -}}
{{- $name := include "quorate.fullname" . -}}
{{- $options := .Values.tls.certManager -}}
{{- $issuer := $options.issuerRef | default (dict "kind" "Issuer" "name" (printf "%s-ca" $name)) -}}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "quorate.metadata" (list . "-member") | nindent 2 }}
spec:
  secretName: {{ $name }}-member-tls
  # With this name, `quorate ctl` in a pod keeps working when authentication is enabled.
  commonName: root
  dnsNames: {{ include "quorate.dnsNames" . }}
  ipAddresses: ["127.0.0.1", "::1"]
  usages: [digital signature, server auth, client auth]
  duration: {{ $options.duration }}
  privateKey: { algorithm: ECDSA, size: 256 }
  issuerRef: {{ toJson $issuer }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "quorate.metadata" (list . "-client") | nindent 2 }}
spec:
  secretName: {{ $name }}-client-tls
  commonName: {{ quote .Values.tls.clientCommonName }}
  usages: [digital signature, client auth]
  duration: {{ $options.duration }}
  privateKey: { algorithm: ECDSA, size: 256 }
  issuerRef: {{ toJson $issuer }}
{{- if not $options.issuerRef }}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  {{- include "quorate.metadata" (list . "-self-signed") | nindent 2 }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "quorate.metadata" (list . "-ca") | nindent 2 }}
spec:
  secretName: {{ $name }}-ca
  isCA: true
  commonName: {{ $name }} CA
  duration: 87600h
  # A new CA key would invalidate the certificates in use.
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Never }
  issuerRef: { kind: Issuer, name: {{ $name }}-self-signed }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  {{- include "quorate.metadata" (list . "-ca") | nindent 2 }}
spec:
  ca: { secretName: {{ $name }}-ca }
{{- end }}
{{- end }}
