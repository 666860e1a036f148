# Four validators that learn handwritten digits together. Each has a quarter of the data.
#   kubectl apply -f manifests/validator.yaml
#   kubectl get vn,mdl,ms
apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata:
  name: digits
spec:
  network: default
  architecture:
    preset: mlp # 64 pixels, 32 hidden units, 10 digits
  data:
    source:
      builtin: digits
    classes: 10
    scale: "16" # pixels are 0 to 16
  learning:
    optimizer:
      learningRate: "0.1" # twice the default, which also suits validators with different data
    target:
      metric: accuracy
      value: "0.95"
    stopAtTarget: true # without it, training goes on for ever
  versions:
    everyAge: 500
    quorum: "2/3"
    minimumVoters: 3
  shards:
    count: 2
    replicas: 3
    chunkBytes: 2048 # small, so that a model of 9.6 KiB has five chunks
---
apiVersion: murmuration.dev/v1alpha1
kind: ValidatorFleet
metadata:
  name: flock
spec:
  replicas: 4
  template:
    spec:
      network: default
      resources:
        requests:
          cpu: 50m
          memory: 256Mi
        limits:
          memory: 768Mi
      storage:
        size: 128Mi
