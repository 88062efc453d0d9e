{{- /*
The values that shape one workload's pods, as YAML. It takes root, and pool for a pool's workers.
A key may be missing, because helm upgrade --reuse-values adds no new defaults.
*/ -}}
{{- define "chant.podValues" -}}
{{- $top := .root.Values }}
{{- $values := $top }}
{{- $own := dict }}
{{- if .pool }}
{{- $values = get $top.pools .pool }}
{{- end }}
{{- /* Not merge, with which an empty value could not replace the server's. */}}
{{- range list "resources" "nodeSelector" "tolerations" "affinity" "topologySpreadConstraints" "priorityClassName" }}
{{- $_ := set $own . (index (hasKey $values . | ternary $values $top) .) }}
{{- end }}
{{- /* Labels and annotations can give a pod a cloud identity, so a pool does not get the server's. */}}
{{- $_ := set $own "podLabels" ($values.podLabels | default dict) }}
{{- $_ := set $own "podAnnotations" ($values.podAnnotations | default dict) }}
{{- /* A pool adds to these. Its item replaces a top-level one that has the same identifying field. */}}
{{- range $key, $field := dict "extraEnv" "name" "extraEnvFrom" "" "extraVolumes" "name" "extraVolumeMounts" "mountPath" }}
{{- $added := index $values $key | default list }}
{{- $items := list }}
{{- if $.pool }}
{{- range $item := index $top $key }}
{{- $replaced := false }}
{{- range $added }}
{{- $replaced = or $replaced (and $field (eq (get . $field) (get $item $field))) }}
{{- end }}
{{- if not $replaced }}
{{- $items = append $items $item }}
{{- end }}
{{- end }}
{{- end }}
{{- $_ := set $own $key (concat $items $added) }}
{{- end }}
{{- toYaml $own }}
{{- end }}

{{- /* The labels and annotations of an object. It takes root, labels (the chart's, as YAML), and optionally extraLabels and annotations. */ -}}
{{- define "chant.metadata" -}}
labels: {{- .labels | nindent 2 }}
{{- with mergeOverwrite (dict) (.root.Values.commonLabels | default dict) (.extraLabels | default dict) }}
{{- toYaml . | nindent 2 }}
{{- end }}
{{- with mergeOverwrite (dict) (.root.Values.commonAnnotations | default dict) (.annotations | default dict) }}
annotations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- /* It takes root, labels and own. The checksum restarts the pods when the configuration changes. */ -}}
{{- define "chant.podMetadata" -}}
{{- $annotations := merge (dict "checksum/config" (include "chant.config" .root | sha256sum)) .own.podAnnotations }}
{{- include "chant.metadata" (dict "root" .root "labels" .labels "extraLabels" .own.podLabels "annotations" $annotations) }}
{{- end }}
