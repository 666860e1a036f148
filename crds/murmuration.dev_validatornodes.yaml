# Generated from src/api by `npm run crds`. Change the schema there, not here.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: validatornodes.murmuration.dev
  labels:
    app.kubernetes.io/name: murmuration
spec:
  group: murmuration.dev
  scope: Namespaced
  names:
    kind: ValidatorNode
    listKind: ValidatorNodeList
    plural: validatornodes
    singular: validatornode
    shortNames:
      - vn
    categories:
      - murmuration
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - name: Network
          type: string
          jsonPath: .spec.network
        - name: Ready
          type: string
          jsonPath: .status.ready
          description: yes, or no and the reason; kubectl describe has the fix
        - name: Peers
          type: integer
          jsonPath: .status.peers
          description: number of validators that it is connected to
        - name: Chunks
          type: string
          jsonPath: .status.chunks.summary
          description: chunks that it holds / chunks assigned to it
        - name: Updates
          type: integer
          jsonPath: .status.updates
          description: training updates in its model
        - name: Accuracy
          type: string
          jsonPath: .status.models[0].accuracy
          description: accuracy of its model on the held-out rows
        - name: Reputation
          type: string
          jsonPath: .status.reputation.score
          description: how other validators rate it, from 0 to 1
        - name: Version
          type: string
          jsonPath: .status.version
          description: release of the validator
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Node
          type: string
          jsonPath: .status.nodeName
          description: node that the pod runs on
          priority: 1
        - name: Peer-ID
          type: string
          jsonPath: .status.peerId
          priority: 1
        - name: Backend
          type: string
          jsonPath: .status.backend
          description: backend that it trains with
          priority: 1
        - name: Stake
          type: integer
          jsonPath: .spec.stake.amount
          priority: 1
        - name: Factor
          type: string
          jsonPath: .status.stake.factor
          description: how much its reputation lets its stake count, from 0.25 to 1
          priority: 1
        - name: Weight
          type: string
          jsonPath: .status.stake.votingWeight
          description: its stake in the voting set times its factor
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
                - rule: has(self.network) == has(oldSelf.network) && (!has(self.network) || self.network == oldSelf.network)
                  message: network cannot be changed once set. Create a new ValidatorNode in the other network.
                  fieldPath: .network
                - rule: has(self.role) == has(oldSelf.role) && (!has(self.role) || self.role == oldSelf.role)
                  message: role cannot be changed once set. Create a new ValidatorNode with the other role.
                  fieldPath: .role
                - rule: has(self.identity) == has(oldSelf.identity) && (!has(self.identity) || self.identity == oldSelf.identity)
                  message: identity cannot be changed once set. Create a new ValidatorNode to use another identity key.
                  fieldPath: .identity
                - rule: has(self.storage.storageClassName) == has(oldSelf.storage.storageClassName) && (!has(self.storage.storageClassName) || self.storage.storageClassName == oldSelf.storage.storageClassName)
                  message: storage.storageClassName cannot be changed once set. Create a new ValidatorNode to move to another storage class.
                  fieldPath: .storage.storageClassName
                - rule: has(self.stake.keySecretRef) == has(oldSelf.stake.keySecretRef)
                  message: stake.keySecretRef can name another Secret, but cannot be added or removed once the ValidatorNode exists. Create a new ValidatorNode to use the other key.
                  fieldPath: .stake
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
                peerId:
                  description: Peer id on the network.
                  type: string
                  maxLength: 128
                podName:
                  description: Name of the pod.
                  type: string
                  maxLength: 253
                podUid:
                  description: UID of the pod. It stays until it is certain that the pod has stopped.
                  type: string
                  maxLength: 64
                nodeName:
                  description: Node that the pod runs on. For a stopped validator, the node that it last ran on.
                  type: string
                  maxLength: 253
                rest:
                  description: Present while it has no pod on purpose, and afterwards until it reports. Others wait for its volume meanwhile.
                  type: object
                  properties:
                    ranUntil:
                      description: When it was stopped. Absent if it has never run.
                      type: string
                      format: date-time
                    wokenAt:
                      description: Since when it may have a pod again.
                      type: string
                      format: date-time
                version:
                  description: "Release of the validator: the tag of its image."
                  type: string
                  maxLength: 128
                backend:
                  description: "Backend that it computes with. On a GPU: webgpu or tensorflow-gpu. On the CPU: onnxruntime, tensorflow, wasm, cpu, webgpu-software or webgpu-lost. With several Models, that of the first."
                  type: string
                  maxLength: 64
                volumeSize:
                  description: Last requested size of its volume; 0 while the cluster refuses to create it.
                  type: string
                  maxLength: 32
                volumeUsed:
                  description: Space that all files of the validator take on it, such as 1041Mi.
                  type: string
                  maxLength: 32
                givenUpVersions:
                  description: Earlier versions that it does not hold, since its volume has no room for them. Absent if there are none.
                  maxItems: 32
                  type: array
                  items:
                    type: object
                    properties:
                      model:
                        type: string
                        maxLength: 253
                        description: Name of the Model.
                      age:
                        type: integer
                        minimum: 0
                        description: Number of the version.
                        format: int64
                    required:
                      - model
                      - age
                peers:
                  description: Number of validators that it is connected to, including seats of other owners.
                  type: integer
                  minimum: 0
                  format: int64
                foreignPeers:
                  description: How many of these are seats of other owners. Absent if none is.
                  type: integer
                  minimum: 0
                  format: int64
                updates:
                  description: "Age of its model: the number of training updates in it."
                  type: integer
                  minimum: 0
                  format: int64
                chunks:
                  description: Model chunks on its volume.
                  type: object
                  properties:
                    held:
                      type: integer
                      minimum: 0
                      description: Number of assigned chunks that it holds.
                      format: int64
                    assigned:
                      type: integer
                      minimum: 0
                      description: Number of chunks assigned to it.
                      format: int64
                    bytes:
                      type: integer
                      minimum: 0
                      description: Size of the chunks that it holds, in bytes.
                      format: int64
                    summary:
                      type: string
                      maxLength: 32
                      description: Held and assigned chunks, such as "6/6".
                  required:
                    - held
                    - assigned
                    - bytes
                    - summary
                models:
                  description: Progress of each model that it trains.
                  maxItems: 64
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        maxLength: 253
                      age:
                        type: integer
                        minimum: 0
                        description: Number of training updates in its model.
                        format: int64
                      loss:
                        description: Loss on the held-out rows.
                        type: string
                        maxLength: 32
                      accuracy:
                        description: Accuracy on the held-out rows, from 0 to 1.
                        type: string
                        maxLength: 32
                      loading:
                        description: 'Progress with the data before training starts: loading, reading, embedding or preparing, such as "embedding train.csv, 40 %".'
                        type: string
                        maxLength: 128
                    required:
                      - name
                      - age
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                work:
                  description: Its work of the last day on each Model with learning.audit, as other validators have seen it.
                  maxItems: 64
                  type: array
                  items:
                    type: object
                    properties:
                      model:
                        type: string
                        maxLength: 253
                        description: Name of the Model.
                      claimed:
                        type: integer
                        minimum: 0
                        description: Training steps that it has claimed.
                        format: int64
                      audited:
                        type: integer
                        minimum: 0
                        description: Steps that other validators have drawn to repeat them.
                        format: int64
                      failed:
                        type: integer
                        minimum: 0
                        description: Audited steps that were wrong or worthless, or for which it gave no answer.
                        format: int64
                      credited:
                        type: integer
                        minimum: 0
                        description: Steps that count as done. Failed audits lower them by about twice their share.
                        format: int64
                      unaudited:
                        description: Why its work is not audited. Such work is not credited.
                        type: object
                        properties:
                          reason:
                            type: string
                            enum:
                              - PrivateRows
                              - UserRows
                              - NativeRuntime
                              - InexactModel
                            description: The reason, as in condition Audited of the Model.
                          message:
                            type: string
                            maxLength: 512
                            description: What prevents audits, and what to change.
                        required:
                          - reason
                          - message
                    required:
                      - model
                      - claimed
                      - audited
                      - failed
                      - credited
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - model
                reputation:
                  description: How other validators rate it, from 0 to 1.
                  type: object
                  properties:
                    score:
                      type: string
                      maxLength: 32
                      description: Overall score.
                    storage:
                      description: Whether it proves that it holds its chunks.
                      type: string
                      maxLength: 32
                    learning:
                      description: Whether its models improve those of others.
                      type: string
                      maxLength: 32
                    interactions:
                      description: Whether it answers requests.
                      type: string
                      maxLength: 32
                  required:
                    - score
                stake:
                  type: object
                  properties:
                    publicKey:
                      description: Public stake key, in hex.
                      type: string
                      maxLength: 132
                    reserved:
                      type: boolean
                      description: Whether the StakeKeyReservation of the key names this validator.
                    factor:
                      description: How much its reputation lets its stake count, from 0.25 to 1. It is updated every hour.
                      type: string
                      maxLength: 32
                    votingWeight:
                      description: Its stake in the voting set times its factor. Besides the quorum of the stake, a version needs more than half of this weight.
                      type: string
                      maxLength: 32
                    address:
                      description: Address of the stake key, if the network has a chain.
                      type: string
                      maxLength: 42
                    consent:
                      description: Consent of the stake key to a deposit. `murmur stake deposit` needs it.
                      type: object
                      properties:
                        owner:
                          type: string
                          maxLength: 42
                          description: "The account that may deposit: spec.chain.withdrawalAddress of the Network."
                        identity:
                          type: string
                          maxLength: 66
                          description: Public identity key of the validator, in hex.
                        signature:
                          type: string
                          maxLength: 132
                          description: Signature of the stake key, in hex.
                      required:
                        - owner
                        - identity
                        - signature
                    deposit:
                      description: Its deposit, in the last finalized block.
                      type: object
                      properties:
                        state:
                          type: string
                          enum:
                            - Active
                            - Leaving
                            - Slashed
                            - Withdrawn
                          description: Only an active deposit has a weight.
                        amount:
                          type: string
                          maxLength: 100
                          description: What is left of it.
                        weight:
                          type: integer
                          minimum: 0
                          description: Its weight.
                          format: int64
                        limit:
                          type: integer
                          minimum: 0
                          description: The highest weight that the key is admitted with.
                          format: int64
                        earned:
                          type: string
                          maxLength: 100
                          description: What the key has earned with jobs so far.
                        freeAt:
                          description: When it can be withdrawn.
                          type: string
                          format: date-time
                      required:
                        - state
                        - amount
                        - weight
                        - limit
                        - earned
                    gap:
                      description: The gap in its history for which the signer has stopped. See `murmur key confirm`.
                      type: object
                      properties:
                        id:
                          type: string
                          maxLength: 64
                          description: A confirmation counts only for this id.
                        message:
                          type: string
                          maxLength: 256
                          description: Why votes may be missing.
                      required:
                        - id
                        - message
                  required:
                    - reserved
                evidence:
                  description: Evidence that its stake key cast a double vote. Absent if there is none.
                  type: object
                  properties:
                    reason:
                      type: string
                      maxLength: 64
                      description: "DoubleVote: the key has signed two versions for one height."
                    id:
                      type: string
                      maxLength: 64
                      description: "`murmur evidence get ID` shows the proof."
                    publicKey:
                      type: string
                      maxLength: 132
                      description: The stake key that cast the double vote, in hex.
                    model:
                      type: string
                      maxLength: 253
                      description: Name of the Model.
                    height:
                      type: integer
                      minimum: 0
                      description: "The height: a number of training updates."
                      format: int64
                    versions:
                      maxItems: 2
                      type: array
                      items:
                        type: string
                        maxLength: 128
                      description: CIDs of the two versions.
                  required:
                    - reason
                    - id
                    - publicKey
                    - model
                    - height
                    - versions
                conviction:
                  description: Evidence of cheating that validators with more than a third of the stake have checked. Absent if there is none.
                  type: object
                  properties:
                    reason:
                      type: string
                      maxLength: 64
                      description: FalseClaim, ForgedAnswer, DoubleNote or FalseSum.
                    id:
                      type: string
                      maxLength: 64
                      description: "`murmur evidence get ID` shows the proof."
                    publicKey:
                      type: string
                      maxLength: 132
                      description: The stake key, in hex.
                    model:
                      type: string
                      maxLength: 253
                      description: Name of the Model.
                  required:
                    - reason
                    - id
                    - publicKey
                    - model
              default:
                observedGeneration: -1
          required:
            - spec
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 52 && self.metadata.name.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
              message: 'metadata.name of a ValidatorNode must be at most 52 characters: lower-case letters, digits and "-", beginning with a letter.'
            - rule: quantity(self.spec.storage.size).compareTo(quantity(oldSelf.spec.storage.size)) >= 0 || (has(oldSelf.status) && has(oldSelf.status.volumeSize) && quantity(self.spec.storage.size).compareTo(quantity(oldSelf.status.volumeSize)) >= 0)
              message: "storage.size can grow but not shrink: keep the present size or ask for more."
              fieldPath: .spec.storage.size
          description: "One validator: a pod, a volume, an identity key and a stake key."
