{{- /*
The spec of every pod, so that all have the same security context and sandbox. It takes:
  root            the chart's context
  serviceAccount  its name
  own             the result of chant.podValues
  selector        the labels that select the workload's pods, as YAML
  pool            the setting pool, if any
  poolSecret      the name of the pool's Secret, if any
  storage         the size and class of the state volume, unless a StatefulSet adds it
*/ -}}
{{- define "chant.podSpec" -}}
{{- with .root -}}
serviceAccountName: {{ $.serviceAccount }}
automountServiceAccountToken: false
enableServiceLinks: false
terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
{{- if eq (include "chant.isolation" .) "bwrap" }}
hostUsers: false
{{- end }}
securityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
{{- with .Values.image.pullSecrets }}
imagePullSecrets: {{- toYaml . | nindent 2 }}
{{- end }}
containers:
  - name: chant
    image: {{ include "chant.image" . }}
    imagePullPolicy: {{ .Values.image.pullPolicy }}
    args: [serve]
    env:
      - name: CHANT_CONFIG # for chant replay and the like inside the container too
        value: /etc/chant/chant.yaml
      {{- with $.pool }}
      - name: CHANT_POOL
        value: {{ quote . }}
      {{- end }}
      {{- with $.own.extraEnv }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
    {{- with $.own.extraEnvFrom }}
    envFrom: {{- toYaml . | nindent 6 }}
    {{- end }}
    ports:
      - name: http
        containerPort: 8080
    securityContext:
      allowPrivilegeEscalation: false
      readOnlyRootFilesystem: true
      capabilities:
        drop: [ALL]
      {{- if eq (include "chant.isolation" .) "bwrap" }}
      procMount: Unmasked
      appArmorProfile:
        type: Unconfined
      seccompProfile: {{- .Values.seccompProfile | default (dict "type" "Unconfined") | toYaml | nindent 8 }}
      {{- else }}
      seccompProfile: {{- .Values.seccompProfile | default (dict "type" "RuntimeDefault") | toYaml | nindent 8 }}
      {{- end }}
    startupProbe:
      httpGet: {path: /healthz, port: http}
      periodSeconds: 2
      failureThreshold: 60
    livenessProbe:
      httpGet: {path: /healthz, port: http}
      periodSeconds: 10
      timeoutSeconds: 5 # an apply can keep the machine busy
      failureThreshold: 6
    readinessProbe:
      httpGet: {path: /readyz, port: http}
      periodSeconds: 10
      timeoutSeconds: 3
    resources: {{- toYaml $.own.resources | nindent 6 }}
    volumeMounts:
      - name: state
        mountPath: /var/lib/chant
      - name: tmp
        mountPath: /tmp
      - name: config
        mountPath: /etc/chant/chant.yaml
        subPath: chant.yaml
        readOnly: true
      {{- if .Values.secretName }}
      - name: secrets
        mountPath: /etc/chant/secrets
        readOnly: true
      {{- end }}
      {{- if $.poolSecret }}
      {{- /* The path has the pool's name, so that an environment in the wrong pool finds no keys. */}}
      - name: pool-secrets
        mountPath: /etc/chant/pools/{{ $.pool }}
        readOnly: true
      {{- end }}
      {{- with $.own.extraVolumeMounts }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
volumes:
  {{- with $.storage }}
  - name: state
    ephemeral:
      volumeClaimTemplate:
        spec: {{- include "chant.claimSpec" . | nindent 10 }}
  {{- end }}
  - name: tmp
    emptyDir: {}
  - name: config
    configMap:
      name: {{ include "chant.name" . }}
  {{- if .Values.secretName }}
  - name: secrets
    secret:
      secretName: {{ .Values.secretName }}
      defaultMode: 0440
  {{- end }}
  {{- with $.poolSecret }}
  - name: pool-secrets
    secret:
      secretName: {{ quote . }}
      defaultMode: 0440
  {{- end }}
  {{- with $.own.extraVolumes }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- with $.own.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with $.own.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with $.own.affinity }}
affinity: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with $.own.topologySpreadConstraints }}
topologySpreadConstraints:
  {{- /* Without a selector, a constraint would count no pods. */}}
  {{- range . }}
  {{- if not (hasKey . "labelSelector") }}
  {{- $_ := set . "labelSelector" (dict "matchLabels" (fromYaml $.selector)) }}
  {{- end }}
  {{- end }}
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with $.own.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- end }}
{{- end }}

{{- define "chant.claimSpec" -}}
accessModes: [ReadWriteOnce]
{{- with .className }}
storageClassName: {{ . }}
{{- end }}
resources:
  requests:
    storage: {{ .size }}
{{- end }}

{{- /* Where every pod may connect. */ -}}
{{- define "chant.egress" -}}
- ports:
    - port: 53
      protocol: UDP
    - port: 53
      protocol: TCP
# Forges, providers and clouds. Cloud metadata addresses are excluded, because
# repository code shares this network.
- ports:
    - port: 443
      protocol: TCP
  to:
    - ipBlock:
        cidr: 0.0.0.0/0
        except: [169.254.0.0/16]
    - ipBlock:
        cidr: ::/0
        except: ["fd00:ec2::/32", "fd20:ce::254/128", "fe80::/10"]
{{- if .Values.database.url }}
- ports:
    - port: {{ .Values.database.port }}
      protocol: TCP
{{- end }}
{{- with .Values.networkPolicy.egress }}
{{ toYaml . }}
{{- end }}
{{- end }}
