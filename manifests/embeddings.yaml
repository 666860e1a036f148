# Two validators that store a pretrained model and serve its embeddings. Nothing is trained.
# One of them downloads 91 MB from huggingface.co, and the other gets the files from it.
#   ./murmur up --manifest manifests/embeddings.yaml
#   ./murmur embed minilm "Where is my parcel?" "My order has not arrived"
apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata:
  name: minilm
spec:
  network: embeddings
  task: embedding
  architecture:
    pretrained:
      hub: sentence-transformers/all-MiniLM-L6-v2 # 384 dimensions
  shards:
    count: 2
    replicas: 2
---
apiVersion: murmuration.dev/v1alpha1
kind: ValidatorFleet
metadata:
  name: embedder
spec:
  replicas: 2
  template:
    spec:
      network: embeddings
      resources:
        requests:
          cpu: 100m
          memory: 512Mi
        limits:
          memory: 1Gi # the validator, and about 370 MB for the model
      storage:
        size: 512Mi # more than twice the model: its files and its chunks
