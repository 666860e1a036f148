# Four validators that learn handwritten digits, and audit each other's training: see docs/guides/audits.md.
#   kubectl apply -f manifests/audits.yaml
#   murmur status
apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata:
  name: audited
spec:
  network: audited
  data:
    source:
      builtin: digits # every validator has all rows, so it can repeat the updates of the others
    classes: 10
    scale: "16"
  learning:
    audit: {}
    target:
      value: "0.95"
  versions:
    minimumVoters: 3
---
apiVersion: murmuration.dev/v1alpha1
kind: ValidatorFleet
metadata:
  name: auditors
spec:
  replicas: 4
  template:
    spec:
      network: audited
