# All values, with their defaults. See docs/guides/helm.md.

image:
  # Image with chant and a planner; see docs/guides/releases.md. A published chart names its own.
  repository: ""
  # Tag, or a digest as sha256:... The default is the version of the release; a checkout has none.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# More than one needs database.url.
replicas: 1

# The rest of chant.yaml; see docs/reference/chant.example.yaml. externalUrl is required. Without a
# forge, the server prints a setup link. Settings that the chart manages are rejected here.
config: {}

# An existing Secret in the release's namespace. Required with a forge in config,
# database.url or reports.enabled. config refers to its keys as
# file:/etc/chant/secrets/KEY. It needs pages-token, database-password with
# database.url, and reports-token with reports.enabled. The chart creates no Secret,
# because values are readable in the Helm release.
secretName: ""

reports:
  # Accept and display progress from runs that use --report-url. They authenticate with
  # the Secret's reports-token.
  enabled: false

database:
  # postgres://USER@HOST/NAME?sslmode=verify-full, without the password. Empty: SQLite on the volume.
  url: ""
  port: 5432

# Sandbox for repository code. landlock needs nodes with Linux 6.2 or newer. bwrap needs the
# privileged Pod Security level: the pod gets its own user namespace, an unmasked /proc, and
# no seccomp or AppArmor profile. none disables the sandbox and adds a warning to every note.
# Empty: landlock for helm install, and the release's sandbox for helm upgrade. Set it with
# helm template or Argo CD, which cannot see the release and use bwrap.
isolation: ""
# Optional profile, as {type: Localhost, localhostProfile: ...}. For bwrap it must allow clone,
# unshare, setns, mount, umount2 and pivot_root.
seccompProfile: {}

# The volume of each replica: clones, saved plans, and without database.url everything else.
storage:
  size: 20Gi
  # Empty: the cluster's default.
  className: ""

resources:
  requests: {cpu: 500m, memory: 512Mi}
  limits: {memory: 4Gi}

# Maximum number of seconds that a terminating pod waits for running steps. Kubernetes then kills them.
# An idle pod stops at once.
terminationGracePeriodSeconds: 21600

serviceAccount:
  # For cloud workload identity; see charts/examples. No token for the Kubernetes API is mounted.
  annotations: {}

service:
  annotations: {}

# For every object and pod, but not for volume claims.
commonLabels: {}
commonAnnotations: {}
# For the server's pods only.
podLabels: {}
podAnnotations: {}

# For every pod, in the format of a container's env, envFrom and volumeMounts, and a pod's volumes. Terraform gets
# only the variables for proxies and CAs. To pass it another, refer to it as env:NAME in config.credentials.
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []

networkPolicy:
  enabled: true
  # Who may reach the pages and webhooks, as NetworkPolicyPeers; empty: everybody.
  from: []
  # Egress rules beside DNS, HTTPS and the database. One that opens the metadata address must name it.
  egress: []

nodeSelector: {}
tolerations: []
affinity: {}
# A constraint without labelSelector counts the pods of its own StatefulSet or Deployment.
topologySpreadConstraints: []
priorityClassName: ""

# Workers, by the name of their pool. Each pool gets a Deployment and a service account. Every name
# in config.pools but default needs an entry. With an entry for default, the StatefulSet runs no plans
# or applies. Pools need database.url and config.setupKey.
pools: {}
#  prod:
#    # The pool's workers run elsewhere, and the chart creates nothing for it. Allows no other key.
#    external: false
#    # null: Kubernetes starts one, and upgrades leave the number to an autoscaler.
#    replicas: null
#    # An existing Secret that only this pool mounts. config refers to its keys as /etc/chant/pools/prod/KEY.
#    secretName: ""
#    # The top-level values of these three do not apply to a pool.
#    serviceAccount: {annotations: {}}
#    podLabels: {}
#    podAnnotations: {}
#    # Each of these adds to the top-level list. An item replaces one with the same name, or a mount at the same path.
#    extraEnv: []
#    extraEnvFrom: []
#    extraVolumes: []
#    extraVolumeMounts: []
#    networkPolicy:
#      # Who may reach /metrics, as NetworkPolicyPeers; empty: nobody.
#      metricsFrom: []
#      # Egress rules beside those of the top-level networkPolicy.
#      egress: []
#    # The volume of each worker, which is deleted with its pod. A missing key has the top-level value.
#    storage: {size: 20Gi, className: ""}
#    # Each of these replaces the top-level value, which applies if the key is missing.
#    resources: {}
#    nodeSelector: {}
#    tolerations: []
#    affinity: {}
#    topologySpreadConstraints: []
#    priorityClassName: ""
