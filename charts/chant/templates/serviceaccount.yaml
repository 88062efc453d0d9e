apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "chant.name" . }}
  {{- include "chant.metadata" (dict "root" . "labels" (include "chant.labels" .) "annotations" .Values.serviceAccount.annotations) | nindent 2 }}
automountServiceAccountToken: false
