# docs/how-to/helm.md explains these values. The folder examples/ has complete configurations.
# A value that is left empty keeps its default, except in resources and the security contexts, where it is removed.

# The number of members: 1, 3 or 5. To scale, change it with `helm upgrade`.
replicaCount: 3
# Allows an upgrade while a pod is down. If that upgrade changes the pods, it can lose the quorum.
skipReadinessCheck: false

image:
  # No image is published. Push the image from `npm run package` to your registry, and set its name here.
  repository: quorate
  # Defaults to the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Replaces the name of the StatefulSet, which is the prefix of all other names. Do not change it after the installation.
fullnameOverride: ""
# The DNS domain of the Kubernetes cluster. Do not change it after the installation.
clusterDomain: cluster.local

tls:
  # Encrypts client and peer connections, and requires a certificate on both ports. Do not change it after the installation.
  enabled: true
  # generated: Helm creates a CA and certificates, and keeps them across upgrades. Not for `helm template` or Argo CD.
  # certManager: cert-manager issues and renews the certificates.
  # existingSecret: you provide the Secret `existingSecret`, with the keys ca.crt, tls.crt and tls.key.
  source: generated
  existingSecret: ""
  # The common name of the certificate for applications. It is their user name if authentication is enabled.
  clientCommonName: app
  # Additional DNS names in the members' certificate, such as that of a load balancer.
  extraDnsNames: []
  generated:
    validDays: 3650
  certManager:
    # For example { kind: ClusterIssuer, name: internal }. If it is empty, the chart creates a CA for this release.
    issuerRef: {}
    duration: 2160h

persistence:
  size: 8Gi
  # Empty selects the default storage class.
  storageClass: ""

# Hours of key history to keep, or a duration such as 30m. "0" disables automatic compaction.
autoCompactionRetention: "1"

backup:
  # s3://BUCKET/FOLDER. Empty disables backups.
  target: ""
  interval: 1h
  keep: 24
  keepDays: 14
  # The interval of the log archive for point-in-time recovery, such as 10s. "0" disables the archive.
  logInterval: "0"
  # Founds a new release from a backup in the target: latest, a backup's name, or a time. An existing cluster ignores it.
  restoreFrom: ""
  # A Secret whose key `key` has the output of age-keygen. Empty disables encryption.
  encryptionSecret: ""
  s3:
    endpoint: ""
    region: ""
    urlStyle: path
    # access-key and session-token read credentialsSecret. web-identity and pod-identity use the role of the service account.
    auth: access-key
    # A Secret whose key `credentials` has the format of ~/.aws/credentials.
    credentialsSecret: ""

serviceAccount:
  annotations: {}

service:
  type: ClusterIP
  annotations: {}

# Both need the Prometheus Operator. Set the labels by which your Prometheus selects them.
serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}
prometheusRule:
  enabled: false
  labels: {}

podDisruptionBudget:
  enabled: true

# preferred or required: one member per topologyKey. A podAntiAffinity in `affinity` takes precedence.
antiAffinity:
  mode: preferred
  topologyKey: kubernetes.io/hostname
affinity: {}
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}

# Without a CPU limit, the number of threads follows the CPU request.
resources:
  requests: { cpu: 250m, memory: 512Mi }
  limits: { memory: 1Gi }

# A pod normally stops within seconds. Kubernetes kills a pod that hangs after this long.
terminationGracePeriodSeconds: 60

# A pod that waits for a quorum or for a recovery does not listen, so the startup probe allows 24 hours.
startupProbe: { periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 43200 }
# /livez does not depend on a quorum, because a restart would not restore one.
livenessProbe: { periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }
readinessProbe: { periodSeconds: 5, timeoutSeconds: 5, failureThreshold: 3 }

# These defaults meet the `restricted` Pod Security Standard.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }

# Additional flags, such as --quota-backend-bytes=4294967296.
extraArgs: []
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
