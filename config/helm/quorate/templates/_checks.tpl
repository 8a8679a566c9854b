{{/* Checks the rules that involve several values. values.schema.json checks each value alone. */}}
{{- define "quorate.checks" -}}
{{- with .Values.tls -}}
  {{- if and .enabled (eq .source "existingSecret") (not .existingSecret) -}}
    {{- fail "tls.source is existingSecret, so tls.existingSecret must name a Secret" -}}
  {{- end -}}
  {{- if and .existingSecret (ne .source "existingSecret") -}}
    {{- fail "tls.existingSecret is set, so tls.source must be existingSecret" -}}
  {{- end -}}
  {{- if and .certManager.issuerRef (ne .source "certManager") -}}
    {{- fail "tls.certManager.issuerRef is set, so tls.source must be certManager" -}}
  {{- end -}}
{{- end -}}
{{- with .Values.backup -}}
  {{- if and .target (not (and .s3.endpoint .s3.region)) -}}
    {{- fail "backup.target is set, so backup.s3.endpoint and backup.s3.region are required" -}}
  {{- end -}}
  {{- if and .restoreFrom (not .target) -}}
    {{- fail "backup.restoreFrom is set, so backup.target is required" -}}
  {{- end -}}
  {{- if and .s3.credentialsSecret (hasSuffix "-identity" .s3.auth) -}}
    {{- fail (printf "backup.s3.auth is %s, so backup.s3.credentialsSecret must be empty" .s3.auth) -}}
  {{- end -}}
{{- end -}}
{{- if and .Values.prometheusRule.enabled (not .Values.serviceMonitor.enabled) -}}
  {{- fail "prometheusRule.enabled requires serviceMonitor.enabled, because the rules select its job" -}}
{{- end -}}
{{- range .Values.extraArgs -}}
  {{- if regexMatch "^--?(name|data-dir|statefulset|initial-cluster(-state)?|initial-advertise-peer-urls|force-new-cluster|config-file)(=|$)" . -}}
    {{- fail (printf "extraArgs must not contain %s, because the chart manages the members' identity" .) -}}
  {{- end -}}
  {{- if regexMatch "^--?[-a-z0-9]+ " . -}}
    {{- fail (printf "extraArgs has %q, but a flag and its value must be joined with =" .) -}}
  {{- end -}}
{{- end -}}
{{- $args := include "quorate.args" . | fromYamlArray -}}
{{- $isByRevision := regexMatch "auto-compaction-mode[= ]revision" (join " " $args) -}}
{{- range $variable := .Values.extraEnv -}}
  {{- $isByRevision = or $isByRevision (and (hasSuffix "_AUTO_COMPACTION_MODE" .name) (eq (toString .value) "revision")) -}}
  {{- /* As in etcd, a member refuses an option that both a flag and an ETCD_ variable set. */ -}}
  {{- $flag := trimPrefix "ETCD_" .name | lower | replace "_" "-" | printf "--%s" -}}
  {{- range $args -}}
    {{- if and (hasPrefix "ETCD_" $variable.name) (eq (splitList "=" . | first) $flag) -}}
      {{- $advice := eq $flag "--auto-compaction-retention" | ternary "set autoCompactionRetention instead" "remove the variable" -}}
      {{- fail (printf "extraEnv has %s, but the pod also gets the flag %s: %s" $variable.name $flag $advice) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- $retention := include "quorate.retention" . -}}
{{- if and $isByRevision (regexMatch "[a-z]" $retention) (not (contains "auto-compaction-retention" (join " " .Values.extraArgs))) -}}
  {{- fail (printf "autoCompactionRetention is %s, but the compaction mode is revision, which needs a number of revisions" $retention) -}}
{{- end -}}
{{- range $resource, $limit := (.Values.resources).limits -}}
  {{- $request := get ($.Values.resources.requests | default dict) $resource -}}
  {{- $amount := include "quorate.quantity" $limit | float64 -}}
  {{- if and $limit $request (gt (include "quorate.quantity" $request | float64) $amount) -}}
    {{- fail (printf "resources.requests.%s is %v, so resources.limits.%s must be at least as high, but is %v" $resource $request $resource $limit) -}}
  {{- end -}}
  {{- if and $limit (eq $resource "memory") (lt $amount 1e8) -}}
    {{- fail (printf "resources.limits.memory is %v, but a member needs 256Mi or more" $limit) -}}
  {{- end -}}
{{- end -}}
{{/* The members store their peer URLs. After a change of the scheme or the domain, they could not reach each other. */}}
{{- $peerUrl := printf "--initial-advertise-peer-urls=%s://$(POD_NAME).%s:2380" (include "quorate.scheme" .) (include "quorate.domain" .) -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "quorate.fullname" .) -}}
  {{- if not (has $peerUrl ((first .spec.template.spec.containers).args | default list)) -}}
    {{- fail "tls.enabled and clusterDomain cannot change after the installation: install a new release, and copy the data" -}}
  {{- end -}}
  {{- if not $.Values.skipReadinessCheck -}}
    {{- include "quorate.checkReadiness" (list $ .) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/*
Takes the root context and the live StatefulSet. Refuses an upgrade that would stop a ready pod while another pod is down.
Kubernetes replaces the pods from the highest ordinal down, and waits for each one, but ignores the state of those with lower ordinals.
*/}}
{{- define "quorate.checkReadiness" -}}
{{- $root := first . -}}
{{- $set := last . -}}
{{- $replicas := int $set.spec.replicas -}}
{{- $wanted := int $root.Values.replicaCount -}}
{{- $ready := int ($set.status).readyReplicas -}}
{{- $stopsPods := or (ne $set.spec.updateStrategy.type "OnDelete") (lt $wanted $replicas) -}}
{{- /* Without a ready majority, there is no quorum to protect, and the upgrade may be the repair. */ -}}
{{- if and $stopsPods (lt $ready $replicas) (gt (mul 2 $ready) $replicas) -}}
  {{- $down := list -}}
  {{- range $ordinal := until $replicas -}}
    {{- $name := printf "%s-%d" $set.metadata.name $ordinal -}}
    {{- $isReady := false -}}
    {{- range ((lookup "v1" "Pod" $root.Release.Namespace $name).status).conditions -}}
      {{- $isReady = or $isReady (and (eq .type "Ready") (eq .status "True")) -}}
    {{- end -}}
    {{- if and $isReady $down -}}
      {{- $advice := "Repair them first. If that needs this upgrade, or if it changes no pod, see docs/how-to/helm.md#upgrade-while-a-pod-is-down" -}}
      {{- fail (printf "only %d of %d pods are ready, and the upgrade could stop another. These pods are not ready: %s. %s" $ready $replicas (join ", " $down) $advice) -}}
    {{- else if and (not $isReady) (lt $ordinal $wanted) -}}
      {{- $down = append $down $name -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}
