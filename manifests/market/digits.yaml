# The model that the buyer of `make market` pays for. It is not applied, but submitted: see docs/market/trying.md.
apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata:
  name: digits
spec:
  architecture:
    preset: mlp
  data:
    source:
      builtin: digits # every validator has all rows, so it can audit the others
    classes: 10
    scale: "16"
  learning:
    optimizer:
      learningRate: "0.1"
  versions:
    everyAge: 500
