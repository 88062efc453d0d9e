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
    example.com/team: platform
  annotations:
    example.com/contact: platform@example.com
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
        - port: 5432
          protocol: TCP
    - ports:
      - port: 8443
        protocol: TCP
---
# Source: chant/templates/pools.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: chant-pool-default
  labels:
    app.kubernetes.io/name: chant-worker
    app.kubernetes.io/instance: chant
    app.kubernetes.io/component: "default"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: chant-0.1.0
    example.com/team: platform
  annotations:
    example.com/contact: platform@example.com
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: chant-worker
      app.kubernetes.io/instance: chant
      app.kubernetes.io/component: "default"
  policyTypes: [Ingress, Egress]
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
        - port: 5432
          protocol: TCP
    - ports:
      - port: 8443
        protocol: TCP
---
# Source: chant/templates/pools.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: chant-pool-prod
  labels:
    app.kubernetes.io/name: chant-worker
    app.kubernetes.io/instance: chant
    app.kubernetes.io/component: "prod"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: chant-0.1.0
    example.com/team: platform
  annotations:
    example.com/contact: platform@example.com
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: chant-worker
      app.kubernetes.io/instance: chant
      app.kubernetes.io/component: "prod"
  policyTypes: [Ingress, Egress]
  ingress:
    - ports:
        - port: http
      from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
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
        - port: 5432
          protocol: TCP
    - ports:
      - port: 8443
        protocol: TCP
    - ports:
      - port: 6443
        protocol: TCP
---
# Source: chant/templates/pools.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: chant-pool-default
  labels:
    app.kubernetes.io/name: chant-worker
    app.kubernetes.io/instance: chant
    app.kubernetes.io/component: "default"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: chant-0.1.0
    example.com/team: platform
  annotations:
    example.com/contact: platform@example.com
automountServiceAccountToken: false
---
# Source: chant/templates/pools.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: chant-pool-prod
  labels:
    app.kubernetes.io/name: chant-worker
    app.kubernetes.io/instance: chant
    app.kubernetes.io/component: "prod"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: chant-0.1.0
    example.com/team: platform
  annotations:
    example.com/contact: platform@example.com
    iam.example.com/role: chant-prod
automountServiceAccountToken: false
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
    example.com/team: platform
  annotations:
    example.com/contact: platform@example.com
    iam.example.com/role: chant-server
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
    example.com/team: platform
  annotations:
    example.com/contact: platform@example.com
data:
  chant.yaml: |
    credentials:
    - apply:
        env:
          CLOUD_KEY: file:/etc/chant/pools/default/cloud-key
      env: dev
      repository: acme/infra
    - apply:
        env:
          CLOUD_KEY: file:/etc/chant/pools/prod/cloud-key
      env: prod
      plan:
        file: /etc/chant/pools/prod/plan.env
      repository: acme/infra
    - apply:
        env:
          CLOUD_KEY: env:EDGE_KEY
      env: edge
      repository: acme/network
    database: postgres://chant@db.example.com/chant?sslmode=verify-full
    databasePassword: file:/etc/chant/secrets/database-password
    externalUrl: https://chant.example.com
    gitlab:
      token: file:/etc/chant/secrets/gitlab-token
      webhookSecrets:
      - file:/etc/chant/secrets/gitlab-webhook-secret
    isolation: landlock
    listen: :8080
    pages:
      token: file:/etc/chant/secrets/pages-token
    pools:
    - envs:
      - prod
      - prod-*
      name: prod
      repositories:
      - acme/infra
    - envs:
      - edge
      name: edge
      repositories:
      - acme/network
    - name: prod
      repositories:
      - acme/network
    repositories:
    - acme/infra
    - acme/network
    setupKey: file:/etc/chant/secrets/setup-key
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
    example.com/team: platform
  annotations:
    example.com/contact: platform@example.com
    example.com/internal: "true"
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
# Source: chant/templates/pools.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: chant-pool-default
  labels:
    app.kubernetes.io/name: chant-worker
    app.kubernetes.io/instance: chant
    app.kubernetes.io/component: "default"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: chant-0.1.0
    example.com/team: platform
  annotations:
    example.com/contact: platform@example.com
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: chant-worker
      app.kubernetes.io/instance: chant
      app.kubernetes.io/component: "default"
  template:
    metadata:
      labels:
        app.kubernetes.io/name: chant-worker
        app.kubernetes.io/instance: chant
        app.kubernetes.io/component: "default"
        app.kubernetes.io/managed-by: Helm
        helm.sh/chart: chant-0.1.0
        example.com/team: platform
      annotations:
        checksum/config: 992bddf655073041f3968d0fcb485725bed07d44f962c8b89ec3bdc8fad4d0ec
        example.com/contact: platform@example.com
    spec:
      serviceAccountName: chant-pool-default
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
            - name: CHANT_POOL
              value: "default"
            - name: HTTPS_PROXY
              value: http://proxy.example.com:8443
            - name: SSL_CERT_FILE
              value: /etc/chant/ca/ca.pem
          envFrom:
            - configMapRef:
                name: chant-tuning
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
            - name: pool-secrets
              mountPath: /etc/chant/pools/default
              readOnly: true
            - mountPath: /etc/chant/ca
              name: ca
              readOnly: true
      volumes:
        - name: state
          ephemeral:
            volumeClaimTemplate:
              spec:
                accessModes: [ReadWriteOnce]
                storageClassName: fast
                resources:
                  requests:
                    storage: 20Gi
        - name: tmp
          emptyDir: {}
        - name: config
          configMap:
            name: chant
        - name: secrets
          secret:
            secretName: chant
            defaultMode: 0440
        - name: pool-secrets
          secret:
            secretName: "chant-dev"
            defaultMode: 0440
        - configMap:
            name: chant-ca
          name: ca
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
        - key: shared
          operator: Exists
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: default
              app.kubernetes.io/instance: chant
              app.kubernetes.io/name: chant-worker
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
---
# Source: chant/templates/pools.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: chant-pool-prod
  labels:
    app.kubernetes.io/name: chant-worker
    app.kubernetes.io/instance: chant
    app.kubernetes.io/component: "prod"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: chant-0.1.0
    example.com/team: platform
  annotations:
    example.com/contact: platform@example.com
spec:
  replicas: 0
  selector:
    matchLabels:
      app.kubernetes.io/name: chant-worker
      app.kubernetes.io/instance: chant
      app.kubernetes.io/component: "prod"
  template:
    metadata:
      labels:
        app.kubernetes.io/name: chant-worker
        app.kubernetes.io/instance: chant
        app.kubernetes.io/component: "prod"
        app.kubernetes.io/managed-by: Helm
        helm.sh/chart: chant-0.1.0
        example.com/team: ""
        iam.example.com/use: "true"
      annotations:
        checksum/config: 992bddf655073041f3968d0fcb485725bed07d44f962c8b89ec3bdc8fad4d0ec
        cluster-autoscaler.kubernetes.io/safe-to-evict: "false"
        example.com/contact: platform@example.com
    spec:
      serviceAccountName: chant-pool-prod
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
            - name: CHANT_POOL
              value: "prod"
            - name: SSL_CERT_FILE
              value: /etc/chant/ca/ca.pem
            - name: HTTPS_PROXY
              value: http://prod-proxy.example.com:8443
          envFrom:
            - configMapRef:
                name: chant-tuning
            - secretRef:
                name: chant-prod-env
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
              memory: 8Gi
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
            - name: pool-secrets
              mountPath: /etc/chant/pools/prod
              readOnly: true
            - mountPath: /etc/chant/ca
              name: ca
              readOnly: true
            - mountPath: /var/run/secrets/prod
              name: token
              readOnly: true
      volumes:
        - name: state
          ephemeral:
            volumeClaimTemplate:
              spec:
                accessModes: [ReadWriteOnce]
                storageClassName: fast
                resources:
                  requests:
                    storage: 50Gi
        - name: tmp
          emptyDir: {}
        - name: config
          configMap:
            name: chant
        - name: secrets
          secret:
            secretName: chant
            defaultMode: 0440
        - name: pool-secrets
          secret:
            secretName: "chant-prod"
            defaultMode: 0440
        - configMap:
            name: prod-ca
          name: ca
        - name: token
          projected:
            sources:
            - serviceAccountToken:
                audience: prod
                path: token
      nodeSelector:
        example.com/nodes: prod
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
            - matchExpressions:
              - key: example.com/spot
                operator: DoesNotExist
      priorityClassName: "chant-prod"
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
    example.com/team: platform
  annotations:
    example.com/contact: platform@example.com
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
        example.com/team: platform
        iam.example.com/server: "true"
      annotations:
        checksum/config: 992bddf655073041f3968d0fcb485725bed07d44f962c8b89ec3bdc8fad4d0ec
        example.com/contact: platform@example.com
        iam.example.com/role: chant-server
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
            - name: CHANT_POOL
              value: "none"
            - name: HTTPS_PROXY
              value: http://proxy.example.com:8443
            - name: SSL_CERT_FILE
              value: /etc/chant/ca/ca.pem
          envFrom:
            - configMapRef:
                name: chant-tuning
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
            - mountPath: /etc/chant/ca
              name: ca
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
        - configMap:
            name: chant-ca
          name: ca
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
        - key: shared
          operator: Exists
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/instance: chant
              app.kubernetes.io/name: chant
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: state
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: fast
        resources:
          requests:
            storage: 20Gi
