name: queue
dependsOn: []
deploy:
  - phase: Apply
    steps:
      - {kind: cfn-deploy, template: queue.yaml}
