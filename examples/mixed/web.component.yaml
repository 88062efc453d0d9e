name: web
dependsOn: [api]
deploy:
  - phase: Apply
    steps:
      - kind: kubectl-apply
        manifest: k8s
        stack: {stackOutput: {stack: api, name: Release}}
