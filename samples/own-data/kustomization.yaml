# Three validators that share no data. Each has a table of invented patients, with its columns in another order. The Model declares
# how rows are encoded, and each validator holds its test and validation rows out of its own table. See docs/guides/own-data.md.
#   kubectl apply -f manifests/own-data.yaml
resources: [model.yaml, validators.yaml]
configMapGenerator:
  - name: ward-a-rows
    files: [data.csv=ward-a.csv]
  - name: ward-b-rows
    files: [data.csv=ward-b.csv]
  - name: ward-c-rows
    files: [data.csv=ward-c.csv]
generatorOptions:
  disableNameSuffixHash: true
