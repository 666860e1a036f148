# The admission policy of docs/operations/security.md. It is apart from install.yaml, since it needs Kubernetes 1.30 or later.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - policy.yaml
