# Two validators that teach a small language model to answer like a pirate, with LoRA adapters.
# The model is 271 MB from huggingface.co. The chats were written by a language model.
#   ./murmur up --manifest manifests/lora.yaml
#   ./murmur chat pirate "What is the capital of Germany?"
#   ./murmur pull pirate --format peft
resources: [model.yaml, validators.yaml]
configMapGenerator:
  - name: pirate
    files: [chats.jsonl]
generatorOptions:
  disableNameSuffixHash: true
