# Scales the fleet of ../serving.yaml by CPU. It needs the metrics server.
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: servers
spec:
  scaleTargetRef:
    apiVersion: murmuration.dev/v1alpha1
    kind: ValidatorFleet
    name: servers
  minReplicas: 2
  maxReplicas: 8
  metrics:
    - type: Resource
      resource:
        name: cpu
        target:
          type: AverageValue
          averageValue: 1200m # about 60 % of the CPUs that a pod may use
  behavior:
    scaleUp:
      stabilizationWindowSeconds: 120 # a pod that loads a model is busy too
