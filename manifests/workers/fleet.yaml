# Two validators and a Model that admits workers, for make workers. The model is too small to gain from them.
apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata:
  name: digits
spec:
  data:
    source:
      builtin: digits
    classes: 10
    scale: "16"
  learning:
    waitMilliseconds: 500
    earlyStopping:
      enabled: false # or this small model would be finished before the workers come
    workers:
      admit: Invited
      rollback: {}
      service:
        type: NodePort
  versions:
    everyAge: 200
  shards:
    replicas: 2
---
apiVersion: murmuration.dev/v1alpha1
kind: ValidatorFleet
metadata:
  name: flock
spec:
  replicas: 2
  template:
    spec:
      resources:
        requests:
          cpu: 50m
          memory: 256Mi
        limits:
          memory: 1Gi
      storage:
        size: 128Mi
