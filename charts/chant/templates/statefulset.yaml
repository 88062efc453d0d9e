# Always a StatefulSet: to resume an apply, a replica needs its own state directory and
# the same host name.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "chant.name" . }}
  labels: {{- include "chant.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ include "chant.name" . }}
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "chant.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "chant.labels" . | nindent 8 }}
      annotations:
        checksum/config: {{ include "chant.config" . | sha256sum }}
    spec:
      {{- $pool := hasKey (.Values.pools | default dict) "default" | ternary "none" "" }}
      {{- include "chant.podSpec" (dict "root" . "serviceAccount" (include "chant.name" .) "own" .Values "pool" $pool) | nindent 6 }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: state
      spec:
        {{- include "chant.claimSpec" .Values.storage | nindent 8 }}
