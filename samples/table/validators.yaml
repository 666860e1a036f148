apiVersion: murmuration.dev/v1alpha1
kind: ValidatorFleet
metadata:
  name: clinic
spec:
  replicas: 2
  template:
    spec:
      network: patients
