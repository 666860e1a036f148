# The validator of one owner in `make market`. It has no Model: those come from the jobs on the chain.
apiVersion: murmuration.dev/v1alpha1
kind: ValidatorFleet
metadata:
  name: flock
spec:
  replicas: 1
  template:
    spec:
      network: bazaar
      resources:
        requests:
          cpu: 50m
          memory: 256Mi
        limits:
          memory: 768Mi
      storage:
        size: 128Mi
