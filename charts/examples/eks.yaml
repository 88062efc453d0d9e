# IAM roles for service accounts on EKS. Plans and applies get different tokens, so a plan cannot assume the apply role.
#
# 1. Add the audience chant-apply to the cluster's OIDC provider in IAM.
# 2. Let both roles trust the subject system:serviceaccount:NAMESPACE:chant.
# 3. In the trust policies, require the audience sts.amazonaws.com for infra-plan, and chant-apply for infra-apply.
#    Without that condition, any pull request can assume infra-apply.
serviceAccount:
  annotations: {eks.amazonaws.com/role-arn: "arn:aws:iam::123456789012:role/infra-plan"}
extraVolumes:
  - name: apply-token
    projected:
      sources: [{serviceAccountToken: {audience: chant-apply, path: token}}]
extraVolumeMounts:
  - {name: apply-token, mountPath: /var/run/secrets/chant-apply, readOnly: true}
config:
  credentials:
    - repository: acme/infra
      env: prod
      plan:
        env:
          AWS_REGION: eu-west-1
          # EKS adds these two variables to the pod.
          AWS_ROLE_ARN: env:AWS_ROLE_ARN
          AWS_WEB_IDENTITY_TOKEN_FILE: env:AWS_WEB_IDENTITY_TOKEN_FILE
      apply:
        env:
          AWS_REGION: eu-west-1
          AWS_ROLE_ARN: arn:aws:iam::123456789012:role/infra-apply
          AWS_WEB_IDENTITY_TOKEN_FILE: /var/run/secrets/chant-apply/token
