name: net
dependsOn: []
deploy:
  - phase: Apply
    steps:
      - kind: terraform-apply
        root: net
