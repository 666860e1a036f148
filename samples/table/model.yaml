apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata:
  name: patients
spec:
  network: patients
  data:
    source:
      configMap: {name: patients, key: patients.csv}
    label: outcome
    split: {testRows: 36}
  learning:
    target: {metric: accuracy, value: "0.75"}
  versions:
    everyAge: 100
  shards:
    replicas: 2
