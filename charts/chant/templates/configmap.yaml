apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "chant.name" . }}
  {{- include "chant.metadata" (dict "root" . "labels" (include "chant.labels" .)) | nindent 2 }}
data:
  chant.yaml: |
    {{- include "chant.config" . | nindent 4 }}
