{{- include "quorate.defaults" . -}}
{{- include "quorate.checks" . -}}
{{- $name := include "quorate.fullname" . -}}
{{- $domain := include "quorate.domain" . -}}
{{- $scheme := include "quorate.scheme" . -}}
{{- $tls := .Values.tls -}}
{{- $backup := .Values.backup -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "quorate.metadata" (list . "") | nindent 2 }}
spec:
  serviceName: {{ $name }}-members
  # The pods read this number from the Kubernetes API. It is not in the pod template, so scaling restarts no pod.
  replicas: {{ .Values.replicaCount }}
  # No member is ready until a quorum is running, so the pods must start in parallel.
  podManagementPolicy: Parallel
  # updateStrategy is not set, so that an upgrade keeps the OnDelete that an operator has set to repair a pod.
  selector:
    matchLabels:
      {{- include "quorate.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- merge (include "quorate.selector" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: true
      # Otherwise Kubernetes sets variables such as QUORATE_PORT, which look like quorate options.
      enableServiceLinks: false
      # As PID 1, a member would miss a SIGTERM that arrives while it starts, and run until the grace period ends.
      shareProcessNamespace: true
      terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
      securityContext:
        {{- toYaml .Values.podSecurityContext | nindent 8 }}
      {{- range $field := list "imagePullSecrets" "nodeSelector" "tolerations" "topologySpreadConstraints" "priorityClassName" }}
      {{- with get $.Values $field }}
      {{- dict $field . | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      affinity:
        {{- with .Values.affinity }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        {{- if not .Values.affinity.podAntiAffinity }}
        {{- $term := dict "topologyKey" .Values.antiAffinity.topologyKey "labelSelector" (dict "matchLabels" (include "quorate.selector" . | fromYaml)) }}
        podAntiAffinity:
          {{- if eq .Values.antiAffinity.mode "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            {{- list $term | toYaml | nindent 12 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            {{- list (dict "weight" 100 "podAffinityTerm" $term) | toYaml | nindent 12 }}
          {{- end }}
        {{- end }}
      containers:
        - name: quorate
          image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            {{- include "quorate.args" . | nindent 12 }}
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_IP
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
            {{- if not ((.Values.resources).limits).cpu }}
            # Kubernetes rounds the request up to whole cores.
            - name: QUORATE_CORES
              valueFrom: { resourceFieldRef: { resource: requests.cpu, divisor: "1" } }
            {{- end }}
            # These variables configure `quorate ctl` under `kubectl exec`.
            - { name: ETCDCTL_ENDPOINTS, value: "{{ $scheme }}://$(POD_NAME).{{ $domain }}:2379" }
            {{- if $tls.enabled }}
            - { name: ETCDCTL_CACERT, value: /etc/quorate/tls/ca.crt }
            - { name: ETCDCTL_CERT, value: /etc/quorate/tls/tls.crt }
            - { name: ETCDCTL_KEY, value: /etc/quorate/tls/tls.key }
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - { name: client, containerPort: 2379 }
            - { name: peer, containerPort: 2380 }
            - { name: metrics, containerPort: 2381 }
          {{- range $probe, $path := dict "startupProbe" "/livez" "livenessProbe" "/livez" "readinessProbe" "/readyz" }}
          {{ $probe }}:
            httpGet: { path: {{ $path }}, port: metrics }
            {{- get $.Values $probe | toYaml | nindent 12 }}
          {{- end }}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            {{- toYaml .Values.securityContext | nindent 12 }}
          {{- $secrets := dict }}
          {{- if $tls.enabled }}
          {{- $_ := set $secrets "tls" ($tls.existingSecret | default (printf "%s-member-tls" $name)) }}
          {{- end }}
          {{- if and $backup.target $backup.s3.credentialsSecret }}
          {{- $_ := set $secrets "s3" $backup.s3.credentialsSecret }}
          {{- end }}
          {{- if and $backup.target $backup.encryptionSecret }}
          {{- $_ := set $secrets "backup" $backup.encryptionSecret }}
          {{- end }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/quorate }
            - { name: tmp, mountPath: /tmp }
            {{- range $volume, $_ := $secrets }}
            - { name: {{ $volume }}, mountPath: /etc/quorate/{{ $volume }}, readOnly: true }
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - { name: tmp, emptyDir: {} }
        {{- range $volume, $secret := $secrets }}
        # 288 is the mode 0440.
        - { name: {{ $volume }}, secret: { secretName: {{ quote $secret }}, defaultMode: 288 } }
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ quote .Values.persistence.size }} }
