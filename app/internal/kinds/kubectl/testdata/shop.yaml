# Objects come before the namespace and the CRD that they need.
apiVersion: example.com/v1
kind: Widget
metadata: {name: a, namespace: shop}
spec: {size: 1}
---
apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Widget, plural: widgets}
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}
---
apiVersion: v1
kind: Service
metadata: {name: shop}
spec:
  type: ClusterIP
  ports: [{port: 80}]
---
apiVersion: batch/v1
kind: Job
metadata: {name: shop}
spec:
  template:
    spec:
      restartPolicy: Never
      containers: [{name: migrate, image: "shop:1"}]
      volumes: [{name: login, secret: {secretName: shop}}]
---
apiVersion: v1
kind: Secret
metadata: {name: shop}
stringData: {login: hunter2, old: hunter1}
