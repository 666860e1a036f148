apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata:
  name: pirate
spec:
  network: pirate
  task: generation
  architecture:
    pretrained:
      hub: HuggingFaceTB/SmolLM2-135M-Instruct
      lora:
        rank: 8
  data:
    source:
      configMap: {name: pirate, key: chats.jsonl}
    split:
      testRows: 4 # few, since each evaluation runs the whole model
  learning:
    optimizer:
      learningRate: "0.004" # above the default, which suits a short training on one style
    target:
      metric: perplexity
      value: "2"
  versions:
    everyAge: 20
    minimumVoters: 2
  shards:
    count: 2
    replicas: 2
