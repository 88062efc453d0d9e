---
# Source: chant/templates/networkpolicy.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: chant
  labels:
    app.kubernetes.io/name: chant
    app.kubernetes.io/instance: chant
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: chant-0.1.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: chant
      app.kubernetes.io/instance: chant
  policyTypes: [Ingress, Egress]
  ingress:
    - ports:
        - port: http
  egress:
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
    - ports:
      - port: 80
        protocol: TCP
      to:
      - ipBlock:
          cidr: 169.254.169.254/32
    - ports:
      - port: 988
        protocol: TCP
      to:
      - ipBlock:
          cidr: 169.254.169.252/32
---
# Source: chant/templates/serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: chant
  labels:
    app.kubernetes.io/name: chant
    app.kubernetes.io/instance: chant
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: chant-0.1.0
  annotations:
    iam.gke.io/gcp-service-account: infra-plan@acme-prod.iam.gserviceaccount.com
automountServiceAccountToken: false
---
# Source: chant/templates/configmap.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: chant
  labels:
    app.kubernetes.io/name: chant
    app.kubernetes.io/instance: chant
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: chant-0.1.0
data:
  chant.yaml: |
    credentials:
    - apply:
        env:
          GOOGLE_PROJECT: acme-prod
        googleProvider: projects/123456789012/locations/global/workloadIdentityPools/chant/providers/chant
        googleServiceAccount: infra-apply@acme-prod.iam.gserviceaccount.com
      env: prod
      plan:
        env:
          GOOGLE_PROJECT: acme-prod
      repository: acme/infra
    externalUrl: https://chant.example.com
    github:
      appId: 12345
      privateKey: file:/etc/chant/secrets/github-key.pem
      webhookSecrets:
      - file:/etc/chant/secrets/github-webhook-secret
    isolation: landlock
    listen: :8080
    pages:
      token: file:/etc/chant/secrets/pages-token
    repositories:
    - acme/infra
    stateDir: /var/lib/chant/state
---
# Source: chant/templates/service.yaml
apiVersion: v1
kind: Service
metadata:
  name: chant
  labels:
    app.kubernetes.io/name: chant
    app.kubernetes.io/instance: chant
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: chant-0.1.0
spec:
  # A terminating pod serves until its steps end, and there is no other.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: chant
    app.kubernetes.io/instance: chant
  ports:
    - name: http
      port: 80
      targetPort: http
---
# Source: chant/templates/statefulset.yaml
# Always a StatefulSet: to resume an apply, a replica needs its own state directory and
# the same host name.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: chant
  labels:
    app.kubernetes.io/name: chant
    app.kubernetes.io/instance: chant
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: chant-0.1.0
spec:
  replicas: 1
  serviceName: chant
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: chant
      app.kubernetes.io/instance: chant
  template:
    metadata:
      labels:
        app.kubernetes.io/name: chant
        app.kubernetes.io/instance: chant
        app.kubernetes.io/managed-by: Helm
        helm.sh/chart: chant-0.1.0
      annotations:
        checksum/config: 2422fdc467242e6fc4ddaad8197d684165ca8fffd1d98225a984bea0d04d07f8
    spec:
      serviceAccountName: chant
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 21600
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
      containers:
        - name: chant
          image: images.example.com/infra/chant:1.2.3
          imagePullPolicy: IfNotPresent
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
            seccompProfile:
              type: RuntimeDefault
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
          resources:
            limits:
              memory: 4Gi
            requests:
              cpu: 500m
              memory: 512Mi
          volumeMounts:
            - name: state
              mountPath: /var/lib/chant
            - name: tmp
              mountPath: /tmp
            - name: config
              mountPath: /etc/chant/chant.yaml
              subPath: chant.yaml
              readOnly: true
            - name: secrets
              mountPath: /etc/chant/secrets
              readOnly: true
      volumes:
        - name: tmp
          emptyDir: {}
        - name: config
          configMap:
            name: chant
        - name: secrets
          secret:
            secretName: chant
            defaultMode: 0440
      nodeSelector:
        iam.gke.io/gke-metadata-server-enabled: "true"
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: state
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 20Gi
