# Three validators that learn to detect spam with differential privacy, and stop when the budget is spent: see docs/guides/privacy.md.
# The private rows are in a ConfigMap. To try it out, use the public file for them:
#   kubectl create configmap private-mail --from-file=data.csv=data/spambase.csv.gz
#   kubectl apply -f manifests/privacy.yaml
apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata:
  name: mail
spec:
  network: mail
  data:
    source:
      builtin: spambase # public rows: for scaling, merges, votes and all metrics
    partition: own
  learning:
    privacy:
      epsilon: "3"
      delta: "0.00001"
      clip: "1"
      steps: 1000 # of all three validators together
  versions:
    everyAge: 100
    minimumVoters: 2
---
apiVersion: murmuration.dev/v1alpha1
kind: ValidatorFleet
metadata:
  name: postbox
spec:
  replicas: 3
  template:
    spec:
      network: mail
      data:
        configMap: private-mail
        dialect: {separator: comma, decimal: point, encoding: utf-8, header: absent} # so that no private row decides it
