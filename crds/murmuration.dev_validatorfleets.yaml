# Generated from src/api by `npm run crds`. Change the schema there, not here.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: validatorfleets.murmuration.dev
  labels:
    app.kubernetes.io/name: murmuration
spec:
  group: murmuration.dev
  scope: Namespaced
  names:
    kind: ValidatorFleet
    listKind: ValidatorFleetList
    plural: validatorfleets
    singular: validatorfleet
    shortNames:
      - vf
    categories:
      - murmuration
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - name: Desired
          type: integer
          jsonPath: .spec.replicas
        - name: Ready
          type: integer
          jsonPath: .status.readyReplicas
        - name: Updated
          type: integer
          jsonPath: .status.updatedReplicas
          description: validators that run the current template
        - name: Version
          type: string
          jsonPath: .status.currentVersion
          description: hash of the template that all validators last ran
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Checked
          type: date
          jsonPath: .status.heartbeat.time
          description: time since the operator has confirmed these figures; it keeps growing while the operator is away
        - name: Network
          type: string
          jsonPath: .spec.template.spec.network
          priority: 1
        - name: State
          type: string
          jsonPath: .status.ready
          description: yes, or no and the reason
          priority: 1
        - name: Sleep
          type: string
          jsonPath: .status.sleep.phase
          description: "with spec.sleep: Needed, Idle or Asleep"
          priority: 1
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.replicas
          statusReplicasPath: .status.replicas
          labelSelectorPath: .status.selector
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
                replicas:
                  default: 1
                  description: Desired number of validators. Scaling down deletes validators. 0 only stops them, and keeps their volumes and keys.
                  type: integer
                  minimum: 0
                  maximum: 1000
                  format: int32
                suspend:
                  description: While this is true, the fleet has no pods. It keeps its volumes, keys and signing history.
                  type: boolean
                sleep:
                  description: "Gives up the pods while no Model needs them. {} has the defaults. Default: the fleet never sleeps."
                  type: object
                  properties:
                    afterSeconds:
                      default: 600
                      description: How long the pods stay after they were last needed.
                      type: integer
                      minimum: 5
                      maximum: 604800
                      format: int32
                template:
                  description: Template of the ValidatorNodes.
                  default: {}
                  type: object
                  properties:
                    metadata:
                      description: Labels and annotations of each ValidatorNode.
                      default: {}
                      type: object
                      properties:
                        labels:
                          default: {}
                          description: Labels of each ValidatorNode. Labels of pods go into template.spec.podTemplate.
                          type: object
                          additionalProperties:
                            type: string
                            maxLength: 63
                            x-kubernetes-validations:
                              - rule: self.matches(r'^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')
                                message: a label must be at most 63 letters, digits, "-", "_" and ".", beginning and ending with a letter or digit.
                          maxProperties: 64
                          x-kubernetes-validations:
                            - rule: self.all(name, !name.startsWith('murmuration.dev/'))
                              message: "names must not begin with murmuration.dev/, which the operator alone sets: choose another name."
                        annotations:
                          default: {}
                          description: Annotations of each ValidatorNode.
                          type: object
                          additionalProperties:
                            type: string
                            maxLength: 16384
                          maxProperties: 64
                          x-kubernetes-validations:
                            - rule: self.all(name, !name.startsWith('murmuration.dev/'))
                              message: "names must not begin with murmuration.dev/, which the operator alone sets: choose another name."
                    spec:
                      description: Spec of each ValidatorNode.
                      default: {}
                      type: object
                      properties:
                        network:
                          default: default
                          description: Network to join. Validators in the same namespace and network learn together.
                          type: string
                          maxLength: 63
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
                              message: network must be lower-case letters, digits and "-", beginning with a letter, such as "default".
                        role:
                          description: "validator (default): trains, votes, holds shards and serves. server: only serves certified versions, and has no stake key."
                          type: string
                          enum:
                            - validator
                            - server
                        image:
                          description: "Container image. Default: the operator's own image."
                          type: string
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[A-Za-z0-9][A-Za-z0-9._:/@-]*$')
                              message: image must be an image reference such as "registry.example/murmuration:0.1.0", without spaces.
                        imagePullPolicy:
                          default: IfNotPresent
                          description: When the kubelet pulls the image.
                          type: string
                          enum:
                            - Always
                            - IfNotPresent
                            - Never
                        imagePullSecrets:
                          default: []
                          description: Secrets with credentials for the image registry.
                          maxItems: 16
                          type: array
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                                maxLength: 253
                                x-kubernetes-validations:
                                  - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                    message: 'imagePullSecrets.name must be the name of an object: lower-case letters, digits, "-" and ".".'
                                description: Name of the Secret with registry credentials, in the same namespace.
                            required:
                              - name
                        resources:
                          description: CPU, memory and GPUs of the validator.
                          default: {}
                          type: object
                          properties:
                            requests:
                              default:
                                cpu: 50m
                                memory: 256Mi
                              description: Resource requests of the validator container.
                              type: object
                              additionalProperties:
                                anyOf:
                                  - type: integer
                                  - type: string
                                x-kubernetes-int-or-string: true
                                x-kubernetes-validations:
                                  - rule: "type(self) == string ? isQuantity(self) && !quantity(self).isLessThan(quantity('0')) : int(self) >= 0"
                                    message: must be a quantity of zero or more such as 1, "500m" or "256Mi".
                              maxProperties: 8
                            limits:
                              default:
                                memory: 768Mi
                              description: Resource limits of the validator container.
                              type: object
                              additionalProperties:
                                anyOf:
                                  - type: integer
                                  - type: string
                                x-kubernetes-int-or-string: true
                                x-kubernetes-validations:
                                  - rule: "type(self) == string ? isQuantity(self) && !quantity(self).isLessThan(quantity('0')) : int(self) >= 0"
                                    message: must be a quantity of zero or more such as 1, "500m" or "256Mi".
                              maxProperties: 8
                            gpu:
                              description: "GPUs to train on. Default: none."
                              type: object
                              properties:
                                count:
                                  default: 1
                                  description: Number of GPUs.
                                  type: integer
                                  minimum: 1
                                  maximum: 16
                                  format: int32
                                resourceName:
                                  description: "Extended resource to request. Default: nvidia.com/gpu, unless resourceClaims is set."
                                  type: string
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?\/[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$')
                                      message: gpu.resourceName must be an extended resource such as "nvidia.com/gpu".
                                resourceClaims:
                                  description: Request GPUs by dynamic resource allocation, instead of resourceName.
                                  minItems: 1
                                  maxItems: 8
                                  type: array
                                  items:
                                    type: object
                                    properties:
                                      name:
                                        type: string
                                        maxLength: 63
                                        x-kubernetes-validations:
                                          - rule: self.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
                                            message: resourceClaims.name must be lower-case letters, digits and "-", beginning with a letter, such as "default".
                                        description: Name of the claim within the pod.
                                      resourceClaimName:
                                        description: Name of an existing ResourceClaim.
                                        type: string
                                        maxLength: 253
                                        x-kubernetes-validations:
                                          - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                            message: 'resourceClaimName must be the name of an object: lower-case letters, digits, "-" and ".".'
                                      resourceClaimTemplateName:
                                        description: Name of a ResourceClaimTemplate. Each pod gets a ResourceClaim made from it.
                                        type: string
                                        maxLength: 253
                                        x-kubernetes-validations:
                                          - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                            message: 'resourceClaimTemplateName must be the name of an object: lower-case letters, digits, "-" and ".".'
                                    required:
                                      - name
                                    x-kubernetes-validations:
                                      - rule: "(has(self.resourceClaimName) ? 1 : 0) + (has(self.resourceClaimTemplateName) ? 1 : 0) == 1"
                                        message: a resource claim must set exactly one of resourceClaimName and resourceClaimTemplateName.
                                  x-kubernetes-validations:
                                    - rule: self.all(one, self.exists_one(other, other.name == one.name))
                                      message: "gpu.resourceClaims must not name a claim twice: give each a name of its own."
                              x-kubernetes-validations:
                                - rule: "(has(self.resourceName) ? 1 : 0) + (has(self.resourceClaims) ? 1 : 0) <= 1"
                                  message: "gpu takes resourceName or resourceClaims, not both: remove one."
                          x-kubernetes-validations:
                            - rule: "!has(self.requests) || !has(self.limits) || ['cpu', 'memory', 'ephemeral-storage'].all(name, !(name in self.requests) || !(name in self.limits) || (name + string(self.requests[name])) in ['cpu50m','memory256Mi'] || quantity(string(self.requests[name])).compareTo(quantity(string(self.limits[name]))) <= 0)"
                              message: "resources.requests must not be more than resources.limits: raise the limit, or request less."
                              fieldPath: .requests
                        backend:
                          description: "Where to compute. auto (default): on a GPU if the pod has one. gpu: the same, and condition BackendReady is False without one. cpu: never on a GPU."
                          type: string
                          enum:
                            - auto
                            - gpu
                            - cpu
                        vllm:
                          description: "Generates text with vLLM in a sidecar. Default: with the built-in engine."
                          type: object
                          properties:
                            image:
                              description: "Image with the commands vllm and python3. Default: vllm/vllm-openai:v0.36.0."
                              type: string
                              maxLength: 512
                              x-kubernetes-validations:
                                - rule: self.matches(r'^[A-Za-z0-9][A-Za-z0-9._:/@-]*$')
                                  message: image must be an image reference such as "registry.example/murmuration:0.1.0", without spaces.
                            args:
                              description: More arguments of vllm serve, such as --gpu-memory-utilization=0.8.
                              maxItems: 64
                              type: array
                              items:
                                type: string
                                minLength: 1
                                maxLength: 1024
                            resources:
                              description: CPU, memory and GPUs of the sidecar.
                              default: {}
                              type: object
                              properties:
                                requests:
                                  default:
                                    cpu: "1"
                                    memory: 6Gi
                                  description: Resource requests of the sidecar.
                                  type: object
                                  additionalProperties:
                                    anyOf:
                                      - type: integer
                                      - type: string
                                    x-kubernetes-int-or-string: true
                                    x-kubernetes-validations:
                                      - rule: "type(self) == string ? isQuantity(self) && !quantity(self).isLessThan(quantity('0')) : int(self) >= 0"
                                        message: must be a quantity of zero or more such as 1, "500m" or "256Mi".
                                  maxProperties: 8
                                limits:
                                  default:
                                    memory: 16Gi
                                  description: Resource limits of the sidecar. They cap its requests.
                                  type: object
                                  additionalProperties:
                                    anyOf:
                                      - type: integer
                                      - type: string
                                    x-kubernetes-int-or-string: true
                                    x-kubernetes-validations:
                                      - rule: "type(self) == string ? isQuantity(self) && !quantity(self).isLessThan(quantity('0')) : int(self) >= 0"
                                        message: must be a quantity of zero or more such as 1, "500m" or "256Mi".
                                  maxProperties: 8
                                gpu:
                                  description: GPUs to serve on. With a count above 1, the model is divided among them.
                                  type: object
                                  properties:
                                    count:
                                      default: 1
                                      description: Number of GPUs.
                                      type: integer
                                      minimum: 1
                                      maximum: 16
                                      format: int32
                                    resourceName:
                                      description: "Extended resource to request. Default: nvidia.com/gpu, unless resourceClaims is set."
                                      type: string
                                      maxLength: 253
                                      x-kubernetes-validations:
                                        - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?\/[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$')
                                          message: gpu.resourceName must be an extended resource such as "nvidia.com/gpu".
                                    resourceClaims:
                                      description: Request GPUs by dynamic resource allocation, instead of resourceName.
                                      minItems: 1
                                      maxItems: 8
                                      type: array
                                      items:
                                        type: object
                                        properties:
                                          name:
                                            type: string
                                            maxLength: 63
                                            x-kubernetes-validations:
                                              - rule: self.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
                                                message: resourceClaims.name must be lower-case letters, digits and "-", beginning with a letter, such as "default".
                                            description: Name of the claim within the pod.
                                          resourceClaimName:
                                            description: Name of an existing ResourceClaim.
                                            type: string
                                            maxLength: 253
                                            x-kubernetes-validations:
                                              - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                                message: 'resourceClaimName must be the name of an object: lower-case letters, digits, "-" and ".".'
                                          resourceClaimTemplateName:
                                            description: Name of a ResourceClaimTemplate. Each pod gets a ResourceClaim made from it.
                                            type: string
                                            maxLength: 253
                                            x-kubernetes-validations:
                                              - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                                message: 'resourceClaimTemplateName must be the name of an object: lower-case letters, digits, "-" and ".".'
                                        required:
                                          - name
                                        x-kubernetes-validations:
                                          - rule: "(has(self.resourceClaimName) ? 1 : 0) + (has(self.resourceClaimTemplateName) ? 1 : 0) == 1"
                                            message: a resource claim must set exactly one of resourceClaimName and resourceClaimTemplateName.
                                      x-kubernetes-validations:
                                        - rule: self.all(one, self.exists_one(other, other.name == one.name))
                                          message: "gpu.resourceClaims must not name a claim twice: give each a name of its own."
                                  x-kubernetes-validations:
                                    - rule: "(has(self.resourceName) ? 1 : 0) + (has(self.resourceClaims) ? 1 : 0) <= 1"
                                      message: "gpu takes resourceName or resourceClaims, not both: remove one."
                          x-kubernetes-validations:
                            - rule: has(self.image) || ((has(self.resources) && has(self.resources.gpu)))
                              message: "vllm must have a GPU: set vllm.resources.gpu, or set vllm.image to a build for CPUs."
                        storage:
                          description: Persistent volume of the validator.
                          default: {}
                          type: object
                          properties:
                            size:
                              default: 1Gi
                              description: Size of the volume, which holds model chunks, checkpoints and the slashing protection history.
                              type: string
                              maxLength: 32
                              x-kubernetes-validations:
                                - rule: isQuantity(self) && !quantity(self).isLessThan(quantity('1Mi')) && !quantity(self).isGreaterThan(quantity('1Pi'))
                                  message: must be a size from 1Mi to 1Pi such as "128Mi" or "1Gi".
                            storageClassName:
                              description: "Storage class of the volume. Default: the cluster's default. \"\" stands for a PersistentVolume without a class."
                              type: string
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches(r'^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)?$')
                                  message: storage.storageClassName must be the name of a storage class, or "" for a volume that an administrator created.
                            retain:
                              default: Delete
                              description: "What happens to the volume and the keys when the ValidatorNode is deleted. Delete: they go as soon as they have no last copy. Retain: they stay."
                              type: string
                              enum:
                                - Retain
                                - Delete
                        identity:
                          description: Identity key, which determines the peer id of the validator.
                          default: {}
                          type: object
                          properties:
                            secretRef:
                              description: "Existing Secret with the identity key, under identity.key. Default: the operator creates one."
                              type: object
                              properties:
                                name:
                                  type: string
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                      message: 'identity.secretRef.name must be the name of an object: lower-case letters, digits, "-" and ".".'
                                  description: Name of the Secret with the identity key, in the same namespace.
                              required:
                                - name
                        stake:
                          description: Key that signs the votes of this validator, and their weight.
                          default: {}
                          type: object
                          properties:
                            amount:
                              default: 1
                              description: "Stake: the weight of its votes."
                              type: integer
                              minimum: 1
                              maximum: 1000000000
                              format: int32
                            keySecretRef:
                              description: "Existing Secret with the stake key, under stake.key. Default: the operator creates one."
                              type: object
                              properties:
                                name:
                                  type: string
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                      message: 'stake.keySecretRef.name must be the name of an object: lower-case letters, digits, "-" and ".".'
                                  description: Name of the Secret with the stake key, in the same namespace.
                              required:
                                - name
                        data:
                          description: "Local training data, for models with data.partition: own. They never leave this validator."
                          type: object
                          properties:
                            claimName:
                              description: PersistentVolumeClaim that holds the data.
                              type: string
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                  message: 'data.claimName must be the name of an object: lower-case letters, digits, "-" and ".".'
                            configMap:
                              description: ConfigMap that holds the data.
                              type: string
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                  message: 'data.configMap must be the name of an object: lower-case letters, digits, "-" and ".".'
                            file:
                              default: data.csv
                              description: Path of the file in the volume, or key of the ConfigMap.
                              type: string
                              maxLength: 1024
                              x-kubernetes-validations:
                                - rule: self.matches(r'^[A-Za-z0-9_-][A-Za-z0-9._-]*(\/[A-Za-z0-9_-][A-Za-z0-9._-]*)*$')
                                  message: data.file must be the path of a file within the volume, such as "data.csv".
                            label:
                              description: 'Label column of this file, for all Models: its name, "first", "last", or its number in quotes. Default: that of the Model.'
                              type: string
                              minLength: 1
                              maxLength: 253
                            dialect:
                              description: How this file is written. Each field that is set replaces the one in data.dialect of the Model.
                              type: object
                              properties:
                                separator:
                                  description: The delimiter between cells.
                                  type: string
                                  enum:
                                    - comma
                                    - semicolon
                                    - tab
                                    - pipe
                                    - blanks
                                decimal:
                                  description: "The decimal mark: 3.5 or 3,5."
                                  type: string
                                  enum:
                                    - point
                                    - comma
                                header:
                                  description: Whether the first row has the column names.
                                  type: string
                                  enum:
                                    - present
                                    - absent
                                dates:
                                  description: Whether 3/4/2024 is 3 April (dayFirst) or 4 March (monthFirst).
                                  type: string
                                  enum:
                                    - dayFirst
                                    - monthFirst
                                encoding:
                                  description: "Character encoding, such as windows-1251. Default: Unicode if the file is valid Unicode, else windows-1252."
                                  type: string
                                  minLength: 1
                                  maxLength: 32
                                sheet:
                                  description: "The sheet of an Excel workbook. Default: the one with train in its name, else the first that has a table."
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                            mapping:
                              description: Names, spellings and units of this file that differ from those of the Models.
                              type: object
                              properties:
                                header:
                                  description: Names of the columns, for a file without a header.
                                  minItems: 1
                                  maxItems: 4096
                                  type: array
                                  items:
                                    type: string
                                    minLength: 1
                                    maxLength: 253
                                columns:
                                  description: The columns that differ from those of the Model.
                                  minItems: 1
                                  maxItems: 1000
                                  type: array
                                  items:
                                    type: object
                                    properties:
                                      name:
                                        type: string
                                        minLength: 1
                                        maxLength: 253
                                        description: Name of the column in the Model. The label is a column like the others.
                                      from:
                                        description: "Name of the column in this file. Default: the same."
                                        type: string
                                        minLength: 1
                                        maxLength: 253
                                      unknown:
                                        description: Values that mean a missing cell in this column. "0" also stands for 0.0.
                                        minItems: 1
                                        maxItems: 1000
                                        type: array
                                        items:
                                          type: string
                                          maxLength: 253
                                      values:
                                        description: Other spellings of categories or classes.
                                        minItems: 1
                                        maxItems: 1000
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            from:
                                              minItems: 1
                                              maxItems: 1000
                                              type: array
                                              items:
                                                type: string
                                                maxLength: 253
                                              description: Values in this file.
                                            to:
                                              type: string
                                              minLength: 1
                                              maxLength: 253
                                              description: The category or class of the Model that they stand for.
                                          required:
                                            - from
                                            - to
                                      factor:
                                        description: 'Numbers are multiplied by it to get the unit of the Model: "0.45359" for pounds in place of kilograms.'
                                        type: string
                                        maxLength: 32
                                        pattern: ^(0\.0*[1-9][0-9]*|[1-9][0-9]*(\.[0-9]+)?)$
                                      absent:
                                        description: "true: the file lacks this column, and all its cells count as missing. Requires data.missing: fill."
                                        type: boolean
                                    required:
                                      - name
                          x-kubernetes-validations:
                            - rule: "(has(self.claimName) ? 1 : 0) + (has(self.configMap) ? 1 : 0) == 1"
                              message: data must set exactly one of claimName and configMap.
                        grants:
                          description: Buckets, repositories of hubs and web servers that the Models of its network may use, with their credentials. Agreements and jobs cannot use them.
                          maxItems: 32
                          type: array
                          items:
                            type: object
                            properties:
                              url:
                                type: string
                                maxLength: 512
                                x-kubernetes-validations:
                                  - rule: self.matches(r'^(s3:\/\/[a-z0-9][-._a-z0-9]+[a-z0-9](\/.*)?|hf:\/\/(datasets\/)?[A-Za-z0-9][-._A-Za-z0-9]*(\/[A-Za-z0-9][-._A-Za-z0-9]*)?\/?|https?:\/\/([-._A-Za-z0-9]+|\[[0-9a-fA-F:]+\])(:[0-9]+)?(\/[^\s?#]*)?)$')
                                    message: grants.url must be a prefix such as s3://lake/exports, hf://datasets/acme or https://files.example/exports.
                                  - rule: "!self.contains('*')"
                                    message: "grants.url covers all that is below it: remove the *."
                                description: "What Models may read, with all that is below it: s3://BUCKET/PREFIX, hf://datasets/OWNER/NAME, hf://OWNER/NAME or https://HOST/PATH. The last part is optional."
                              secretRef:
                                description: For s3://, a Secret with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and possibly AWS_SESSION_TOKEN. Else one with a bearer token under the key token.
                                type: object
                                properties:
                                  name:
                                    type: string
                                    maxLength: 253
                                    x-kubernetes-validations:
                                      - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                        message: 'grants.secretRef.name must be the name of an object: lower-case letters, digits, "-" and ".".'
                                    description: Name of the Secret, in the same namespace.
                                required:
                                  - name
                              podIdentity:
                                description: "For s3://: use the role of the pod's ServiceAccount, by web identity (IRSA) or EKS Pod Identity."
                                type: boolean
                              endpoint:
                                description: "URL of an S3-compatible store, or of a mirror of the hub. Default: Amazon S3, or Hugging Face."
                                type: string
                                maxLength: 512
                                x-kubernetes-validations:
                                  - rule: self.matches(r'^(https?:\/\/([-._A-Za-z0-9]+|\[[0-9a-fA-F:]+\])(:[0-9]+)?(\/[^\s?#]*)?)$')
                                    message: grants.endpoint must begin with http:// or https:// and hold no spaces, query or password.
                              region:
                                description: "For s3://: the region of the bucket. Default: AWS_REGION of the pod, else us-east-1."
                                type: string
                                maxLength: 63
                                x-kubernetes-validations:
                                  - rule: self.matches(r'^[-A-Za-z0-9]+$')
                                    message: grants.region must be a region such as eu-west-1.
                              write:
                                description: "For s3://: Models may also write their backups there."
                                type: boolean
                            required:
                              - url
                            x-kubernetes-validations:
                              - rule: self.url.startsWith('s3:') || !(has(self.podIdentity) || has(self.region) || has(self.write))
                                message: "a grant takes podIdentity, region and write only for s3://: remove them."
                              - rule: "!self.url.startsWith('http') || (has(self.secretRef) && !has(self.endpoint))"
                                message: a grant for a web server needs secretRef, and cannot have an endpoint.
                              - rule: "!(has(self.secretRef) && has(self.podIdentity) && self.podIdentity)"
                                message: "a grant takes secretRef or podIdentity, not both: remove one."
                        cordon:
                          default: false
                          description: "Drain this validator: assign it no new chunks, and copy those it holds to others. Condition Drained becomes True when it is done."
                          type: boolean
                        paused:
                          default: false
                          description: "Suspend the operator for this validator: it changes nothing while this is true."
                          type: boolean
                        queue:
                          description: "LocalQueue of Kueue that admits the pod. The validators of a fleet are admitted together, and servers one by one. Default: none."
                          type: string
                          maxLength: 63
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
                              message: queue must be lower-case letters, digits and "-", beginning with a letter, such as "default".
                        podTemplate:
                          description: "Changes to the generated pod: scheduling, labels, env, volumes."
                          type: object
                          properties:
                            metadata:
                              description: Labels and annotations to add to the pod.
                              type: object
                              properties:
                                labels:
                                  description: Labels of the pod.
                                  type: object
                                  additionalProperties:
                                    type: string
                                    maxLength: 63
                                    x-kubernetes-validations:
                                      - rule: self.matches(r'^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')
                                        message: a label must be at most 63 letters, digits, "-", "_" and ".", beginning and ending with a letter or digit.
                                  maxProperties: 64
                                  x-kubernetes-validations:
                                    - rule: self.all(name, !name.startsWith('murmuration.dev/'))
                                      message: "names must not begin with murmuration.dev/, which the operator alone sets: choose another name."
                                annotations:
                                  description: Annotations of the pod.
                                  type: object
                                  additionalProperties:
                                    type: string
                                    maxLength: 16384
                                  maxProperties: 64
                                  x-kubernetes-validations:
                                    - rule: self.all(name, !name.startsWith('murmuration.dev/'))
                                      message: "names must not begin with murmuration.dev/, which the operator alone sets: choose another name."
                            spec:
                              description: Partial pod spec that is merged into the generated one, as kubectl patch does it.
                              type: object
                              properties: {}
                              x-kubernetes-preserve-unknown-fields: true
                          x-kubernetes-preserve-unknown-fields: true
                        runtimes:
                          description: Environments in which Models with code may train, each in a pod of its own beside this validator.
                          maxItems: 8
                          type: array
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                                maxLength: 63
                                x-kubernetes-validations:
                                  - rule: self.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
                                    message: runtimes.name must be lower-case letters, digits and "-", beginning with a letter, such as "default".
                                description: Name by which code.runtime of a Model chooses it.
                              image:
                                type: string
                                maxLength: 512
                                x-kubernetes-validations:
                                  - rule: self.matches(r'^[A-Za-z0-9][A-Za-z0-9._:/@-]*$')
                                    message: image must be an image reference such as "registry.example/murmuration:0.1.0", without spaces.
                                description: Image of the training pod, with Python and the packages that the code needs.
                              command:
                                description: "Command that trains. Default: that of the image."
                                minItems: 1
                                maxItems: 64
                                type: array
                                items:
                                  type: string
                                  maxLength: 4096
                              allowCode:
                                description: "true: a Model may bring its own upload, image and command. Its author can then read the volumes and Secrets of podTemplate. Default: false."
                                type: boolean
                              resources:
                                description: CPU, memory and GPUs of the training pod.
                                type: object
                                properties:
                                  requests:
                                    description: Resource requests of the code.
                                    type: object
                                    additionalProperties:
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      x-kubernetes-int-or-string: true
                                      pattern: ^([0-9]+([.][0-9]*)?|[.][0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][-+]?[0-9]{1,2})?$
                                      maxLength: 32
                                      minimum: 0
                                    maxProperties: 8
                                  limits:
                                    description: Resource limits of the code.
                                    type: object
                                    additionalProperties:
                                      anyOf:
                                        - type: integer
                                        - type: string
                                      x-kubernetes-int-or-string: true
                                      pattern: ^([0-9]+([.][0-9]*)?|[.][0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][-+]?[0-9]{1,2})?$
                                      maxLength: 32
                                      minimum: 0
                                    maxProperties: 8
                                  gpu:
                                    description: "GPUs to train on. They are held only while the Model trains. Default: none."
                                    type: object
                                    properties:
                                      count:
                                        default: 1
                                        description: Number of GPUs.
                                        type: integer
                                        minimum: 1
                                        maximum: 16
                                        format: int32
                                      resourceName:
                                        description: "Extended resource to request. Default: nvidia.com/gpu, unless resourceClaims is set."
                                        type: string
                                        maxLength: 253
                                        x-kubernetes-validations:
                                          - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?\/[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$')
                                            message: gpu.resourceName must be an extended resource such as "nvidia.com/gpu".
                                      resourceClaims:
                                        description: Request GPUs by dynamic resource allocation, instead of resourceName.
                                        minItems: 1
                                        maxItems: 8
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            name:
                                              type: string
                                              maxLength: 63
                                              x-kubernetes-validations:
                                                - rule: self.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
                                                  message: resourceClaims.name must be lower-case letters, digits and "-", beginning with a letter, such as "default".
                                              description: Name of the claim within the pod.
                                            resourceClaimName:
                                              description: Name of an existing ResourceClaim.
                                              type: string
                                              maxLength: 253
                                              x-kubernetes-validations:
                                                - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                                  message: 'resourceClaimName must be the name of an object: lower-case letters, digits, "-" and ".".'
                                            resourceClaimTemplateName:
                                              description: Name of a ResourceClaimTemplate. Each pod gets a ResourceClaim made from it.
                                              type: string
                                              maxLength: 253
                                              x-kubernetes-validations:
                                                - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                                  message: 'resourceClaimTemplateName must be the name of an object: lower-case letters, digits, "-" and ".".'
                                          required:
                                            - name
                                          x-kubernetes-validations:
                                            - rule: "(has(self.resourceClaimName) ? 1 : 0) + (has(self.resourceClaimTemplateName) ? 1 : 0) == 1"
                                              message: a resource claim must set exactly one of resourceClaimName and resourceClaimTemplateName.
                                        x-kubernetes-validations:
                                          - rule: self.all(one, self.exists_one(other, other.name == one.name))
                                            message: "gpu.resourceClaims must not name a claim twice: give each a name of its own."
                                    x-kubernetes-validations:
                                      - rule: "(has(self.resourceName) ? 1 : 0) + (has(self.resourceClaims) ? 1 : 0) <= 1"
                                        message: "gpu takes resourceName or resourceClaims, not both: remove one."
                              queue:
                                description: "LocalQueue of Kueue that admits the training pods of a Model, all at once. Default: none."
                                type: string
                                maxLength: 63
                                x-kubernetes-validations:
                                  - rule: self.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
                                    message: runtimes.queue must be lower-case letters, digits and "-", beginning with a letter, such as "default".
                              podTemplate:
                                description: "Changes to the training pod: scheduling, labels, env, volumes."
                                type: object
                                properties:
                                  metadata:
                                    description: Labels and annotations to add to the pod.
                                    type: object
                                    properties:
                                      labels:
                                        description: Labels of the pod.
                                        type: object
                                        additionalProperties:
                                          type: string
                                          maxLength: 63
                                          x-kubernetes-validations:
                                            - rule: self.matches(r'^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')
                                              message: a label must be at most 63 letters, digits, "-", "_" and ".", beginning and ending with a letter or digit.
                                        maxProperties: 64
                                        x-kubernetes-validations:
                                          - rule: self.all(name, !name.startsWith('murmuration.dev/'))
                                            message: "names must not begin with murmuration.dev/, which the operator alone sets: choose another name."
                                      annotations:
                                        description: Annotations of the pod.
                                        type: object
                                        additionalProperties:
                                          type: string
                                          maxLength: 16384
                                        maxProperties: 64
                                        x-kubernetes-validations:
                                          - rule: self.all(name, !name.startsWith('murmuration.dev/'))
                                            message: "names must not begin with murmuration.dev/, which the operator alone sets: choose another name."
                                  spec:
                                    description: Partial pod spec that is merged into the generated one, as kubectl patch does it.
                                    type: object
                                    properties: {}
                                    x-kubernetes-preserve-unknown-fields: true
                                x-kubernetes-preserve-unknown-fields: true
                              serving:
                                description: How the pods differ that compute the answers of code with a function predict.
                                type: object
                                properties:
                                  resources:
                                    description: "CPU, memory and GPUs of a serving pod. Default: those of the training pod, without its GPUs."
                                    type: object
                                    properties:
                                      requests:
                                        description: Resource requests of the code.
                                        type: object
                                        additionalProperties:
                                          anyOf:
                                            - type: integer
                                            - type: string
                                          x-kubernetes-int-or-string: true
                                          pattern: ^([0-9]+([.][0-9]*)?|[.][0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][-+]?[0-9]{1,2})?$
                                          maxLength: 32
                                          minimum: 0
                                        maxProperties: 8
                                      limits:
                                        description: Resource limits of the code.
                                        type: object
                                        additionalProperties:
                                          anyOf:
                                            - type: integer
                                            - type: string
                                          x-kubernetes-int-or-string: true
                                          pattern: ^([0-9]+([.][0-9]*)?|[.][0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][-+]?[0-9]{1,2})?$
                                          maxLength: 32
                                          minimum: 0
                                        maxProperties: 8
                                      gpu:
                                        description: "GPUs to answer on. They are held as long as the Model is served. Default: none."
                                        type: object
                                        properties:
                                          count:
                                            default: 1
                                            description: Number of GPUs.
                                            type: integer
                                            minimum: 1
                                            maximum: 16
                                            format: int32
                                          resourceName:
                                            description: "Extended resource to request. Default: nvidia.com/gpu, unless resourceClaims is set."
                                            type: string
                                            maxLength: 253
                                            x-kubernetes-validations:
                                              - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?\/[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$')
                                                message: gpu.resourceName must be an extended resource such as "nvidia.com/gpu".
                                          resourceClaims:
                                            description: Request GPUs by dynamic resource allocation, instead of resourceName.
                                            minItems: 1
                                            maxItems: 8
                                            type: array
                                            items:
                                              type: object
                                              properties:
                                                name:
                                                  type: string
                                                  maxLength: 63
                                                  x-kubernetes-validations:
                                                    - rule: self.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
                                                      message: resourceClaims.name must be lower-case letters, digits and "-", beginning with a letter, such as "default".
                                                  description: Name of the claim within the pod.
                                                resourceClaimName:
                                                  description: Name of an existing ResourceClaim.
                                                  type: string
                                                  maxLength: 253
                                                  x-kubernetes-validations:
                                                    - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                                      message: 'resourceClaimName must be the name of an object: lower-case letters, digits, "-" and ".".'
                                                resourceClaimTemplateName:
                                                  description: Name of a ResourceClaimTemplate. Each pod gets a ResourceClaim made from it.
                                                  type: string
                                                  maxLength: 253
                                                  x-kubernetes-validations:
                                                    - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                                      message: 'resourceClaimTemplateName must be the name of an object: lower-case letters, digits, "-" and ".".'
                                              required:
                                                - name
                                              x-kubernetes-validations:
                                                - rule: "(has(self.resourceClaimName) ? 1 : 0) + (has(self.resourceClaimTemplateName) ? 1 : 0) == 1"
                                                  message: a resource claim must set exactly one of resourceClaimName and resourceClaimTemplateName.
                                            x-kubernetes-validations:
                                              - rule: self.all(one, self.exists_one(other, other.name == one.name))
                                                message: "gpu.resourceClaims must not name a claim twice: give each a name of its own."
                                        x-kubernetes-validations:
                                          - rule: "(has(self.resourceName) ? 1 : 0) + (has(self.resourceClaims) ? 1 : 0) <= 1"
                                            message: "gpu takes resourceName or resourceClaims, not both: remove one."
                                  podTemplate:
                                    description: "Changes to a serving pod. Default: those to the training pod, without its GPUs."
                                    type: object
                                    properties:
                                      metadata:
                                        description: Labels and annotations to add to the pod.
                                        type: object
                                        properties:
                                          labels:
                                            description: Labels of the pod.
                                            type: object
                                            additionalProperties:
                                              type: string
                                              maxLength: 63
                                              x-kubernetes-validations:
                                                - rule: self.matches(r'^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')
                                                  message: a label must be at most 63 letters, digits, "-", "_" and ".", beginning and ending with a letter or digit.
                                            maxProperties: 64
                                            x-kubernetes-validations:
                                              - rule: self.all(name, !name.startsWith('murmuration.dev/'))
                                                message: "names must not begin with murmuration.dev/, which the operator alone sets: choose another name."
                                          annotations:
                                            description: Annotations of the pod.
                                            type: object
                                            additionalProperties:
                                              type: string
                                              maxLength: 16384
                                            maxProperties: 64
                                            x-kubernetes-validations:
                                              - rule: self.all(name, !name.startsWith('murmuration.dev/'))
                                                message: "names must not begin with murmuration.dev/, which the operator alone sets: choose another name."
                                      spec:
                                        description: Partial pod spec that is merged into the generated one, as kubectl patch does it.
                                        type: object
                                        properties: {}
                                        x-kubernetes-preserve-unknown-fields: true
                                    x-kubernetes-preserve-unknown-fields: true
                            required:
                              - name
                              - image
                          x-kubernetes-list-type: map
                          x-kubernetes-list-map-keys:
                            - name
                      x-kubernetes-validations:
                        - rule: "!has(self.role) || self.role != 'server' || !(has(self.data) || (has(self.stake) && has(self.stake.keySecretRef)) || ((has(self.stake) && has(self.stake.amount)) && self.stake.amount != 1))"
                          message: "role server cannot be used with stake or data, since a server neither votes nor trains: remove them."
                          fieldPath: .role
                        - rule: "!(has(self.identity) && has(self.identity.secretRef)) && !(has(self.stake) && has(self.stake.keySecretRef))"
                          message: "template.spec must not name identity.secretRef or stake.keySecretRef: every validator needs keys of its own. Remove them, or create ValidatorNodes one by one."
                updateStrategy:
                  description: How validators are updated when the template changes.
                  default: {}
                  type: object
                  properties:
                    maxUnavailable:
                      default: 1
                      description: 'How many validators may be unavailable during an update: a number, or a percentage such as "25%".'
                      anyOf:
                        - type: integer
                        - type: string
                      x-kubernetes-int-or-string: true
                      x-kubernetes-validations:
                        - rule: "type(self) == string ? self.matches(r'^([1-9][0-9]?|100)%$') : int(self) >= 1 && int(self) <= 1000"
                          message: updateStrategy.maxUnavailable must be a number from 1 to 1000 or a percentage from "1%" to "100%".
                    canary:
                      description: "Update a few validators first. Default: update all, one after another."
                      type: object
                      properties:
                        count:
                          default: 1
                          description: Number of validators to update first.
                          type: integer
                          minimum: 1
                          maximum: 100
                          format: int32
                        minutes:
                          default: 10
                          description: Minutes that they must run without a regression before the others are updated.
                          type: integer
                          minimum: 1
                          maximum: 10080
                          format: int32
                    onRegression:
                      default: Pause
                      description: "What happens when an update causes a regression. Pause: no more validators are updated. Rollback: all return to the previous revision."
                      type: string
                      enum:
                        - Pause
                        - Rollback
                    paused:
                      description: Update no validators while this is true. Commands `murmur upgrade pause` and `resume` change it.
                      type: boolean
                    followRecommendedRelease:
                      description: Upgrade to the image that the governance of the network's chain recommends. This trusts a majority of the deposits with your keys.
                      type: boolean
                ordinals:
                  description: How validators are numbered in their names.
                  default: {}
                  type: object
                  properties:
                    start:
                      default: 0
                      description: Number of the first validator.
                      type: integer
                      minimum: 0
                      maximum: 8999
                      format: int32
              x-kubernetes-validations:
                - rule: "!has(self.updateStrategy.followRecommendedRelease) || !self.updateStrategy.followRecommendedRelease || !has(self.template.spec.image)"
                  message: "updateStrategy.followRecommendedRelease chooses the image: remove it, or template.spec.image."
                  fieldPath: .updateStrategy.followRecommendedRelease
                - rule: has(self.template.spec.network) == has(oldSelf.template.spec.network) && (!has(self.template.spec.network) || self.template.spec.network == oldSelf.template.spec.network)
                  message: template.spec.network cannot be changed once set. Create a new ValidatorFleet in the other network.
                  fieldPath: .template.spec.network
                - rule: has(self.template.spec.role) == has(oldSelf.template.spec.role) && (!has(self.template.spec.role) || self.template.spec.role == oldSelf.template.spec.role)
                  message: template.spec.role cannot be changed once set. Create a new ValidatorFleet with the other role.
                  fieldPath: .template.spec.role
                - rule: has(self.template.spec.storage.storageClassName) == has(oldSelf.template.spec.storage.storageClassName) && (!has(self.template.spec.storage.storageClassName) || self.template.spec.storage.storageClassName == oldSelf.template.spec.storage.storageClassName)
                  message: template.spec.storage.storageClassName cannot be changed once set. Create a new ValidatorFleet to move to another storage class.
                  fieldPath: .template.spec.storage.storageClassName
                - rule: has(self.ordinals.start) == has(oldSelf.ordinals.start) && (!has(self.ordinals.start) || self.ordinals.start == oldSelf.ordinals.start)
                  message: ordinals.start cannot be changed once set. Create a new ValidatorFleet with the other numbering.
                  fieldPath: .ordinals.start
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
                heartbeat:
                  description: When the operator has last confirmed this status. If that is overdue, the status may be out of date.
                  type: object
                  properties:
                    time:
                      type: string
                      format: date-time
                      description: By the clock of the API server.
                    intervalSeconds:
                      type: integer
                      minimum: 1
                      description: The next one is due after this time.
                      format: int64
                  required:
                    - time
                    - intervalSeconds
                ready:
                  description: '"yes", or "no: " and the reason of condition Ready.'
                  type: string
                  maxLength: 128
                replicas:
                  description: Number of ValidatorNodes, without those that are stopped because the fleet is at zero, suspended or asleep.
                  type: integer
                  minimum: 0
                  format: int64
                readyReplicas:
                  description: Number of ValidatorNodes that are Ready.
                  type: integer
                  minimum: 0
                  format: int64
                updatedReplicas:
                  description: Number of validators that run the current template.
                  type: integer
                  minimum: 0
                  format: int64
                selector:
                  description: Label selector of the pods, for kubectl scale and autoscalers.
                  type: string
                  maxLength: 1024
                volumeSize:
                  description: Size of the largest volume of its validators.
                  type: string
                  maxLength: 32
                currentVersion:
                  description: Hash of the template that all validators last ran.
                  type: string
                  maxLength: 128
                targetVersion:
                  description: Hash of the current template.
                  type: string
                  maxLength: 128
                defaultImage:
                  description: Image of validators whose template names none.
                  type: string
                  maxLength: 512
                revisions:
                  description: Revision history of the template, oldest first. `murmur upgrade undo` returns to an earlier one.
                  maxItems: 10
                  type: array
                  items:
                    type: object
                    properties:
                      number:
                        type: integer
                        minimum: 0
                        description: Number of the revision. The newest has the highest.
                        format: int64
                      hash:
                        type: string
                        maxLength: 64
                        description: Hash of the image and the other fields that pods are made from.
                      image:
                        type: string
                        maxLength: 512
                        description: Image of the validators.
                      since:
                        type: string
                        format: date-time
                        description: When the spec began to ask for it.
                      pod:
                        type: string
                        maxLength: 1048576
                        description: The fields of the template that pods are made from, as JSON.
                    required:
                      - number
                      - hash
                      - image
                      - since
                      - pod
                sleep:
                  description: "With spec.sleep: whether the fleet sleeps, and if not, why."
                  type: object
                  properties:
                    phase:
                      type: string
                      enum:
                        - Needed
                        - Idle
                        - Asleep
                      description: "Needed: something keeps the fleet awake. Idle: it sleeps after sleep.afterSeconds. Asleep: it wants no pods."
                    since:
                      type: string
                      format: date-time
                      description: When this phase began.
                    message:
                      description: What keeps the fleet awake.
                      type: string
                      maxLength: 1024
                    digest:
                      type: string
                      maxLength: 64
                      description: Digest of the specs of the fleet and its Models. A change wakes the fleet.
                  required:
                    - phase
                    - since
                    - digest
                upgrade:
                  description: The last update of the validators.
                  type: object
                  properties:
                    phase:
                      type: string
                      enum:
                        - Canary
                        - Rolling
                        - Watching
                        - Done
                        - Paused
                        - RolledBack
                      description: "Canary: only a few validators are updated yet. Rolling: the others are being updated. Watching: all are updated, and still compared with before. Done. Paused or RolledBack: after a regression."
                    since:
                      type: string
                      format: date-time
                      description: When this phase began.
                    from:
                      description: Revision that validators ran before. Absent if there is none to return to.
                      type: integer
                      minimum: 0
                      format: int64
                    to:
                      type: integer
                      minimum: 0
                      description: Revision that the spec asks for.
                      format: int64
                    healthySince:
                      description: Since when all updated validators have been ready, in phase Canary.
                      type: string
                      format: date-time
                    before:
                      maxItems: 64
                      type: array
                      items:
                        type: object
                        properties:
                          model:
                            type: string
                            maxLength: 253
                          generation:
                            type: integer
                            minimum: 0
                            description: Generation of the Model. After a change of its spec, the numbers do not count.
                            format: int64
                          accuracy:
                            type: string
                            maxLength: 32
                          r2:
                            description: R² of a regression model, which has no accuracy.
                            type: string
                            maxLength: 32
                          divergence:
                            type: string
                            maxLength: 32
                          uncertified:
                            description: Training updates since the newest certified version.
                            type: integer
                            minimum: 0
                            format: int64
                        required:
                          - model
                          - generation
                      description: Metrics of the models of the network before the update.
                    regression:
                      description: The regression that was detected. The update is paused or rolled back if it persists.
                      type: object
                      properties:
                        reason:
                          type: string
                          enum:
                            - PodsCrash
                            - PodsNotReady
                            - AccuracyFell
                            - ModelsDiverge
                            - NotCertified
                        message:
                          type: string
                          maxLength: 1024
                        since:
                          type: string
                          format: date-time
                      required:
                        - reason
                        - message
                        - since
                  required:
                    - phase
                    - since
                    - to
                    - before
              default:
                observedGeneration: -1
          required:
            - spec
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 47 && self.metadata.name.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
              message: 'metadata.name of a ValidatorFleet must be at most 47 characters: lower-case letters, digits and "-", beginning with a letter.'
            - rule: quantity(self.spec.template.spec.storage.size).compareTo(quantity(oldSelf.spec.template.spec.storage.size)) >= 0 || (has(oldSelf.status) && has(oldSelf.status.volumeSize) && quantity(self.spec.template.spec.storage.size).compareTo(quantity(oldSelf.status.volumeSize)) >= 0)
              message: "template.spec.storage.size can grow but not shrink: keep the present size or ask for more."
              fieldPath: .spec.template.spec.storage.size
          description: A set of validators made from one template.
