image:
  repository: images.example.com/infra/chant
  tag: sha256:0f5ca7ba5e0f5ca7ba5e0f5ca7ba5e0f5ca7ba5e0f5ca7ba5e0f5ca7ba5e0f5c
  pullSecrets: [{name: images}]
replicas: 3
secretName: chant-keys
isolation: landlock
reports: {enabled: true}
database: {url: "postgres://chant@db.example.com:6432/chant?sslmode=verify-full", port: 6432}
storage: {size: 5Gi, className: fast}
serviceAccount: {annotations: {iam.example.com/role: chant-plan}}
networkPolicy:
  from: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: ingress}}}]
  egress: [{ports: [{port: 8443, protocol: TCP}]}]
nodeSelector: {kubernetes.io/os: linux}
tolerations: [{key: dedicated, operator: Exists}]
config:
  externalUrl: https://chant.example.com
  repositories: [acme/infra]
  gitlab:
    token: file:/etc/chant/secrets/gitlab-token
    webhookSecrets: [file:/etc/chant/secrets/gitlab-webhook-secret]
