{{- define "chant.name" -}}
{{ contains "chant" .Release.Name | ternary .Release.Name (printf "%s-chant" .Release.Name) | trunc 52 | trimSuffix "-" }}
{{- end }}

{{- define "chant.selector" -}}
app.kubernetes.io/name: chant
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "chant.labels" -}}
{{ include "chant.selector" . }}
{{ include "chant.origin" . }}
{{- end }}

{{- define "chant.origin" -}}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end }}

{{- define "chant.image" -}}
{{- $tag := .Values.image.tag | default .Chart.AppVersion | required "set image.tag, because this chart is not from a release" -}}
{{ .Values.image.repository }}{{ if hasPrefix "sha256:" $tag }}@{{ else }}:{{ end }}{{ $tag }}
{{- end }}

{{- define "chant.hasForge" -}}
{{ with .Values.config }}{{ if or .github .gitlab .forgejo .otherForges }}true{{ end }}{{ end }}
{{- end }}

{{- /* The sandbox. Only setting isolation changes that of an existing release, or turns it off. */ -}}
{{- define "chant.isolation" -}}
{{- if .Values.isolation }}
{{- .Values.isolation }}
{{- else }}
{{- $current := lookup "v1" "ConfigMap" .Release.Namespace (include "chant.name" .) }}
{{- if $current }}
{{- eq (dig "data" "chant.yaml" "" $current | fromYaml | dig "isolation" "") "bwrap" | ternary "bwrap" "landlock" }}
{{- else if not (lookup "v1" "ConfigMap" .Release.Namespace "") }}
{{- /* A cluster answers even an empty list. Without one, this may update a release of an earlier chart, whose default was bwrap. */ -}}
bwrap
{{- else if .Release.IsUpgrade }}
{{- fail "set isolation to landlock or bwrap: the release's ConfigMap is gone, so its sandbox is unknown" }}
{{- else -}}
landlock
{{- end }}
{{- end }}
{{- end }}

{{- define "chant.validate" -}}
{{- $forge := include "chant.hasForge" . }}
{{- if and (not .Values.secretName) (or $forge .Values.database.url .Values.reports.enabled) }}
{{- fail "set secretName: a forge in config, database.url and reports.enabled each need the Secret" }}
{{- end }}
{{- if and $forge (not .Values.config.repositories) }}
{{- fail "set config.repositories, or remove the forge from config to use the setup page" }}
{{- end }}
{{- if and (not $forge) (gt (int .Values.replicas) 1) (not .Values.config.setupKey) }}
{{- fail "set config.setupKey to a file: reference: replicas must share the key of the setup page's settings" }}
{{- end }}
{{- include "chant.checkPod" (dict "root" .) }}
{{- include "chant.validatePools" . }}
{{- end }}

{{- /* chant.yaml: what is configured, and what follows from how the pod is made. */ -}}
{{- define "chant.config" -}}
{{- include "chant.validate" . }}
{{- $own := dict
  "listen" ":8080"
  "stateDir" "/var/lib/chant/state"
  "isolation" (include "chant.isolation" .) }}
{{- if .Values.secretName }}
{{- $own = merge $own (dict "pages" (dict "token" "file:/etc/chant/secrets/pages-token")) }}
{{- end }}
{{- if .Values.database.url }}
{{- $own = merge $own (dict "database" .Values.database.url "databasePassword" "file:/etc/chant/secrets/database-password") }}
{{- end }}
{{- if .Values.reports.enabled }}
{{- $own = merge $own (dict "reports" (dict "token" "file:/etc/chant/secrets/reports-token")) }}
{{- end }}
{{- toYaml (merge $own (deepCopy .Values.config)) }}
{{- end }}
