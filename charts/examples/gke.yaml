# Workload Identity Federation for GKE. Every plan in the pod, of any repository, can get the pod's identity from the
# metadata server. So infra-plan must be read-only, and applies use a cloud role of chant; see docs/guides/oidc.md.
#
# On infra-plan, grant roles/iam.workloadIdentityUser to serviceAccount:PROJECT.svc.id.goog[NAMESPACE/chant].
# Only Terraform uses the metadata server. To plan steps that call Google Cloud without it, give plans a cloud role too.
serviceAccount:
  annotations: {iam.gke.io/gcp-service-account: infra-plan@acme-prod.iam.gserviceaccount.com}
# On other nodes, plans would get the node's identity. Remove this on Autopilot.
nodeSelector: {iam.gke.io/gke-metadata-server-enabled: "true"}
networkPolicy:
  egress: # the metadata server, with and without Dataplane V2
    - {to: [{ipBlock: {cidr: 169.254.169.254/32}}], ports: [{port: 80, protocol: TCP}]}
    - {to: [{ipBlock: {cidr: 169.254.169.252/32}}], ports: [{port: 988, protocol: TCP}]}
config:
  credentials:
    - repository: acme/infra
      env: prod
      plan:
        env: {GOOGLE_PROJECT: acme-prod}
      apply:
        env: {GOOGLE_PROJECT: acme-prod}
        googleProvider: projects/123456789012/locations/global/workloadIdentityPools/chant/providers/chant
        googleServiceAccount: infra-apply@acme-prod.iam.gserviceaccount.com
