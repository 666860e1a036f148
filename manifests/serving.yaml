# A language model behind OpenAI's API, on a fleet that only serves. See docs/operations/serving.md.
#   ./murmur up --manifest manifests/serving.yaml
#   ./murmur chat chat "What is the capital of France?"
apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata:
  name: chat
spec:
  network: chat
  task: generation
  architecture:
    pretrained:
      hub: HuggingFaceTB/SmolLM2-135M-Instruct
      quantize: int8
  shards:
    replicas: 1
---
apiVersion: murmuration.dev/v1alpha1
kind: ValidatorFleet
metadata:
  name: servers
spec:
  replicas: 1
  template:
    spec:
      network: chat
      role: server
      resources:
        requests:
          cpu: 100m
          memory: 768Mi
        limits:
          cpu: 2 # also the number of threads
          memory: 2Gi # what the model leaves is for the KV cache
      storage:
        size: 2Gi
      podTemplate:
        spec:
          terminationGracePeriodSeconds: 600 # lets completions finish after an eviction
