# Three validators of one owner, without a Model: see docs/market/trying.md.
apiVersion: murmuration.dev/v1alpha1
kind: ValidatorFleet
metadata:
  name: flock
spec:
  replicas: 3
  template:
    spec:
      network: default
