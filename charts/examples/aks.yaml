# Workload identity on AKS. Plans and applies get different tokens, so a plan cannot sign in as the apply identity.
#
# Give two managed identities a federated credential for the cluster's issuer and the subject
# system:serviceaccount:NAMESPACE:chant. The plan identity's has the default audience, api://AzureADTokenExchange.
# The apply identity's must have the audience chant-apply. With the default, any pull request can use that identity.
# If your tenant refuses that audience, give applies one of chant's cloud roles instead.
#
# The tokens last a day, because the provider reads its token only once.
serviceAccount:
  annotations:
    azure.workload.identity/client-id: 11111111-1111-1111-1111-111111111111 # the plan identity
    azure.workload.identity/service-account-token-expiration: "86400"
podLabels: {azure.workload.identity/use: "true"}
extraVolumes:
  - name: apply-token
    projected:
      sources: [{serviceAccountToken: {audience: chant-apply, expirationSeconds: 86400, path: token}}]
extraVolumeMounts:
  - {name: apply-token, mountPath: /var/run/secrets/chant-apply, readOnly: true}
config:
  credentials:
    - repository: acme/infra
      env: prod
      plan:
        env:
          ARM_USE_OIDC: "true"
          ARM_SUBSCRIPTION_ID: 33333333-3333-3333-3333-333333333333
          # AKS adds the AZURE_ variables to the pod.
          ARM_TENANT_ID: env:AZURE_TENANT_ID
          ARM_CLIENT_ID: env:AZURE_CLIENT_ID
          ARM_OIDC_TOKEN_FILE_PATH: env:AZURE_FEDERATED_TOKEN_FILE
      apply:
        env:
          ARM_USE_OIDC: "true"
          ARM_SUBSCRIPTION_ID: 33333333-3333-3333-3333-333333333333
          ARM_TENANT_ID: env:AZURE_TENANT_ID
          ARM_CLIENT_ID: 22222222-2222-2222-2222-222222222222
          ARM_OIDC_TOKEN_FILE_PATH: /var/run/secrets/chant-apply/token
