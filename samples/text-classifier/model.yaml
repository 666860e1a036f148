apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata:
  name: tickets
spec:
  network: tickets
  architecture:
    pretrained:
      hub: sentence-transformers/all-MiniLM-L6-v2 # stays frozen
  data:
    source:
      configMap: {name: tickets, key: tickets.csv}
    text: [text]
    label: category
  learning:
    target:
      metric: accuracy
      value: "0.85"
  versions:
    everyAge: 200
    minimumVoters: 2
  shards:
    count: 2
    replicas: 2
    chunkBytes: 2048 # small, so that a head of 7.5 KiB has four chunks
