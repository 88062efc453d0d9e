self-hosted-runner:
  labels: [docker] # Forgejo's usual label
