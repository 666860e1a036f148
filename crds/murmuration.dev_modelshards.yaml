# Generated from src/api by `npm run crds`. Change the schema there, not here.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: modelshards.murmuration.dev
  labels:
    app.kubernetes.io/name: murmuration
spec:
  group: murmuration.dev
  scope: Namespaced
  names:
    kind: ModelShard
    listKind: ModelShardList
    plural: modelshards
    singular: modelshard
    shortNames:
      - ms
    categories:
      - murmuration
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - name: Model
          type: string
          jsonPath: .spec.modelRef.name
        - name: Shard
          type: integer
          jsonPath: .spec.index
        - name: Ready
          type: string
          jsonPath: .status.ready
          description: yes, or no and the reason; kubectl describe has the fix
        - name: Replicas
          type: integer
          jsonPath: .spec.replicas
        - name: Available
          type: integer
          jsonPath: .status.availableReplicas
          description: validators that hold every chunk
        - name: Copied
          type: string
          jsonPath: .status.copied
          description: chunks copied / chunks in all copies
        - name: Bytes
          type: integer
          jsonPath: .status.bytes
          description: size of one copy
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Stage
          type: string
          jsonPath: .status.stage.summary
          description: "with a pipeline: layers, the holders that run them, and their time"
        - name: Chunks
          type: integer
          jsonPath: .status.chunks
          description: chunks in one copy
          priority: 1
        - name: Version
          type: string
          jsonPath: .status.versionCid
          priority: 1
      subresources:
        status: {}
      schema:
        openAPIV3Schema:
          type: object
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              type: object
              properties:
                modelRef:
                  type: object
                  properties:
                    name:
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: 'modelRef.name must be the name of an object: lower-case letters, digits, "-" and ".".'
                      description: Name of the Model, in the same namespace.
                  required:
                    - name
                  description: The Model that the shard belongs to.
                index:
                  type: integer
                  minimum: 0
                  maximum: 1023
                  description: Index of this shard, from 0.
                  format: int32
                of:
                  type: integer
                  minimum: 1
                  maximum: 1024
                  description: Number of shards that the model is divided into.
                  format: int32
                replicas:
                  default: 3
                  description: Number of validators that should hold a copy.
                  type: integer
                  minimum: 1
                  maximum: 100
                  format: int32
                placement:
                  description: Which validators may hold a copy.
                  default: {}
                  type: object
                  properties:
                    spread:
                      default: kubernetes.io/hostname
                      description: Topology label over which the copies are spread.
                      type: string
                      maxLength: 316
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[A-Za-z0-9]([A-Za-z0-9._/-]*[A-Za-z0-9])?$')
                          message: placement.spread must be the label of a topology such as "kubernetes.io/hostname".
                    nodeSelector:
                      description: Labels that a node must have for its validators to hold a copy.
                      type: object
                      additionalProperties:
                        type: string
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches(r'^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')
                            message: a label must be at most 63 letters, digits, "-", "_" and ".", beginning and ending with a letter or digit.
                      maxProperties: 64
                layers:
                  description: "For a Model with a pipeline: the stage that the holders run. The operator sets it."
                  type: object
                  properties:
                    from:
                      type: integer
                      minimum: 0
                      maximum: 4096
                      description: Index of the first layer.
                      format: int32
                    to:
                      type: integer
                      minimum: 0
                      maximum: 4096
                      description: Index after the last layer.
                      format: int32
                  required:
                    - from
                    - to
                versionCid:
                  description: "CID or number of the version to keep. Default: always the newest certified version."
                  type: string
                  maxLength: 59
                  x-kubernetes-validations:
                    - rule: self.matches(r'^(bafyrei[a-h][a-z2-7]{50}[aeimquy4]|[1-9][0-9]{0,14})$')
                      message: versionCid must be the whole CID of a version, "bafyrei..." with 59 characters, or its number in quotes, as murmur versions lists them.
              required:
                - modelRef
                - index
                - of
              x-kubernetes-validations:
                - rule: self.index < self.of
                  message: "index must be less than of: parts are numbered from 0 to of - 1."
                  fieldPath: .index
                - rule: has(self.modelRef) == has(oldSelf.modelRef) && (!has(self.modelRef) || self.modelRef == oldSelf.modelRef)
                  message: modelRef cannot be changed once set. Create a ModelShard for the other model.
                  fieldPath: .modelRef
                - rule: has(self.index) == has(oldSelf.index) && (!has(self.index) || self.index == oldSelf.index)
                  message: index cannot be changed once set. Create a ModelShard for the other range.
                  fieldPath: .index
                - rule: has(self.of) == has(oldSelf.of) && (!has(self.of) || self.of == oldSelf.of)
                  message: of cannot be changed once set. Create ModelShards for the other division.
                  fieldPath: .of
                - rule: has(self.layers) == has(oldSelf.layers) && (!has(self.layers) || self.layers == oldSelf.layers)
                  message: layers cannot be changed once set. Create a Model with another pipeline.
                  fieldPath: .layers
            status:
              type: object
              properties:
                observedGeneration:
                  description: Generation of the object that this status is about. It is -1 until the operator has seen the object.
                  type: integer
                  minimum: -1
                  format: int64
                conditions:
                  maxItems: 16
                  type: array
                  items:
                    type: object
                    properties:
                      type:
                        type: string
                        minLength: 1
                        maxLength: 64
                        description: "What the condition is about: Ready, PodReady, ..."
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        description: Whether the condition holds.
                      reason:
                        type: string
                        minLength: 1
                        maxLength: 64
                        description: Reason for the status, in CamelCase. Stable across releases, so scripts can match it.
                      message:
                        type: string
                        maxLength: 4096
                        description: What is wrong, and what to do about it.
                      observedGeneration:
                        description: Generation of the object that the condition is about.
                        type: integer
                        minimum: 0
                        format: int64
                      lastTransitionTime:
                        type: string
                        format: date-time
                        description: When status last changed.
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - lastTransitionTime
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  description: Conditions of the object. Ready is the first, and sums up the others.
                ready:
                  description: '"yes", or "no: " and the reason of condition Ready.'
                  type: string
                  maxLength: 128
                versionCid:
                  description: CID of the version that the shard belongs to.
                  type: string
                  maxLength: 128
                versionAge:
                  description: Number of that version, if spec.versionCid names it by its number.
                  type: integer
                  minimum: 0
                  format: int64
                chunks:
                  description: "Number of chunks in the shard: of the version, and of its pretrained model."
                  type: integer
                  minimum: 0
                  format: int64
                base:
                  description: The part of the shard that belongs to a pretrained model. It is included in chunks and bytes.
                  type: object
                  properties:
                    cid:
                      type: string
                      maxLength: 128
                      description: CID of the version with the files of the pretrained model.
                    firstChunk:
                      type: integer
                      minimum: 0
                      description: Index of the first chunk. Shards are cut between layers.
                      format: int64
                    chunks:
                      type: integer
                      minimum: 0
                      description: Number of chunks.
                      format: int64
                    bytes:
                      type: integer
                      minimum: 0
                      description: Size in bytes.
                      format: int64
                  required:
                    - cid
                    - firstChunk
                    - chunks
                    - bytes
                stage:
                  description: The stage of a pipeline. A copy is complete only when its holder has loaded it.
                  type: object
                  properties:
                    loadedBy:
                      maxItems: 128
                      type: array
                      items:
                        type: string
                        maxLength: 253
                      description: Holders that have loaded the stage, and are reporting.
                    millisecondsPerToken:
                      description: Time in which they compute a token, on average.
                      type: string
                      maxLength: 32
                    summary:
                      type: string
                      maxLength: 1200
                      description: Layers, holders and time, for the column STAGE.
                  required:
                    - loadedBy
                    - summary
                retainedChunks:
                  description: Number of chunks of the best, the served, the pinned and earlier versions that holders keep in addition. Absent if there are none.
                  type: integer
                  minimum: 0
                  format: int64
                bytes:
                  description: Size of one copy, in bytes.
                  type: integer
                  minimum: 0
                  format: int64
                holders:
                  description: Validators that hold a copy, or should.
                  maxItems: 128
                  type: array
                  items:
                    type: object
                    properties:
                      node:
                        type: string
                        maxLength: 253
                        description: Name of the ValidatorNode.
                      state:
                        type: string
                        enum:
                          - Assigned
                          - Fetching
                          - Verified
                          - Stale
                          - Draining
                          - Lost
                          - Corrupt
                        description: "Assigned: no chunk yet. Fetching: some chunks. Verified: every chunk, also the retained ones. Stale: not reporting. Draining, Lost, Corrupt: this copy no longer counts."
                      chunks:
                        type: integer
                        minimum: 0
                        description: Number of chunks of the shard that it holds.
                        format: int64
                      machine:
                        description: Node that its pod runs on, or ran on last.
                        type: string
                        maxLength: 253
                      zone:
                        description: Zone of that node.
                        type: string
                        maxLength: 253
                    required:
                      - node
                      - state
                      - chunks
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - node
                availableReplicas:
                  description: Number of validators that have every chunk and are reporting.
                  type: integer
                  minimum: 0
                  format: int64
                copied:
                  description: Chunks copied so far and chunks in all copies, such as "37/48".
                  type: string
                  maxLength: 32
                replicatedCid:
                  description: CID of the newest version that was fully replicated.
                  type: string
                  maxLength: 128
                repair:
                  description: The repair in progress after copies were lost. Absent if there is none.
                  type: object
                  properties:
                    since:
                      type: string
                      format: date-time
                      description: When the loss was detected.
                    lost:
                      maxItems: 128
                      type: array
                      items:
                        type: string
                        maxLength: 253
                      description: Names of the ValidatorNodes whose copies were lost.
                  required:
                    - since
                    - lost
              default:
                observedGeneration: -1
          required:
            - spec
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 63 && self.metadata.name.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
              message: 'metadata.name of a ModelShard must be at most 63 characters: lower-case letters, digits and "-", beginning with a letter.'
          description: A part of a model version, and the validators that hold copies of it. Created by the operator; create one yourself to keep a version.
