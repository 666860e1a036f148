apiVersion: murmuration.dev/v1alpha1
kind: ValidatorFleet
metadata:
  name: crew
spec:
  replicas: 2
  template:
    spec:
      network: pirate
      resources:
        requests:
          cpu: 100m
          memory: 2Gi
        limits:
          memory: 3Gi # training and serving each load the model in float32
      storage:
        size: 2Gi # the files, their chunks, and the weights in float32: see docs/operations/volumes.md
