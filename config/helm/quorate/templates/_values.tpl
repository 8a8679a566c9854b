{{/* Helm deletes a value that is left empty, together with its default. This puts the default back. Every template calls it first. */}}
{{- define "quorate.defaults" -}}
{{- /* Emptying these three removes the setting from the pod, as OpenShift requires. */ -}}
{{- $defaults := omit (.Files.Get "files/defaults.yaml" | fromYaml) "resources" "podSecurityContext" "securityContext" -}}
{{- include "quorate.fill" (list .Values $defaults) -}}
{{- end -}}

{{/* Takes a section of the values and its defaults. Sprig's merge would also replace false and 0. */}}
{{- define "quorate.fill" -}}
{{- $values := first . -}}
{{- range $key, $default := last . -}}
  {{- if kindIs "invalid" (index $values $key) -}}
    {{- $_ := set $values $key $default -}}
  {{- /* An empty field of a probe selects the default of Kubernetes, and an empty `enabled` disables the budget. */ -}}
  {{- else if and (kindIs "map" $default) (not (regexMatch "Probe$|^podDisruptionBudget$" $key)) -}}
    {{- include "quorate.fill" (list (index $values $key) $default) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* Converts a quantity of Kubernetes to a number. */}}
{{- define "quorate.quantity" -}}
{{- $units := dict "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 -}}
{{- $unit := regexFind "[A-Za-z]+$" (toString .) -}}
{{ mulf (trimSuffix $unit (toString .) | float64) (get $units $unit | default 1) }}
{{- end -}}
