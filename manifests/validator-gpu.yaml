# Four validators with one GPU each. Requires nodes with NVIDIA GPUs, the device plugin (resource nvidia.com/gpu), and the image
# murmuration-gpu, which includes TensorFlow and the CUDA libraries.
# A cluster cannot pull that image by the name below. Put the registry that has it before the name, as this command does for
# registry.example/team. For a release, that is the registry of the operator's image.
#   sed 's|image: murmuration-gpu|image: registry.example/team/murmuration-gpu|' manifests/validator-gpu.yaml | kubectl apply -f -
apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata:
  name: digits-gpu
spec:
  network: gpu
  architecture:
    preset: mlp
  data:
    source:
      builtin: digits
    classes: 10
    scale: "16"
  learning:
    optimizer:
      learningRate: "0.1"
    target:
      metric: accuracy
      value: "0.95"
  versions:
    minimumVoters: 3
  shards:
    chunkBytes: 2048
---
apiVersion: murmuration.dev/v1alpha1
kind: ValidatorFleet
metadata:
  name: flock-gpu
spec:
  replicas: 4
  template:
    spec:
      network: gpu
      image: murmuration-gpu:0.7.0 # EDIT: put your registry before the name
      resources:
        requests:
          cpu: "1"
          memory: 2Gi
        limits:
          memory: 4Gi
        gpu:
          count: 1
          resourceName: nvidia.com/gpu
      storage:
        size: 1Gi
