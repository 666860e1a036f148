# Four validators with very different data: each has rows of only two or three digits, so on its own it could recognise three of
# ten. For such data, use few local steps between exchanges.
#   kubectl apply -f manifests/validator-by-label.yaml
apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata:
  name: digits-by-label
spec:
  network: by-label
  architecture:
    preset: mlp
  data:
    source:
      builtin: digits
    classes: 10
    scale: "16"
    partition: byLabel
  learning:
    localSteps: 2
    target:
      metric: accuracy
      value: "0.90"
  versions:
    everyAge: 500
    minimumVoters: 3
  shards:
    count: 2
    replicas: 3
    chunkBytes: 2048
---
apiVersion: murmuration.dev/v1alpha1
kind: ValidatorFleet
metadata:
  name: flock-by-label
spec:
  replicas: 4
  template:
    spec:
      network: by-label
      resources:
        requests:
          cpu: 50m
          memory: 256Mi
        limits:
          memory: 768Mi
      storage:
        size: 128Mi
