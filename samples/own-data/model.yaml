apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata:
  name: wards
spec:
  network: wards
  architecture:
    preset: logistic
  data:
    partition: own
    label: outcome
    schema:
      columns:
        - { name: age, offset: "50", factor: "0.06" }
        - { name: pulse, offset: "80", factor: "0.07" }
        - { name: smoker, categories: [never, former, daily] }
      classes: [home, admitted]
  learning:
    baseline: true
    target:
      metric: accuracy
      value: "0.8"
  versions:
    minimumVoters: 3
