# Limits the user of chant's plan credentials to dry runs. Replace chant-plan with its name,
# such as system:serviceaccount:NAMESPACE:NAME. Needs Kubernetes 1.30 or later.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: chant-dry-run-only}
spec:
  matchConstraints:
    resourceRules:
      - {apiGroups: ["*"], apiVersions: ["*"], operations: [CREATE, UPDATE, DELETE], resources: ["*/*"]}
  matchConditions:
    - {name: plan-user, expression: "request.userInfo.username == 'chant-plan'"}
  validations:
    - {expression: request.dryRun, message: plan credentials may only make dry runs}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: chant-dry-run-only}
spec:
  policyName: chant-dry-run-only
  validationActions: [Deny]
