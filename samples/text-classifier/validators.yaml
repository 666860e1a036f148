apiVersion: murmuration.dev/v1alpha1
kind: ValidatorFleet
metadata:
  name: sorter
spec:
  replicas: 3
  template:
    spec:
      network: tickets
      resources:
        requests:
          cpu: 100m
          memory: 512Mi
        limits:
          memory: 1536Mi # training and serving each load the model
      storage:
        size: 512Mi # more than twice the model: its files and its chunks
