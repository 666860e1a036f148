# Scales the fleet of ../serving.yaml by its open completions and its KV cache.
# Enter the address of your Prometheus, and the namespace of the fleet.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: servers
spec:
  scaleTargetRef:
    apiVersion: murmuration.dev/v1alpha1
    kind: ValidatorFleet
    name: servers
  minReplicaCount: 2
  maxReplicaCount: 8
  triggers:
    - type: prometheus
      metadata:
        serverAddress: http://prometheus-operated.monitoring:9090
        query: >-
          sum(murmuration_requests_running{namespace="default", validator=~"servers-[0-9]+"} + murmuration_requests_waiting)
        threshold: "8" # for each pod
    - type: prometheus
      metadata:
        serverAddress: http://prometheus-operated.monitoring:9090
        query: >-
          sum(murmuration_kv_cache_usage_ratio{namespace="default", validator=~"servers-[0-9]+"})
        threshold: "0.7"
