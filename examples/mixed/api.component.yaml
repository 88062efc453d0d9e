name: api
dependsOn: [data]
deploy:
  - phase: Apply
    steps:
      - kind: cfn-deploy
        template: stacks/api.yaml
        inputs:
          DatabaseHost: {stackOutput: {stack: data, name: host}}
