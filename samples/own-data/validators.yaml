apiVersion: murmuration.dev/v1alpha1
kind: ValidatorNode
metadata:
  name: ward-a
spec:
  network: wards
  data:
    configMap: ward-a-rows
  resources:
    requests:
      cpu: 50m
      memory: 256Mi
    limits:
      memory: 768Mi
  storage:
    size: 128Mi
---
apiVersion: murmuration.dev/v1alpha1
kind: ValidatorNode
metadata:
  name: ward-b
spec:
  network: wards
  data:
    configMap: ward-b-rows
  resources:
    requests:
      cpu: 50m
      memory: 256Mi
    limits:
      memory: 768Mi
  storage:
    size: 128Mi
---
apiVersion: murmuration.dev/v1alpha1
kind: ValidatorNode
metadata:
  name: ward-c
spec:
  network: wards
  data:
    configMap: ward-c-rows
  resources:
    requests:
      cpu: 50m
      memory: 256Mi
    limits:
      memory: 768Mi
  storage:
    size: 128Mi
