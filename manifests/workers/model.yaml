# A Model for docs/guides/hiring.md. It is too small to gain from workers.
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
  versions:
    everyAge: 200
  shards:
    replicas: 2
