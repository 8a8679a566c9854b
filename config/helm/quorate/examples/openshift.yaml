# Three members on OpenShift, which assigns the user and group IDs of a pod itself and rejects fixed ones.
podSecurityContext:
  runAsUser: null
  runAsGroup: null
  fsGroup: null
