{{- range $pool, $values := .Values.pools }}
{{- if not $values.external }}
{{- $this := dict "root" $ "pool" $pool }}
{{- $name := include "chant.poolName" $this }}
{{- /* Not merge, with which an empty value could not replace the server's. */}}
{{- $own := dict }}
{{- range list "resources" "nodeSelector" "tolerations" "affinity" }}
{{- $_ := set $own . (get (hasKey $values . | ternary $values $.Values) .) }}
{{- end }}
{{- $storage := dict }}
{{- range list "size" "className" }}
{{- $_ := set $storage . (dig "storage" . (get $.Values.storage .) $values) }}
{{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  labels: {{- include "chant.poolLabels" $this | nindent 4 }}
  {{- with dig "serviceAccount" "annotations" dict $values }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{- include "chant.poolLabels" $this | nindent 4 }}
spec:
  {{- if not (kindIs "invalid" $values.replicas) }}
  replicas: {{ int $values.replicas }}
  {{- end }}
  selector:
    matchLabels: {{- include "chant.poolSelector" $this | nindent 6 }}
  template:
    metadata:
      labels: {{- include "chant.poolLabels" $this | nindent 8 }}
        {{- with $values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        checksum/config: {{ include "chant.config" $ | sha256sum }}
    spec:
      {{- include "chant.podSpec" (dict "root" $ "serviceAccount" $name "own" $own "pool" $pool "poolSecret" $values.secretName "storage" $storage) | nindent 6 }}
{{- if $.Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "chant.poolLabels" $this | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "chant.poolSelector" $this | nindent 6 }}
  policyTypes: [Ingress, Egress]
  {{- with dig "networkPolicy" "metricsFrom" list $values }}
  ingress:
    - ports:
        - port: http
      from: {{- toYaml . | nindent 8 }}
  {{- end }}
  egress:
    {{- include "chant.egress" $ | nindent 4 }}
    {{- with dig "networkPolicy" "egress" list $values }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
{{- end }}
{{- end }}
