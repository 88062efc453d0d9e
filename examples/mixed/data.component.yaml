name: data
dependsOn: [net]
deploy:
  - phase: Apply
    steps:
      - kind: terraform-apply
        root: data
        vars:
          zone: {stackOutput: {stack: net, name: zone}}
