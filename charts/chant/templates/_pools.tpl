{{- /* The name of a pool's objects. Only a shortened name has 63 characters, so it cannot equal a whole one. */ -}}
{{- define "chant.poolName" -}}
{{- $name := printf "%s-pool-%s" (include "chant.name" .root) .pool }}
{{- if lt (len $name) 63 }}
{{- $name }}
{{- else }}
{{- trunc 54 $name }}-{{ printf "%s/%s" .root.Release.Name .pool | sha256sum | trunc 8 }}
{{- end }}
{{- end }}

{{- /* Workers have another name label, because the StatefulSet's selector cannot be changed to exclude them. */ -}}
{{- define "chant.poolSelector" -}}
app.kubernetes.io/name: chant-worker
app.kubernetes.io/instance: {{ .root.Release.Name }}
app.kubernetes.io/component: {{ quote .pool }}
{{- end }}

{{- define "chant.poolLabels" -}}
{{ include "chant.poolSelector" . }}
{{ include "chant.origin" .root }}
{{- end }}

{{- define "chant.validatePools" -}}
{{- $pools := .Values.pools | default dict }}
{{- if hasKey .Values.config "pool" }}
{{- fail "remove config.pool: all pods share config, and the chart sets each pod's pool from the value pools" }}
{{- end }}
{{- if or $pools .Values.config.pools }}
{{- if not .Values.database.url }}
{{- fail "set database.url: pools need PostgreSQL" }}
{{- end }}
{{- if not .Values.config.setupKey }}
{{- fail "set config.setupKey to a file: reference: all pools must share that key. If the server has generated setup.key in its state directory, use that file" }}
{{- end }}
{{- end }}

{{- $mapped := list "default" }}
{{- range .Values.config.pools }}
{{- $mapped = append $mapped .name }}
{{- if or (eq .name "none") (gt (len .name) 32) (not (regexMatch "^[a-z0-9]+(-[a-z0-9]+)*$" .name)) }}
{{- fail (printf "rename the pool %q in config.pools: want a name other than none, of at most 32 lower-case letters, digits and single dashes" .name) }}
{{- end }}
{{- if and (ne .name "default") (not (hasKey $pools .name)) }}
{{- fail (printf "add pools.%s, or set pools.%s.external to true if its workers run elsewhere: config.pools sends jobs to that pool" .name .name) }}
{{- end }}
{{- end }}

{{- range $pool, $values := $pools }}
{{- if not (has $pool $mapped) }}
{{- fail (printf "remove pools.%s, or add an entry with that name to config.pools: the pool would get no jobs" $pool) }}
{{- end }}
{{- if $values.external }}
{{- with keys (omit $values "external") | sortAlpha }}
{{- fail (printf "remove %s from pools.%s: the chart creates nothing for an external pool" (join ", " .) $pool) }}
{{- end }}
{{- end }}
{{- if and $values.secretName (eq $values.secretName $.Values.secretName) }}
{{- fail (printf "set pools.%s.secretName to another Secret than secretName, which every pod mounts" $pool) }}
{{- end }}
{{- with $values.networkPolicy }}
{{- if and (or .egress .metricsFrom) (not $.Values.networkPolicy.enabled) }}
{{- fail (printf "remove pools.%s.networkPolicy, or set networkPolicy.enabled to true" $pool) }}
{{- end }}
{{- end }}
{{- if not $values.external }}
{{- include "chant.checkPod" (dict "root" $ "pool" $pool) }}
{{- end }}
{{- end }}
{{- end }}
