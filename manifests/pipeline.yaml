# A language model in three stages, on validators of which none has memory for all of it: see docs/pretrained/pipelines.md.
# The model is 271 MB from huggingface.co.
#   ./murmur up --manifest manifests/pipeline.yaml
#   ./murmur chat relay "What is the capital of Germany?"
#   kubectl get ms
apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata:
  name: relay
spec:
  network: relay
  task: generation
  architecture:
    pretrained:
      hub: HuggingFaceTB/SmolLM2-135M-Instruct
  pipeline:
    stages: auto # as few as fit the memory limit
  shards:
    replicas: 1 # with 2 and six validators, answers continue when one fails
---
apiVersion: murmuration.dev/v1alpha1
kind: ValidatorFleet
metadata:
  name: runners
spec:
  replicas: 3
  template:
    spec:
      network: relay
      resources:
        requests:
          cpu: 50m
          memory: 640Mi
        limits:
          memory: 640Mi # the whole model needs 960Mi
      storage:
        size: 2Gi # the chunks of its stages, and their weights in float32: see docs/operations/volumes.md
