# The validators of one owner. Their rows are in the ConfigMap `rows`. See docs/guides/joint-networks.md.
apiVersion: murmuration.dev/v1alpha1
kind: ValidatorFleet
metadata:
  name: flock
spec:
  replicas: 1 # enough for a demo; with three seats, one of them can be down
  template:
    spec:
      network: post
      data:
        configMap: rows
      resources:
        requests:
          cpu: 50m
          memory: 256Mi
        limits:
          memory: 768Mi
      storage:
        size: 128Mi
