# Two validators that learn from a table of invented patients: see docs/tutorials/table.md.
resources: [model.yaml, validators.yaml]
configMapGenerator:
  - name: patients
    files: [patients.csv]
generatorOptions:
  disableNameSuffixHash: true
