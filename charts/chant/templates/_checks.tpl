{{- /*
Refuses pod values that would have no effect, or would replace what the chart sets. It takes root, and pool for a
pool's workers. The server is checked first, so what fails for a pool is in that pool's values.
*/ -}}
{{- define "chant.checkPod" -}}
{{- $pod := dict "root" .root "own" (include "chant.podValues" . | fromYaml) "at" "" "values" .root.Values "labels" (include "chant.labels" .root) }}
{{- if .pool }}
{{- $pod = mergeOverwrite $pod (dict "pool" .pool "at" (printf "pools.%s." .pool) "labels" (include "chant.poolLabels" .)) }}
{{- $_ := set $pod "values" (get .root.Values.pools .pool) }}
{{- end }}
{{- include "chant.checkMetadata" $pod }}
{{- include "chant.checkEnv" $pod }}
{{- include "chant.checkEgress" $pod }}
{{- include "chant.checkVolumes" $pod }}
{{- end }}

{{- define "chant.checkMetadata" -}}
{{- range $key, $labels := dict "commonLabels" .root.Values.commonLabels (print .at "podLabels") .own.podLabels }}
{{- range $label, $_ := fromYaml $.labels }}
{{- if hasKey ($labels | default dict) $label }}
{{- fail (printf "remove %s from %s: the chart sets that label" $label $key) }}
{{- end }}
{{- end }}
{{- end }}
{{- range $key, $annotations := dict "commonAnnotations" .root.Values.commonAnnotations (print .at "podAnnotations") .own.podAnnotations }}
{{- range $name, $_ := $annotations }}
{{- if eq $name "checksum/config" }}
{{- fail (printf "remove %s from %s: the chart sets that annotation" $name $key) }}
{{- else if eq $name "azure.workload.identity/use" }}
{{- fail (printf "move %s from %s to %spodLabels: it works only as a label" $name $key $.at) }}
{{- else if has $name (list "eks.amazonaws.com/role-arn" "iam.gke.io/gcp-service-account" "azure.workload.identity/client-id") }}
{{- fail (printf "move %s from %s to %sserviceAccount.annotations: it names the identity of one service account" $name $key $.at) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "chant.checkEnv" -}}
{{- $top := .root.Values }}
{{- $managed := dict "CHANT_CONFIG" "config" "CHANT_POOL" "pools" "CHANT_LISTEN" "service" "CHANT_STATE_DIR" "storage" "CHANT_ISOLATION" "isolation"
  "CHANT_DATABASE" "database.url" "CHANT_DATABASE_PASSWORD" "secretName" "CHANT_PAGES_TOKEN" "secretName" "CHANT_REPORTS_TOKEN" "reports" }}
{{- $config := toJson $top.config }}
{{- $open := or (not $top.networkPolicy.enabled) $top.networkPolicy.egress (and .pool (dig "networkPolicy" "egress" list .values)) }}
{{- $seen := list }}
{{- range .own.extraEnv }}
{{- if has .name $seen }}
{{- fail (printf "remove one %s from %sextraEnv: only the last would count" .name $.at) }}
{{- end }}
{{- $seen = append $seen .name }}
{{- if hasKey $managed .name }}
{{- fail (printf "remove %s from %sextraEnv: the chart manages that setting; see the value %s" .name $.at (get $managed .name)) }}
{{- end }}
{{- /* A credentials command has the pod's environment, and a later variable can include this one as $(NAME). */}}
{{- $used := or (contains (printf "\"env:%s\"" .name) $config) (contains "\"command\":" $config) (contains (printf "$(%s)" .name) (toJson $.own.extraEnv)) }}
{{- if and (regexMatch "^(TF|TG|AWS|ARM|AZURE|GOOGLE|CLOUDSDK|VAULT)_" .name) (ne .name "AWS_CA_BUNDLE") (not $used) }}
{{- fail (printf "remove %s from %sextraEnv, or refer to it as env:%s in config.credentials: Terraform does not get the pod's variables" .name $.at .name) }}
{{- end }}
{{- if and (regexMatch "(?i)^(https?|all)_proxy$" .name) .value (not $open) (not (regexMatch ":443/?$|^https://[^:]*$" .value)) }}
{{- fail (printf "add a rule for the proxy to %snetworkPolicy.egress: the pod could not reach the port of %s" $.at .name) }}
{{- end }}
{{- end }}
{{- end }}

{{- /* The metadata service gives the node's cloud identity to any plan, so only a rule that names its address may open it. */ -}}
{{- define "chant.checkEgress" -}}
{{- $excepted := dict "0.0.0.0/0" (list "169.254.0.0/16" "169.254.169.254/32") "::/0" (list "fd00:ec2::/32" "fd00:ec2::254/128") }}
{{- range $i, $rule := dig "networkPolicy" "egress" list (toJson .values | fromJson) }}
{{- $http := not $rule.ports }}
{{- range $rule.ports }}
{{- $first := int (.port | default 80) }}
{{- $http = or $http (and (ne .protocol "UDP") (le $first 80) (ge (int (.endPort | default $first)) 80)) }}
{{- end }}
{{- $anywhere := not $rule.to }}
{{- range $rule.to }}
{{- $except := dig "ipBlock" "except" list . }}
{{- with get $excepted (dig "ipBlock" "cidr" "" .) }}
{{- $anywhere = or $anywhere (not (or (has (first .) $except) (has (last .) $except))) }}
{{- end }}
{{- end }}
{{- if and $http $anywhere }}
{{- fail (printf "limit the destinations of %snetworkPolicy.egress[%d], or except 169.254.0.0/16 and fd00:ec2::/32: every plan could get the node's cloud identity. To allow that, add a rule for 169.254.169.254/32" $.at $i) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "chant.checkVolumes" -}}
{{- $chart := dict "state" "/var/lib/chant" "tmp" "/tmp" "config" "/etc/chant/chant.yaml" }}
{{- if .root.Values.secretName }}
{{- $_ := set $chart "secrets" "/etc/chant/secrets" }}
{{- end }}
{{- if and .pool .values.secretName }}
{{- $_ := set $chart "pool-secrets" (print "/etc/chant/pools/" .pool) }}
{{- end }}
{{- $volumes := keys $chart }}
{{- range .own.extraVolumes }}
{{- if has .name $volumes }}
{{- fail (printf "rename the volume %s in %sextraVolumes: the pod has another of that name" .name $.at) }}
{{- end }}
{{- $volumes = append $volumes .name }}
{{- end }}
{{- $paths := values $chart }}
{{- $mounted := list }}
{{- range .own.extraVolumeMounts }}
{{- if not (has .name $volumes) }}
{{- fail (printf "add the volume %s to %sextraVolumes: %sextraVolumeMounts names it" .name $.at $.at) }}
{{- end }}
{{- if has (clean .mountPath) $paths }}
{{- fail (printf "change the mountPath %s in %sextraVolumeMounts: the pod has another volume there" .mountPath $.at) }}
{{- end }}
{{- $paths = append $paths (clean .mountPath) }}
{{- $mounted = append $mounted .name }}
{{- end }}
{{- range .values.extraVolumes }}
{{- if not (has .name $mounted) }}
{{- fail (printf "add the volume %s to %sextraVolumeMounts: nothing mounts it" .name $.at) }}
{{- end }}
{{- end }}
{{- end }}
