# Three validators that learn to sort support tickets into five classes. They train a linear head on the
# embeddings of a pretrained model (91 MB from huggingface.co). The tickets were written by a language model.
#   ./murmur up --manifest manifests/text-classifier.yaml
#   ./murmur predict tickets --text "My package never showed up"
resources: [model.yaml, validators.yaml]
configMapGenerator:
  - name: tickets
    files: [tickets.csv]
generatorOptions:
  disableNameSuffixHash: true
