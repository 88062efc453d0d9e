# chant.yaml: every setting of `chant serve`, with its default or an example.
#
# Flags override the environment, which overrides this file. For example, github.appId
# is CHANT_GITHUB_APP_ID. Lists in variables are separated by commas. Unknown keys and
# unused CHANT_... variables are errors.
#
# A secret is a literal value, file:/path (relative to this file) or env:NAME. Secrets
# are never printed.
#
# Without a forge, the server starts its setup page, which supplies the forge,
# externalUrl, repositories and pages.token. See install.md.

# Address to serve HTTP on.
listen: 127.0.0.1:8080

# Public URL of this server, without a trailing slash. Required.
externalUrl: https://chant.example.com

# Directory for the database, clones, worktrees and plans. Nothing else may
# write there.
stateDir: /var/lib/chant

# Path of an SQLite database, which one server uses, or the URL of a PostgreSQL
# database, which several servers can share, each with a state directory of its
# own: postgres://chant@db.example.com/chant?sslmode=verify-full
# Empty: chant.db in the state directory.
database: ""
# Password of the database user. The URL must not contain it.
databasePassword: ""

# Repositories to serve, as owner/name, or host/owner/name with more than one forge.
# Required. Webhooks of other repositories are ignored. On GitLab, owner may include
# subgroups. A renamed repository is still recognised by its ID, but update this list.
repositories:
  - acme/infra
  - github.com/acme/network

# Repositories that submodules and Git LFS content are fetched from with the forge
# token. List served ones too. Any pull request can read them. See terraform.md.
submoduleRepositories:
  - acme/modules

# Private repositories that modules are fetched from with a read-only token of the
# GitHub App. Any pull request can read them. See install-github.md.
moduleRepositories:
  - acme/modules

# Environment of a repository that declares none.
defaultEnv: prod

# The connection to GitHub: an app or a token.
github:
  # ID and private key of the app.
  appId: 12345
  privateKey: file:/etc/chant/app.pem
  # Access token to use instead of an app. Comments and reviews that a user writes from
  # its account still count.
  token: ""
  # ID of chant's account. 0: read from GitHub at startup.
  botId: 0
  # Webhook secrets. To rotate one, add the new secret here, change it on the forge,
  # then remove the old one.
  webhookSecrets:
    - env:CHANT_WEBHOOK_SECRET
    - file:/etc/chant/webhook-secret.old
  # Change webUrl for GitHub Enterprise Server or ghe.com. An empty apiUrl is derived from it.
  webUrl: https://github.com
  apiUrl: ""
  # OAuth client that users sign in to the pages with: the app's own, or an OAuth app. Its
  # callback URL is externalUrl followed by /auth/callback. Empty: no sign-in with this forge.
  clientId: ""
  clientSecret: ""

# The connection to GitLab: a token, and the same settings as above. Deliveries
# go to /webhooks/gitlab. docs/getting-started/install-gitlab.md says what the token needs.
# gitlab:
#   token: file:/etc/chant/gitlab-token
#   webhookSecrets: [file:/etc/chant/gitlab-webhook-secret]
#   webUrl: https://gitlab.com

# The connection to Forgejo or Gitea. Deliveries go to /webhooks/forgejo.
# forgejo:
#   token: file:/etc/chant/forgejo-token
#   webhookSecrets: [file:/etc/chant/forgejo-webhook-secret]
#   webUrl: https://git.example.com

# Additional forge instances. Deliveries go to /webhooks/KIND/HOST, here
# /webhooks/github/github.example.com.
# otherForges:
#   github:
#     - webUrl: https://github.example.com
#       token: file:/etc/chant/ghes-token
#       webhookSecrets: [file:/etc/chant/ghes-webhook-secret]

# Credentials for plans and applies, per repository and environment. Default: none. A
# plan runs pull request code, so give it read-only credentials. Each set is one of
#   file:    absolute path of a .env file (see credentials.md)
#   command: a command that prints KEY=VALUE lines, run for each use
#   env:     variables, by name
credentials:
  - repository: acme/infra
    env: prod
    plan:
      command: [/usr/local/bin/mint-credentials, --role, infra-read]
    apply:
      file: /etc/chant/infra-prod.env
  - repository: acme/network
    env: prod
    plan:
      env:
        AWS_REGION: eu-central-1
        AWS_SECRET_ACCESS_KEY: file:/etc/chant/network-read.key
  # An entry for some roots. Its roles need no stored key (see oidc.md).
  - repository: acme/infra
    env: prod
    name: data
    roots: ["db-*"]
    owners: ["github:@acme/dba"]
    plan:
      awsRole: arn:aws:iam::123456789012:role/data-plan
      # googleProvider: projects/123/locations/global/workloadIdentityPools/ci/providers/chant
      # googleServiceAccount: plan@acme.iam.gserviceaccount.com
      # azureTenant: 00000000-0000-0000-0000-000000000000
      # azureClient: 00000000-0000-0000-0000-000000000000
      # vaultRole: data-plan
    apply:
      awsRole: arn:aws:iam::123456789012:role/data-apply

# Sandbox for repository code. auto uses the first available of bwrap, landlock and user.
# none disables the sandbox and adds a warning to every note.
isolation: auto

# Absolute paths outside the worktree that applies may write, such as a directory of
# local Terraform state. Plans can only read them. They must not overlap stateDir.
writablePaths:
  - /srv/terraform-state

# A Terraform filesystem mirror, used as the only source of providers. Default: their
# registries.
# providerMirror: /srv/providers

# Key of 64 hexadecimal digits that encrypts the recovery journal of group applies.
# Default: generated in the state directory. Change it only while no apply runs.
# groupKey: file:/etc/chant/secrets/group.key

# Number of Terraform commands that plan at once, and separately that apply.
# Pull requests take turns, and a merge never waits for other work.
workers: 2

# Pools of workers for some repositories and environments; see pools.md. They need PostgreSQL.
# The first entry that matches counts, and all other environments are in the pool named default.
# pools:
#   - name: prod
#     repositories: [acme/infra]
#     envs: [prod, prod-*]
pools: []

# The pool whose jobs this process runs. It then serves no webhooks or pages. none: only webhooks
# and pages. Empty: those, and the default pool.
pool: ""

# Requirements that hold beside those of each repository, and that it cannot change; see central-rules.md.
# Every entry that matches counts. Without repositories or envs, an entry selects all.
# rules:
#   - name: production
#     contact: "#platform on Slack"
#     repositories: [acme/*]
#     envs: [prod, prod-*]
#     warnOnly: false
#     minApprovals: 2
#     requireReview: true
#     approvalFrom: ["github:@acme/security"]
#     requireSignatures: false
#     signers: /etc/chant/allowed_signers
#     authors: {alice@laptop.local: "github:alice"}
#     blockMerge: true
#     policy:
#       dir: /etc/chant/policy
#       args: [--all-namespaces]
#       input: terraform
#       waivedBy: ["github:@acme/security"]
rules: []

# terraform or tofu: a name on PATH, or an absolute path. none if every environment runs in CI.
terraform: terraform

# Directories with further terraform and tofu versions, for roots that need one.
# terraformDirs: [/opt/terraform]

# Download a version that a root needs and that is not installed. The vendor's
# signature is always checked, also when terraformMirror replaces the release sites.
terraformDownload: false
# terraformMirror: https://mirror.example.com/releases

# Start providers directly, without the proxy that caches their schemas.
noSchemaCache: false

# Read the cloud in full for every plan of a pull request, and reuse no plan. See inputs.md.
noPlanReuse: false

# Size limit of all cached providers. The least recently used are removed first. 0: no limit.
providerCacheMegabytes: 8000

# Let policy checks use the network. They read whole plans, with their secrets. See policies.md.
policyNetwork: false

timeouts:
  # Time after which the plan or apply of one root or group is interrupted.
  # For apply, 0s means no limit. See logs.md.
  plan: 2h
  apply: 0s

drift:
  # How often each environment's last applied commit is planned to find drift, such
  # as 24h. 0s: never. See drift.md.
  interval: 0s

notifications:
  # Address of a Slack incoming webhook, such as file:slack-url. See notifications.md.
  slackUrl: ""
  # Address that receives each event as JSON, and the key of at least 16 characters that signs it.
  webhookUrl: ""
  webhookSecret: ""
  # Events to send: applied, failed, waiting or drift. Empty: all.
  events: []

logs:
  # Size limit of one step's log, at least 65536. The middle of a longer log is dropped.
  maxBytes: 4194304
  # How long logs are stored.
  retention: 720h

deliveries:
  # How long webhook deliveries are stored, at least 192h. Duplicates are detected
  # during that time.
  retention: 720h

pages:
  # Operator's token for all pages and the metrics, at least 16 characters. Empty: generated
  # as pages.token in the state directory, unless users sign in with a forge, or both listen
  # and externalUrl are loopback addresses.
  token: env:CHANT_PAGES_TOKEN

reports:
  # Token for runs that use --report-url, at least 16 characters. They read it from
  # CHANT_REPORT_TOKEN. Reports are only displayed. Empty: reports are disabled.
  token: ""

# How often chant looks for changes whose webhook was lost.
sweepInterval: 5m

# debug, info, warn or error.
logLevel: info

# Encrypts the settings that the setup page stores in the database: 64 hexadecimal
# digits. Replicas must share it. Default: generated as setup.key in stateDir.
# setupKey: file:/etc/chant/setup.key
