image: {repository: images.example.com/infra/chant, tag: 1.2.3}
secretName: chant
isolation: landlock
database: {url: "postgres://chant@db.example.com/chant?sslmode=verify-full"}
storage: {className: fast}
serviceAccount: {annotations: {iam.example.com/role: chant-server}}
networkPolicy:
  egress: [{ports: [{port: 8443, protocol: TCP}]}]
nodeSelector: {kubernetes.io/os: linux}
tolerations: [{key: shared, operator: Exists}]
service: {annotations: {example.com/internal: "true"}}
commonLabels: {example.com/team: platform}
commonAnnotations: {example.com/contact: platform@example.com}
podLabels: {iam.example.com/server: "true"}
podAnnotations: {iam.example.com/role: chant-server}
extraEnv:
  - {name: HTTPS_PROXY, value: "http://proxy.example.com:8443"}
  - {name: SSL_CERT_FILE, value: /etc/chant/ca/ca.pem}
extraEnvFrom: [{configMapRef: {name: chant-tuning}}]
extraVolumes: [{name: ca, configMap: {name: chant-ca}}]
extraVolumeMounts: [{name: ca, mountPath: /etc/chant/ca, readOnly: true}]
topologySpreadConstraints: [{maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway}]
pools:
  default:
    replicas: null
    secretName: chant-dev
  prod:
    replicas: 0
    secretName: chant-prod
    serviceAccount: {annotations: {iam.example.com/role: chant-prod}}
    podLabels: {iam.example.com/use: "true", example.com/team: ""}
    podAnnotations: {cluster-autoscaler.kubernetes.io/safe-to-evict: "false"}
    extraEnv: [{name: HTTPS_PROXY, value: "http://prod-proxy.example.com:8443"}]
    extraEnvFrom: [{secretRef: {name: chant-prod-env}}]
    extraVolumes:
      - {name: ca, configMap: {name: prod-ca}}
      - {name: token, projected: {sources: [{serviceAccountToken: {audience: prod, path: token}}]}}
    extraVolumeMounts: [{name: token, mountPath: /var/run/secrets/prod, readOnly: true}]
    topologySpreadConstraints: []
    priorityClassName: chant-prod
    networkPolicy:
      metricsFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
      egress: [{ports: [{port: 6443, protocol: TCP}]}]
    storage: {size: 50Gi}
    resources: {limits: {memory: 8Gi}}
    nodeSelector: {example.com/nodes: prod}
    tolerations: []
    affinity:
      nodeAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
          nodeSelectorTerms: [{matchExpressions: [{key: example.com/spot, operator: DoesNotExist}]}]
  edge: {external: true}
config:
  externalUrl: https://chant.example.com
  repositories: [acme/infra, acme/network]
  setupKey: file:/etc/chant/secrets/setup-key
  gitlab:
    token: file:/etc/chant/secrets/gitlab-token
    webhookSecrets: [file:/etc/chant/secrets/gitlab-webhook-secret]
  pools:
    - {name: prod, repositories: [acme/infra], envs: [prod, prod-*]}
    - {name: edge, repositories: [acme/network], envs: [edge]}
    - {name: prod, repositories: [acme/network]}
  credentials:
    - repository: acme/infra
      env: dev
      apply: {env: {CLOUD_KEY: "file:/etc/chant/pools/default/cloud-key"}}
    - repository: acme/infra
      env: prod
      plan: {file: /etc/chant/pools/prod/plan.env}
      apply: {env: {CLOUD_KEY: "file:/etc/chant/pools/prod/cloud-key"}}
    - repository: acme/network
      env: edge
      apply: {env: {CLOUD_KEY: "env:EDGE_KEY"}}
