{{- range $pool, $values := .Values.pools }}
{{- if not $values.external }}
{{- $this := dict "root" $ "pool" $pool }}
{{- $name := include "chant.poolName" $this }}
{{- $labels := include "chant.poolLabels" $this }}
{{- $own := include "chant.podValues" $this | fromYaml }}
{{- $storage := dict }}
{{- range list "size" "className" }}
{{- $_ := set $storage . (dig "storage" . (get $.Values.storage .) $values) }}
{{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  {{- include "chant.metadata" (dict "root" $ "labels" $labels "annotations" (dig "serviceAccount" "annotations" dict $values)) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  {{- include "chant.metadata" (dict "root" $ "labels" $labels) | nindent 2 }}
spec:
  {{- if not (kindIs "invalid" $values.replicas) }}
  replicas: {{ int $values.replicas }}
  {{- end }}
  selector:
    matchLabels: {{- include "chant.poolSelector" $this | nindent 6 }}
  template:
    metadata:
      {{- include "chant.podMetadata" (dict "root" $ "labels" $labels "own" $own) | nindent 6 }}
    spec:
      {{- include "chant.podSpec" (dict "root" $ "serviceAccount" $name "own" $own "selector" (include "chant.poolSelector" $this) "pool" $pool "poolSecret" $values.secretName "storage" $storage) | nindent 6 }}
{{- if $.Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  {{- include "chant.metadata" (dict "root" $ "labels" $labels) | nindent 2 }}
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
