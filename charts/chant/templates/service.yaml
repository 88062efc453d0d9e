apiVersion: v1
kind: Service
metadata:
  name: {{ include "chant.name" . }}
  {{- include "chant.metadata" (dict "root" . "labels" (include "chant.labels" .) "annotations" (.Values.service | default dict).annotations) | nindent 2 }}
spec:
  {{- if eq (int .Values.replicas) 1 }}
  # A terminating pod serves until its steps end, and there is no other.
  publishNotReadyAddresses: true
  {{- end }}
  selector: {{- include "chant.selector" . | nindent 4 }}
  ports:
    - name: http
      port: 80
      targetPort: http
