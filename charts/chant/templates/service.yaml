apiVersion: v1
kind: Service
metadata:
  name: {{ include "chant.name" . }}
  labels: {{- include "chant.labels" . | nindent 4 }}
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
