# What an owner sets for itself after it has joined. The other fields of the Model come from the agreement.
#   kubectl apply --server-side -f manifests/joint/local.yaml
apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata:
  name: digits
spec:
  learning:
    baseline: true # also measure what our rows alone would reach
  shards:
    replicas: 1 # at most the number of our validators
