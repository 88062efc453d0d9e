{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "chant.name" . }}
  {{- include "chant.metadata" (dict "root" . "labels" (include "chant.labels" .)) | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "chant.selector" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports:
        - port: http
      {{- with .Values.networkPolicy.from }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
  egress:
    {{- include "chant.egress" . | nindent 4 }}
{{- end }}
