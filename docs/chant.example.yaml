# chant.yaml: every setting of `chant serve`, with its default or an example.
#
# A setting comes from this file, then from the environment, then from a flag;
# the last one wins. github.appId, say, is CHANT_GITHUB_APP_ID in the
# environment. Lists there are separated by commas. An unknown key is an error,
# and so is a variable CHANT_... that neither a setting nor a secret is read from.
#
# A secret is written as itself, as file:/path (relative to this file) or as
# env:NAME. Secrets are never printed.

# Address to serve HTTP on. Other machines reach it only with pages.token set.
listen: 127.0.0.1:8080

# Address people and the forge reach this server at, without a slash at its
# end. Required.
externalUrl: https://chant.example.com

# Directory for the database, clones, worktrees and plans. Nothing else may
# write there.
stateDir: /var/lib/chant

# Path of an SQLite database, which one server uses, or the URL of a PostgreSQL
# database, which several servers can share, each with a state directory of its
# own: postgres://chant@db.example.com/chant?sslmode=verify-full
# Empty: chant.db in the state directory.
database: ""
# Password of the user in that URL, which itself must not hold one.
databasePassword: ""

# Repositories served, as owner/name, or host/owner/name where more than one
# forge is configured. On GitLab, owner may be a group within groups. Required: anyone may
# install a public app, only these are listened to. A repository that is renamed
# is still known by its number; write the new name here all the same.
repositories:
  - acme/infra
  - github.com/acme/network

# Repositories, besides those above, that submodules and Git LFS content are fetched
# from with the forge token. Any pull request can read them. See checkout.md.
submoduleRepositories:
  - acme/modules

# Environment of a repository that declares none.
defaultEnv: prod

# The connection to GitHub: an app, or a token in its stead.
github:
  # Number of the app, and its private key.
  appId: 12345
  privateKey: file:/etc/chant/app.pem
  # Access token to use instead of an app. What its account does by hand still
  # counts as a person's; only notes and statuses are told apart as ours.
  token: ""
  # Number of the account we write as. 0: asked from GitHub at the start.
  botId: 0
  # Secrets deliveries may be signed with. To replace one, add the new one here,
  # change it on the forge, then take the old one out.
  webhookSecrets:
    - env:CHANT_WEBHOOK_SECRET
    - file:/etc/chant/webhook-secret.old
  # Addresses of the web pages, another one for GitHub Enterprise Server, and of
  # the REST API; empty: the usual one there.
  webUrl: https://github.com
  apiUrl: ""

# The connection to GitLab: a token, and the same settings as above. Deliveries
# go to /webhooks/gitlab. docs/install-gitlab.md says what the token needs.
# gitlab:
#   token: file:/etc/chant/gitlab-token
#   webhookSecrets: [file:/etc/chant/gitlab-webhook-secret]
#   webUrl: https://gitlab.com

# The connection to Forgejo or Gitea. Deliveries go to /webhooks/forgejo.
# forgejo:
#   token: file:/etc/chant/forgejo-token
#   webhookSecrets: [file:/etc/chant/forgejo-webhook-secret]
#   webUrl: https://git.example.com

# Further servers of the same kinds. Deliveries go to /webhooks/KIND/HOST, here
# /webhooks/github/github.example.com.
# otherForges:
#   github:
#     - webUrl: https://github.example.com
#       token: file:/etc/chant/ghes-token
#       webhookSecrets: [file:/etc/chant/ghes-webhook-secret]

# What plans and applies may use, per repository and environment. None
# configured means none. A plan runs code of a pull request: give it a set that
# can only read. Each set is one of
#   file:    absolute path of a .env file (see credentials.md)
#   command: a command that prints such lines, run anew each time
#   env:     the pairs themselves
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

# Wall around code of a repository: auto takes the first that works of bwrap,
# systemd and user. none means no wall, and every note says so.
isolation: auto

# Absolute paths outside the worktree that planned code may write, such as a
# local state directory. Never the state directory.
writablePaths:
  - /srv/terraform-state

# A directory of providers, laid out as terraform's filesystem mirror, that every
# plan and apply installs them from, and from nowhere else. Unset, they come from
# their registries.
# providerMirror: /srv/providers

# Key of 64 hexadecimal digits that seals what is kept of an apply of a group while it
# is under way. Unset, it is one of our own, in the state directory. To change it, wait
# until nothing is applied.
# groupKey: file:/etc/chant/secrets/group.key

# Plans that run at the same time, and as many applies beside them.
workers: 2

# terraform or tofu: a name on PATH, or an absolute path.
terraform: terraform

# Directories with further terraform and tofu versions, for roots that need one.
# terraformDirs: [/opt/terraform]

# Download a version that a root needs and that is not installed. The vendor's
# signature is always checked, also when terraformMirror replaces the release sites.
terraformDownload: false
# terraformMirror: https://mirror.example.com/releases

timeouts:
  # Time after which the plan or apply of one root or group is interrupted.
  # For apply, 0s means no limit. See logs.md.
  plan: 2h
  apply: 0s

logs:
  # Size limit of one step's log, at least 65536. The middle of a longer log is dropped.
  maxBytes: 4194304
  # How long logs are stored.
  retention: 720h

deliveries:
  # How long webhook deliveries are kept, at least 192h. While one is kept it is
  # known when it is sent again.
  retention: 720h

pages:
  # Token that opens the pages, at least 16 characters. Empty: they can be read
  # without one, only on a loopback address.
  token: env:CHANT_PAGES_TOKEN

reports:
  # Token that runs elsewhere show when they report here with --report-url, at
  # least 16 characters; they take it from CHANT_REPORT_TOKEN. What they report is
  # shown on pages and decides nothing. Empty: no report is taken.
  token: ""

# How often chant looks for changes whose webhook was lost.
sweepInterval: 5m

# debug, info, warn or error.
logLevel: info
