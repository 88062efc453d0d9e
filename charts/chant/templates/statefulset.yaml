# Always a StatefulSet: to resume an apply, a replica needs its own state directory and
# the same host name.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "chant.name" . }}
  labels: {{- include "chant.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ include "chant.name" . }}
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "chant.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "chant.labels" . | nindent 8 }}
      annotations:
        checksum/config: {{ include "chant.config" . | sha256sum }}
    spec:
      serviceAccountName: {{ include "chant.name" . }}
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
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: chant
          image: {{ include "chant.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [serve]
          env:
            - name: CHANT_CONFIG # for chant replay and the like inside the container too
              value: /etc/chant/chant.yaml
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
            seccompProfile: {{- .Values.seccompProfile | default (dict "type" "Unconfined") | toYaml | nindent 14 }}
            {{- else }}
            seccompProfile: {{- .Values.seccompProfile | default (dict "type" "RuntimeDefault") | toYaml | nindent 14 }}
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
          resources: {{- toYaml .Values.resources | nindent 12 }}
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
      volumes:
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
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: state
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
