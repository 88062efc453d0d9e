# Always a StatefulSet: to resume an apply, a replica needs its own state directory and
# the same host name.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "chant.name" . }}
  {{- include "chant.metadata" (dict "root" . "labels" (include "chant.labels" .)) | nindent 2 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ include "chant.name" . }}
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "chant.selector" . | nindent 6 }}
  template:
    metadata:
      {{- $own := include "chant.podValues" (dict "root" .) | fromYaml }}
      {{- include "chant.podMetadata" (dict "root" . "labels" (include "chant.labels" .) "own" $own) | nindent 6 }}
    spec:
      {{- $pool := hasKey (.Values.pools | default dict) "default" | ternary "none" "" }}
      {{- include "chant.podSpec" (dict "root" . "serviceAccount" (include "chant.name" .) "own" $own "selector" (include "chant.selector" .) "pool" $pool) | nindent 6 }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: state
      spec:
        {{- include "chant.claimSpec" .Values.storage | nindent 8 }}
