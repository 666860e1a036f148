# Three validators that share no data. Each has a table of invented patients, with its columns in another order. The Model declares
# how rows are encoded, and each validator holds its test and validation rows out of its own table. See docs/guides/own-data.md.
#   kubectl apply -f manifests/own-data.yaml
# Generated from samples/own-data: npx vitest run --project unit test/unit/docs/samples.test.ts -u
apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata:
  name: wards
spec:
  network: wards
  architecture:
    preset: logistic
  data:
    partition: own
    label: outcome
    schema:
      columns:
        - { name: age, offset: "50", factor: "0.06" }
        - { name: pulse, offset: "80", factor: "0.07" }
        - { name: smoker, categories: [never, former, daily] }
      classes: [home, admitted]
  learning:
    baseline: true
    target:
      metric: accuracy
      value: "0.8"
  versions:
    minimumVoters: 3
---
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
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: ward-a-rows
data:
  data.csv: |
    age,pulse,smoker,outcome
    35,74,never,home
    66,80,former,admitted
    29,60,never,home
    21,80,daily,home
    78,73,never,admitted
    34,88,daily,admitted
    43,72,never,home
    72,61,former,home
    33,56,daily,home
    71,71,former,admitted
    32,65,former,home
    38,95,daily,admitted
    74,78,never,admitted
    74,93,former,admitted
    62,79,daily,admitted
    35,66,never,home
    50,72,never,home
    80,90,former,admitted
    20,73,daily,home
    65,74,daily,admitted
    32,81,former,home
    58,73,former,home
    48,65,never,home
    39,71,never,home
    25,57,former,home
    60,72,daily,admitted
    54,96,former,admitted
    64,76,never,home
    63,67,never,home
    46,67,daily,home
    60,83,former,admitted
    31,77,former,home
    67,92,former,admitted
    60,90,never,admitted
    77,75,never,admitted
    73,58,daily,admitted
    34,72,daily,home
    59,70,never,home
    41,66,former,home
    49,56,never,home
    42,99,never,home
    77,73,daily,admitted
    63,75,never,home
    40,73,former,home
    29,104,daily,admitted
    46,94,daily,admitted
    72,59,former,home
    59,67,former,home
    38,63,former,home
    44,93,never,home
    41,91,never,home
    43,57,former,home
    30,78,former,home
    38,91,never,home
    48,68,former,home
    78,68,never,home
    23,58,never,home
    67,65,daily,admitted
    63,64,daily,admitted
    22,89,former,home
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: ward-b-rows
data:
  data.csv: |
    outcome,smoker,age,pulse
    home,former,57,70
    home,daily,22,62
    admitted,former,38,104
    home,former,61,67
    home,former,32,70
    home,never,46,86
    home,former,34,81
    admitted,former,35,96
    admitted,former,73,68
    home,never,32,57
    home,never,36,71
    home,never,53,68
    home,never,46,71
    home,former,40,58
    admitted,daily,56,62
    admitted,daily,45,96
    admitted,daily,75,105
    home,former,67,57
    home,former,44,60
    home,never,33,91
    home,daily,41,73
    admitted,former,50,96
    admitted,daily,72,81
    admitted,daily,33,96
    admitted,former,71,72
    admitted,former,79,80
    home,daily,24,72
    home,never,62,67
    home,never,45,94
    admitted,daily,69,72
    home,never,74,58
    admitted,former,64,95
    admitted,daily,56,85
    home,never,45,79
    home,never,71,55
    home,never,79,65
    home,never,59,71
    admitted,former,45,104
    admitted,daily,76,69
    home,never,23,67
    admitted,former,62,93
    admitted,former,72,90
    admitted,former,78,88
    home,never,21,60
    admitted,never,64,93
    admitted,former,51,90
    admitted,never,58,104
    home,never,22,78
    admitted,never,69,88
    home,never,39,77
    home,former,25,89
    home,former,44,68
    home,former,44,69
    admitted,never,74,80
    home,daily,24,62
    admitted,daily,71,78
    admitted,daily,47,81
    admitted,never,69,83
    admitted,daily,60,67
    home,former,39,85
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: ward-c-rows
data:
  data.csv: |
    pulse,age,outcome,smoker
    90,27,home,never
    65,43,home,never
    64,65,home,former
    76,51,home,former
    55,54,home,daily
    55,30,home,daily
    62,39,home,daily
    86,27,admitted,daily
    85,58,admitted,daily
    88,24,home,never
    73,46,home,former
    104,34,home,never
    95,75,admitted,never
    58,63,admitted,daily
    75,78,admitted,daily
    84,78,admitted,daily
    87,39,home,former
    94,59,admitted,former
    64,45,home,former
    93,69,admitted,former
    76,62,home,never
    60,47,home,daily
    98,29,admitted,daily
    73,31,home,former
    91,32,home,former
    94,63,admitted,never
    80,24,home,daily
    66,79,admitted,former
    78,61,admitted,former
    74,31,home,never
    56,58,home,daily
    103,80,admitted,never
    77,71,admitted,never
    66,30,home,daily
    97,51,admitted,daily
    59,80,home,never
    96,31,home,former
    102,63,admitted,never
    105,59,admitted,daily
    99,39,admitted,former
    93,76,admitted,never
    86,77,admitted,daily
    74,34,home,former
    102,34,admitted,former
    95,54,admitted,daily
    80,48,admitted,daily
    75,45,home,former
    81,48,admitted,daily
    71,20,home,never
    89,77,admitted,former
    90,64,admitted,daily
    78,72,admitted,former
    79,80,admitted,daily
    64,21,home,daily
    84,24,home,daily
    77,78,admitted,daily
    74,70,home,never
    71,68,admitted,former
    95,34,admitted,former
    93,77,admitted,never
