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
---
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
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: models.murmuration.dev
  labels:
    app.kubernetes.io/name: murmuration
spec:
  group: murmuration.dev
  scope: Namespaced
  names:
    kind: Model
    listKind: ModelList
    plural: models
    singular: model
    shortNames:
      - mdl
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
        - name: Accuracy
          type: string
          jsonPath: .status.servedMetrics.accuracy
          description: of the weights that answer, on the test rows
        - name: Loss
          type: string
          jsonPath: .status.servedMetrics.loss
          description: of the weights that answer, on the test rows
        - name: Divergence
          type: string
          jsonPath: .status.divergence
          description: how far the validators' weights are apart
        - name: Updates
          type: integer
          jsonPath: .status.updates
          description: training updates in the model
        - name: Version
          type: string
          jsonPath: .status.shownVersion
          description: the version that answers, or else the newest
        - name: Replicated
          type: string
          jsonPath: .status.shards.summary
          description: fully replicated shards / all shards
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Checked
          type: date
          jsonPath: .status.heartbeat.time
          description: time since the operator has confirmed these figures; it keeps growing while the operator is away
        - name: To-Target
          type: string
          jsonPath: .status.target.summary
          description: time taken to reach the target, or the estimated time left
          priority: 1
        - name: Served
          type: string
          jsonPath: .status.servedVersion.short
          description: certified version that answers requests for predictions
          priority: 1
        - name: RMSE
          type: string
          jsonPath: .status.servedMetrics.rmse
          description: of the regression model that answers, on the test rows
          priority: 1
        - name: R2
          type: string
          jsonPath: .status.servedMetrics.r2
          description: of the regression model that answers, on the test rows
          priority: 1
        - name: Perplexity
          type: string
          jsonPath: .status.servedMetrics.perplexity
          description: of the language model that answers, on the test rows
          priority: 1
        - name: Download
          type: string
          jsonPath: .status.pretrained.download.summary
          description: progress while validators get a pretrained model
          priority: 1
        - name: Served-Number
          type: integer
          jsonPath: .status.servedVersion.age
          description: number of the version that answers
          priority: 1
        - name: Held-Back
          type: integer
          jsonPath: .status.heldBack.age
          description: number of the version that serving.gate keeps from answering
          priority: 1
        - name: Training-Accuracy
          type: string
          jsonPath: .status.accuracy
          description: of the weights in training; the lowest of all validators
          priority: 1
        - name: Training-Loss
          type: string
          jsonPath: .status.loss
          description: of the weights in training; the mean of all validators
          priority: 1
        - name: Newest
          type: string
          jsonPath: .status.version.short
          description: newest certified version
          priority: 1
      subresources:
        status: {}
      schema:
        openAPIV3Schema:
          type: object
          required:
            - spec
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 52 && self.metadata.name.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
              message: 'metadata.name of a Model must be at most 52 characters: lower-case letters, digits and "-", beginning with a letter.'
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              type: object
              x-kubernetes-validations:
                - rule: "!has(self.architecture) || !has(self.architecture.preset) || self.architecture.preset != 'pegasos' || (has(self.data) && has(self.data.classes) && self.data.classes == 2)"
                  message: "architecture.preset pegasos supports two classes only: set data.classes to 2, or use preset: logistic."
                  fieldPath: .architecture
                - rule: "!has(self.task) || self.task != 'regression' || !has(self.data) || !has(self.data.classes)"
                  message: "data.classes cannot be used with task: regression: remove it."
                  fieldPath: .data.classes
                - rule: "!has(self.learning) || !has(self.learning.validatorSelector) || (has(self.data) || has(self.code))"
                  message: "learning.validatorSelector needs data to train on: remove it, or use serving.validatorSelector."
                  fieldPath: .learning.validatorSelector
                - rule: "!has(self.suspend) || !self.suspend || (has(self.data) || has(self.code))"
                  message: "suspend stops training, and this Model has nothing to train: remove it, or suspend the fleet."
                  fieldPath: .suspend
                - rule: "!(has(self.code) && has(self.code.best)) || has(self.code.best.metric) == (self.code.best.mode != 'last')"
                  message: "code.best needs a metric with the modes min and max, and none with last: correct it."
                  fieldPath: .code.best
                - rule: "!(has(self.code) && has(self.code.best)) || self.code.best.mode != 'last' || !(has(self.learning) && has(self.learning.earlyStopping))"
                  message: "learning.earlyStopping needs a metric, which code.best with the mode last does not compare: remove one of them."
                  fieldPath: .code.best
                - rule: "!has(self.code) || !has(self.data) || (has(self.data.partition) && self.data.partition == 'own' && !(has(self.data.source) && (has(self.data.source.builtin) || has(self.data.source.url) || has(self.data.source.configMap) || has(self.data.source.claim) || has(self.data.source.upload))))"
                  message: "data.source and any data.partition but own cannot be used with code, which reads its own rows on each validator: remove data."
                  fieldPath: .data
                - rule: "!has(self.code) || !(has(self.learning) && has(self.learning.strategy)) || self.learning.strategy == 'gossip'"
                  message: "learning.strategy must be gossip with code: remove it."
                  fieldPath: .learning.strategy
                - rule: "!has(self.code) || !(has(self.task))"
                  message: "task cannot be used with code, which has its own model and rows: remove it."
                  fieldPath: .task
                - rule: "!has(self.code) || !(has(self.data) && has(self.data.schema))"
                  message: "data.schema cannot be used with code, which has its own model and rows: remove it."
                  fieldPath: .data.schema
                - rule: "!has(self.code) || !(has(self.data) && has(self.data.ownFiles))"
                  message: "data.ownFiles cannot be used with code, which has its own model and rows: remove it."
                  fieldPath: .data.ownFiles
                - rule: "!has(self.code) || !(has(self.data) && has(self.data.users))"
                  message: "data.users cannot be used with code, which has its own model and rows: remove it."
                  fieldPath: .data.users
                - rule: "!has(self.code) || !(has(self.learning) && has(self.learning.baseline))"
                  message: "learning.baseline cannot be used with code, which has its own model and rows: remove it."
                  fieldPath: .learning.baseline
                - rule: "!has(self.code) || !(has(self.learning) && has(self.learning.classWeights))"
                  message: "learning.classWeights cannot be used with code, which has its own model and rows: remove it."
                  fieldPath: .learning.classWeights
                - rule: "!has(self.code) || !(has(self.architecture) && has(self.architecture.preset))"
                  message: "architecture.preset cannot be used with code, which has its own model and rows: remove it."
                  fieldPath: .architecture.preset
                - rule: "!has(self.code) || !(has(self.architecture) && has(self.architecture.layers))"
                  message: "architecture.layers cannot be used with code, which has its own model and rows: remove it."
                  fieldPath: .architecture.layers
                - rule: "!has(self.code) || !(has(self.architecture) && has(self.architecture.keras))"
                  message: "architecture.keras cannot be used with code, which has its own model and rows: remove it."
                  fieldPath: .architecture.keras
                - rule: "!has(self.code) || !(has(self.architecture) && has(self.architecture.pretrained))"
                  message: "architecture.pretrained cannot be used with code, which has its own model and rows: remove it."
                  fieldPath: .architecture.pretrained
                - rule: "!has(self.code) || !(has(self.data) && has(self.data.shape))"
                  message: "data.shape cannot be used with code, which has its own model and rows: remove it."
                  fieldPath: .data.shape
                - rule: "!has(self.code) || !(has(self.data) && has(self.data.labels))"
                  message: "data.labels cannot be used with code, which has its own model and rows: remove it."
                  fieldPath: .data.labels
                - rule: "!has(self.code) || !(has(self.data) && has(self.data.label))"
                  message: "data.label cannot be used with code, which has its own model and rows: remove it."
                  fieldPath: .data.label
                - rule: "!has(self.code) || !(has(self.data) && has(self.data.text))"
                  message: "data.text cannot be used with code, which has its own model and rows: remove it."
                  fieldPath: .data.text
                - rule: "!has(self.code) || !(has(self.data) && has(self.data.ignore))"
                  message: "data.ignore cannot be used with code, which has its own model and rows: remove it."
                  fieldPath: .data.ignore
                - rule: "!has(self.code) || !(has(self.data) && has(self.data.keep))"
                  message: "data.keep cannot be used with code, which has its own model and rows: remove it."
                  fieldPath: .data.keep
                - rule: "!has(self.code) || !(has(self.data) && has(self.data.categories))"
                  message: "data.categories cannot be used with code, which has its own model and rows: remove it."
                  fieldPath: .data.categories
                - rule: "!has(self.code) || !(has(self.data) && has(self.data.missing))"
                  message: "data.missing cannot be used with code, which has its own model and rows: remove it."
                  fieldPath: .data.missing
                - rule: "!has(self.code) || !(has(self.data) && has(self.data.missingValues))"
                  message: "data.missingValues cannot be used with code, which has its own model and rows: remove it."
                  fieldPath: .data.missingValues
                - rule: "!has(self.code) || !(has(self.data) && has(self.data.dialect))"
                  message: "data.dialect cannot be used with code, which has its own model and rows: remove it."
                  fieldPath: .data.dialect
                - rule: "!has(self.code) || !(has(self.data) && has(self.data.classes))"
                  message: "data.classes cannot be used with code, which has its own model and rows: remove it."
                  fieldPath: .data.classes
                - rule: "!has(self.code) || !(has(self.data) && has(self.data.scale))"
                  message: "data.scale cannot be used with code, which has its own model and rows: remove it."
                  fieldPath: .data.scale
                - rule: "!has(self.code) || !(has(self.data) && has(self.data.split) && has(self.data.split.validationRows))"
                  message: "data.split.validationRows cannot be used with code, which has its own model and rows: remove it."
                  fieldPath: .data.split.validationRows
                - rule: "!has(self.code) || !(has(self.learning) && has(self.learning.epochs))"
                  message: "learning.epochs cannot be used with code: remove it, and set code.rounds."
                  fieldPath: .learning.epochs
                - rule: "!has(self.code) || !(has(self.learning) && has(self.learning.compression) && has(self.learning.compression.partitions))"
                  message: "learning.compression.partitions cannot be used with code, whose rounds merge all weights: remove it."
                  fieldPath: .learning.compression.partitions
                - rule: "!has(self.code) || !(has(self.learning) && has(self.learning.tokens))"
                  message: "learning.tokens cannot be used with code, whose weights are sent once in each round: remove it."
                  fieldPath: .learning.tokens
                - rule: "!has(self.code) || !(has(self.serving) && has(self.serving.prefixCache))"
                  message: "serving.prefixCache cannot be used with code, which completes no prompts: remove it."
                  fieldPath: .serving.prefixCache
                - rule: "!(has(self.learning) && has(self.learning.target)) || !((!has(self.task) || self.task == 'classification') && !has(self.code)) || (self.learning.target.metric == 'accuracy' || self.learning.target.metric == 'loss' || self.learning.target.metric == 'balancedAccuracy' || self.learning.target.metric == 'f1' || self.learning.target.metric == 'auc')"
                  message: "learning.target.metric does not fit task: classification: set it to one of accuracy, loss, balancedAccuracy, f1, auc, or set task: regression."
                  fieldPath: .learning.target.metric
                - rule: "!(has(self.learning) && has(self.learning.target)) || !((has(self.task) && self.task == 'regression')) || (self.learning.target.metric == 'loss' || self.learning.target.metric == 'rmse' || self.learning.target.metric == 'mae' || self.learning.target.metric == 'r2')"
                  message: "learning.target.metric does not fit task: regression: set it to one of loss, rmse, mae, r2. The default is accuracy."
                  fieldPath: .learning.target.metric
                - rule: "!(has(self.learning) && has(self.learning.target)) || !((has(self.task) && self.task == 'generation')) || (self.learning.target.metric == 'loss' || self.learning.target.metric == 'perplexity')"
                  message: "learning.target.metric does not fit task: generation: set it to one of loss, perplexity. The default is accuracy."
                  fieldPath: .learning.target.metric
                - rule: "!(has(self.learning) && has(self.learning.target)) || !(self.learning.target.metric == 'auc') || !has(self.data) || !has(self.data.classes) || self.data.classes == 2"
                  message: "learning.target.metric auc needs two classes: set it to balancedAccuracy or f1."
                  fieldPath: .learning.target.metric
                - rule: "!(has(self.task) && self.task == 'regression') || !has(self.learning) || !has(self.learning.classWeights)"
                  message: "learning.classWeights cannot be used with task: regression: remove it."
                  fieldPath: .learning.classWeights
                - rule: "!has(self.architecture) || !has(self.architecture.preset) || self.architecture.preset != 'pegasos' || !has(self.learning) || !has(self.learning.optimizer) || !has(self.learning.optimizer.weightDecay)"
                  message: "learning.optimizer.weightDecay cannot be used with preset: pegasos: remove it, and set architecture.lambda."
                  fieldPath: .learning.optimizer.weightDecay
                - rule: (has(self.data) || has(self.code)) || (has(self.architecture) && has(self.architecture.pretrained))
                  message: "data is required: only a model with architecture.pretrained can be served without training."
                  fieldPath: .data
                - rule: (has(self.architecture) && has(self.architecture.pretrained)) || !((has(self.task) && self.task == 'embedding') || (has(self.task) && self.task == 'generation'))
                  message: "task embedding and task generation need a pretrained model: set architecture.pretrained."
                  fieldPath: .task
                - rule: "!(has(self.task) && self.task == 'embedding') || !has(self.data)"
                  message: "data cannot be used with task: embedding, which is not trained: remove it, or set task: classification."
                  fieldPath: .data
                - rule: "!((has(self.architecture) && has(self.architecture.pretrained)) && has(self.architecture.pretrained.lora)) || has(self.data)"
                  message: "architecture.pretrained.lora needs data to train the adapters on: set data, or remove lora."
                  fieldPath: .data
                - rule: "!((has(self.architecture) && has(self.architecture.pretrained)) && has(self.architecture.pretrained.lora)) || !(has(self.learning) && has(self.learning.clip)) || self.learning.clip == 'auto'"
                  message: "learning.clip cannot be used with architecture.pretrained.lora, which has its own checks of received adapters: remove it."
                  fieldPath: .learning.clip
                - rule: "!(has(self.task) && self.task == 'generation') || !has(self.data) || ((has(self.architecture) && has(self.architecture.pretrained)) && has(self.architecture.pretrained.lora))"
                  message: "task: generation is trained with adapters only: set architecture.pretrained.lora to {rank: 8}, or remove data."
                  fieldPath: .architecture
                - rule: "!has(self.data) || !has(self.data.text) || (has(self.architecture) && has(self.architecture.pretrained))"
                  message: "data.text needs a model that reads text: set architecture.pretrained.hub to sentence-transformers/all-MiniLM-L6-v2, for example."
                  fieldPath: .data.text
                - rule: "!(has(self.architecture) && has(self.architecture.pretrained)) || !(has(self.data) && has(self.data.users))"
                  message: "data.users cannot be used with architecture.pretrained: remove it, and give validators their rows with data.partition: own."
                  fieldPath: .data.users
                - rule: "!(has(self.architecture) && has(self.architecture.pretrained)) || !(has(self.data) && has(self.data.scale))"
                  message: "data.scale cannot be used with architecture.pretrained, which prepares its input itself: remove it."
                  fieldPath: .data.scale
                - rule: "!(has(self.architecture) && has(self.architecture.pretrained)) || !(has(self.data) && has(self.data.shape))"
                  message: "data.shape cannot be used with architecture.pretrained, which prepares its input itself: remove it."
                  fieldPath: .data.shape
                - rule: "!(has(self.architecture) && has(self.architecture.pretrained)) || !(has(self.data) && has(self.data.categories))"
                  message: "data.categories cannot be used with architecture.pretrained, which prepares its input itself: remove it."
                  fieldPath: .data.categories
                - rule: "!(has(self.architecture) && has(self.architecture.pretrained)) || !(has(self.data) && has(self.data.words))"
                  message: "data.words cannot be used with architecture.pretrained, which reads the text of data.text alone: remove one of them."
                  fieldPath: .data.words
                - rule: "!(has(self.architecture) && has(self.architecture.pretrained)) || !(has(self.data) && has(self.data.ignore))"
                  message: "data.ignore cannot be used with architecture.pretrained, which reads only the columns of data.text: remove it."
                  fieldPath: .data.ignore
                - rule: "!(has(self.architecture) && has(self.architecture.pretrained)) || !(has(self.data) && has(self.data.source) && has(self.data.source.builtin))"
                  message: "data.source.builtin cannot be used with architecture.pretrained, which reads texts or images: use another source."
                  fieldPath: .data.source.builtin
                - rule: "!(has(self.architecture) && has(self.architecture.pretrained)) || !(has(self.data) && has(self.data.format)) || (self.data.format != 'npz' && self.data.format != 'idx')"
                  message: "data.format npz and idx cannot be used with architecture.pretrained: use a table with texts, or PNG, JPEG or WebP files."
                  fieldPath: .data.format
                - rule: "!(has(self.task) && self.task == 'generation') || !(has(self.data) && has(self.data.label))"
                  message: "data.label cannot be used with task: generation, which has no labels: remove it."
                  fieldPath: .data.label
                - rule: "!(has(self.task) && self.task == 'generation') || !(has(self.data) && has(self.data.labels))"
                  message: "data.labels cannot be used with task: generation, which has no labels: remove it."
                  fieldPath: .data.labels
                - rule: "!(has(self.task) && self.task == 'generation') || !(has(self.data) && has(self.data.classes))"
                  message: "data.classes cannot be used with task: generation, which has no labels: remove it."
                  fieldPath: .data.classes
                - rule: "!(has(self.task) && self.task == 'generation') || !(has(self.data) && has(self.data.classLabels))"
                  message: "data.classLabels cannot be used with task: generation, which has no labels: remove it."
                  fieldPath: .data.classLabels
                - rule: "!(has(self.task) && self.task == 'generation') || !(has(self.learning) && has(self.learning.classWeights))"
                  message: "learning.classWeights cannot be used with task: generation, which has no labels: remove it."
                  fieldPath: .learning.classWeights
                - rule: "!(has(self.task) && self.task == 'generation') || !(has(self.data) && has(self.data.missing))"
                  message: "data.missing cannot be used with task: generation, which takes texts as they are: remove it."
                  fieldPath: .data.missing
                - rule: "!(has(self.task) && self.task == 'generation') || !(has(self.data) && has(self.data.missingValues))"
                  message: "data.missingValues cannot be used with task: generation, which takes texts as they are: remove it."
                  fieldPath: .data.missingValues
                - rule: "!(has(self.task) && self.task == 'generation') || !(has(self.data) && has(self.data.partition)) || self.data.partition != 'byLabel'"
                  message: "data.partition byLabel cannot be used with task: generation, which has no labels: set it to iid or own."
                  fieldPath: .data.partition
                - rule: "!((has(self.architecture) && has(self.architecture.pretrained)) && !has(self.data)) || !(has(self.learning) && has(self.learning.target))"
                  message: "learning.target cannot be used without data, since nothing is trained: remove it."
                  fieldPath: .learning.target
                - rule: "!((has(self.architecture) && has(self.architecture.pretrained)) && !has(self.data)) || !(has(self.learning) && has(self.learning.earlyStopping))"
                  message: "learning.earlyStopping cannot be used without data, since nothing is trained: remove it."
                  fieldPath: .learning.earlyStopping
                - rule: "!((has(self.architecture) && has(self.architecture.pretrained)) && !has(self.data)) || !(has(self.learning) && has(self.learning.classWeights))"
                  message: "learning.classWeights cannot be used without data, since nothing is trained: remove it."
                  fieldPath: .learning.classWeights
                - rule: "!((has(self.architecture) && has(self.architecture.pretrained)) && !has(self.data)) || !(has(self.learning) && has(self.learning.resumeFrom))"
                  message: "learning.resumeFrom cannot be used without data, since nothing is trained: remove it."
                  fieldPath: .learning.resumeFrom
                - rule: "!((has(self.architecture) && has(self.architecture.pretrained)) && !has(self.data)) || !(has(self.architecture) && has(self.architecture.from))"
                  message: "architecture.from cannot be used without data, since nothing is trained: remove it."
                  fieldPath: .architecture.from
                - rule: "!((has(self.architecture) && has(self.architecture.pretrained)) && !has(self.data)) || !(has(self.backup))"
                  message: "backup cannot be used without data, since nothing is trained: remove it."
                  fieldPath: .backup
                - rule: "!((has(self.architecture) && has(self.architecture.pretrained)) && !has(self.data)) || !(has(self.serving) && has(self.serving.version)) || self.serving.version == 'best' || self.serving.version == 'latest'"
                  message: "serving.version cannot name a version without data, since there is only the pretrained model: remove it."
                  fieldPath: .serving.version
                - rule: "!(!(has(self.architecture) && has(self.architecture.pretrained) && has(self.architecture.pretrained.lora))) || !(has(self.learning) && has(self.learning.epochs))"
                  message: "learning.epochs cannot be used without architecture.pretrained.lora: remove it."
                  fieldPath: .learning.epochs
                - rule: "!(!(has(self.architecture) && has(self.architecture.pretrained) && has(self.architecture.pretrained.lora))) || !(has(self.learning) && has(self.learning.gradientAccumulationSteps))"
                  message: "learning.gradientAccumulationSteps cannot be used without architecture.pretrained.lora: remove it."
                  fieldPath: .learning.gradientAccumulationSteps
                - rule: "!(!(has(self.architecture) && has(self.architecture.pretrained) && has(self.architecture.pretrained.lora))) || !(has(self.learning) && has(self.learning.optimizer) && has(self.learning.optimizer.schedule))"
                  message: "learning.optimizer.schedule cannot be used without architecture.pretrained.lora: remove it."
                  fieldPath: .learning.optimizer.schedule
                - rule: "!(!(has(self.architecture) && has(self.architecture.pretrained) && has(self.architecture.pretrained.lora))) || !(has(self.learning) && has(self.learning.optimizer) && has(self.learning.optimizer.warmupSteps))"
                  message: "learning.optimizer.warmupSteps cannot be used without architecture.pretrained.lora: remove it."
                  fieldPath: .learning.optimizer.warmupSteps
                - rule: "!(!(has(self.architecture) && has(self.architecture.pretrained) && has(self.architecture.pretrained.lora))) || !(has(self.learning) && has(self.learning.optimizer) && has(self.learning.optimizer.nesterov))"
                  message: "learning.optimizer.nesterov cannot be used without architecture.pretrained.lora: remove it."
                  fieldPath: .learning.optimizer.nesterov
                - rule: "!(!(has(self.task) && self.task == 'generation')) || !(has(self.architecture) && has(self.architecture.pretrained) && has(self.architecture.pretrained.lora) && has(self.architecture.pretrained.lora.maxLength))"
                  message: "architecture.pretrained.lora.maxLength cannot be used without task: generation, since an encoder has a length of its own: remove it."
                  fieldPath: .architecture.pretrained.lora.maxLength
                - rule: "!(!(has(self.task) && self.task == 'generation')) || !(has(self.data) && has(self.data.tokenization))"
                  message: "data.tokenization cannot be used without task: generation: remove it."
                  fieldPath: .data.tokenization
                - rule: "!(!(has(self.task) && self.task == 'generation')) || !(has(self.architecture) && has(self.architecture.pretrained) && has(self.architecture.pretrained.chatTemplate))"
                  message: "architecture.pretrained.chatTemplate cannot be used without task: generation: remove it."
                  fieldPath: .architecture.pretrained.chatTemplate
                - rule: "!(!(has(self.architecture) && has(self.architecture.pretrained) && has(self.architecture.pretrained.lora))) || !(has(self.architecture) && has(self.architecture.pretrained) && has(self.architecture.pretrained.adapter) && has(self.architecture.pretrained.adapter.upload))"
                  message: "architecture.pretrained.adapter.upload cannot be used without architecture.pretrained.lora, since only validators that train take uploads: use hub or claim."
                  fieldPath: .architecture.pretrained.adapter.upload
                - rule: "!(has(self.learning) && has(self.learning.privacy)) || !(has(self.learning) && has(self.learning.gradientAccumulationSteps))"
                  message: "learning.gradientAccumulationSteps cannot be used with learning.privacy, whose samplingRate replaces it: remove it."
                  fieldPath: .learning.gradientAccumulationSteps
                - rule: "!((has(self.data) && has(self.data.partition)) && self.data.partition == 'own') || !(has(self.learning) && has(self.learning.epochs))"
                  message: "learning.epochs cannot be used with data.partition: own, where no validator knows all rows: set learning.earlyStopping instead."
                  fieldPath: .learning.epochs
                - rule: "!((has(self.learning) && has(self.learning.strategy)) && self.learning.strategy != 'gossip') || !(has(self.learning) && has(self.learning.epochs))"
                  message: "learning.epochs cannot be used with another strategy than gossip: remove one of them."
                  fieldPath: .learning.epochs
                - rule: "!(!(has(self.learning) && has(self.learning.epochs)) && !(has(self.learning) && has(self.learning.privacy))) || !(has(self.learning) && has(self.learning.optimizer) && has(self.learning.optimizer.schedule))"
                  message: "learning.optimizer.schedule cannot be used without a last step: set learning.epochs, or use decaySteps."
                  fieldPath: .learning.optimizer.schedule
                - rule: "!(has(self.learning) && has(self.learning.optimizer) && has(self.learning.optimizer.schedule)) || !(has(self.learning) && has(self.learning.optimizer) && has(self.learning.optimizer.decaySteps))"
                  message: "learning.optimizer.decaySteps cannot be used with learning.optimizer.schedule: remove one of them."
                  fieldPath: .learning.optimizer.decaySteps
                - rule: "!((has(self.architecture) && has(self.architecture.pretrained) && has(self.architecture.pretrained.lora) && has(self.architecture.pretrained.lora.quantizedBase)) && self.architecture.pretrained.lora.quantizedBase) || !(has(self.learning) && has(self.learning.audit))"
                  message: "learning.audit cannot be used with architecture.pretrained.lora.quantizedBase, which has no exact arithmetic: remove one of them."
                  fieldPath: .learning.audit
                - rule: "!((has(self.architecture) && has(self.architecture.pretrained) && has(self.architecture.pretrained.lora) && has(self.architecture.pretrained.lora.quantizedBase)) && self.architecture.pretrained.lora.quantizedBase) || (has(self.architecture) && has(self.architecture.pretrained) && has(self.architecture.pretrained.quantize))"
                  message: "architecture.pretrained.lora.quantizedBase needs architecture.pretrained.quantize: set it to int8 or int4."
                  fieldPath: .architecture
                - rule: "!(has(self.architecture) && has(self.architecture.pretrained) && has(self.architecture.pretrained.adapter)) || !has(self.pipeline) || (has(self.task) && self.task == 'generation')"
                  message: "pipeline runs architecture.pretrained.adapter only with task: generation: remove one of them."
                  fieldPath: .pipeline
                - rule: "!(has(self.architecture) && has(self.architecture.pretrained) && has(self.architecture.pretrained.adapter)) || (has(self.architecture) && has(self.architecture.pretrained) && has(self.architecture.pretrained.lora)) || (has(self.task) && self.task == 'generation') || (has(self.task) && self.task == 'embedding')"
                  message: "architecture.pretrained.adapter brings no head for labels: set data and architecture.pretrained.lora to train one, or set task to generation or embedding."
                  fieldPath: .architecture
                - rule: "!(has(self.data) && !(has(self.data.source) && (has(self.data.source.builtin) || has(self.data.source.url) || has(self.data.source.configMap) || has(self.data.source.claim) || has(self.data.source.upload)))) || !(has(self.data) && has(self.data.partition)) || self.data.partition != 'own' || (has(self.data) && has(self.data.schema)) || (has(self.task) && self.task == 'generation') || has(self.code)"
                  message: "data.schema is required without data.source, so that all validators encode their rows alike: murmur data FILE --schema suggests one."
                  fieldPath: .data.schema
                - rule: "!(has(self.data) && has(self.data.schema)) || (!has(self.task) || self.task == 'classification') == has(self.data.schema.classes)"
                  message: "data.schema.classes is required with task: classification and must not be set otherwise: list the classes, or change task."
                  fieldPath: .data.schema
                - rule: "!(has(self.data) && has(self.data.schema)) || (has(self.task) && self.task == 'regression') == has(self.data.schema.target)"
                  message: "data.schema.target is required with task: regression and must not be set otherwise: set its offset and factor, or change task."
                  fieldPath: .data.schema
                - rule: "!(has(self.data) && has(self.data.schema)) || (has(self.architecture) && has(self.architecture.pretrained)) || has(self.data.schema.columns) || has(self.data.shape)"
                  message: "data.schema.columns is required for a table: list the columns. For images and arrays, set data.shape."
                  fieldPath: .data.schema
                - rule: "!(has(self.data) && has(self.data.schema) && has(self.data.schema.classes)) || !has(self.data.classes) || self.data.classes == size(self.data.schema.classes)"
                  message: "data.classes must be the number of data.schema.classes: correct or remove it."
                  fieldPath: .data.classes
                - rule: "!(has(self.data) && has(self.data.schema) && has(self.data.schema.columns)) || (has(self.data.missing) && self.data.missing == 'fill') || self.data.schema.columns.all(c, !has(c.fill))"
                  message: "data.schema.columns.fill has no effect without data.missing: fill: set that, or remove the fill values."
                  fieldPath: .data.missing
                - rule: "!(has(self.data) && has(self.data.schema) && has(self.data.schema.columns)) || ((has(self.architecture) && has(self.architecture.preset)) && self.architecture.preset == 'tabular') || (has(self.architecture) && has(self.architecture.from)) || self.data.schema.columns.all(c, !has(c.bins))"
                  message: "data.schema.columns.bins requires architecture.preset: tabular: set that, or remove the bins."
                  fieldPath: .data.schema
                - rule: "!(has(self.data) && has(self.data.schema)) || !((has(self.architecture) && has(self.architecture.preset)) && self.architecture.preset == 'tabular') || (has(self.data.schema.columns) && self.data.schema.columns.all(c, has(c.bins) || has(c.factor) || has(c.categories) || (has(c.kind) && c.kind == 'boolean')))"
                  message: "data.schema.columns needs bins or a factor for each number and date with preset: tabular: murmur data FILE --schema suggests them."
                  fieldPath: .data.schema
                - rule: "!(has(self.data) && has(self.data.schema) && has(self.data.schema.columns)) || !((has(self.data) && has(self.data.columnEncoding)) && self.data.columnEncoding == 'extended') || self.data.schema.columns.all(c, !has(c.fill))"
                  message: "data.schema.columns.fill cannot be used with data.columnEncoding: extended, in which being empty is a value: remove the fill values."
                  fieldPath: .data.schema
                - rule: "!(has(self.data) && has(self.data.schema) && has(self.data.schema.target) && has(self.data.schema.target.nonNegative)) || ((has(self.data) && has(self.data.columnEncoding)) && self.data.columnEncoding == 'extended')"
                  message: "data.schema.target.nonNegative requires data.columnEncoding: extended: set that, or remove it."
                  fieldPath: .data.schema
                - rule: "!(has(self.data) && has(self.data.columnEncoding)) || !((has(self.architecture) && has(self.architecture.pretrained)) || has(self.code))"
                  message: "data.columnEncoding cannot be used with architecture.pretrained or code, which take no encoded columns: remove it."
                  fieldPath: .data.columnEncoding
                - rule: "!(has(self.data) && has(self.data.words)) || ((has(self.data) && has(self.data.columnEncoding)) && self.data.columnEncoding == 'extended')"
                  message: "data.words requires data.columnEncoding: extended: set that, or remove it."
                  fieldPath: .data.words
                - rule: "!(has(self.data) && has(self.data.schema)) || !(has(self.data) && has(self.data.words))"
                  message: "data.words cannot be used with data.schema, since versions would list words that no owner has reviewed: remove it."
                  fieldPath: .data.words
                - rule: "!(has(self.data) && has(self.data.schema) && has(self.data.schema.columns)) || !(has(self.data) && has(self.data.scale))"
                  message: "data.scale cannot be used with data.schema.columns, which replaces it: remove it."
                  fieldPath: .data.scale
                - rule: "!(has(self.data) && has(self.data.schema) && has(self.data.schema.columns)) || !(has(self.data) && has(self.data.categories))"
                  message: "data.categories cannot be used with data.schema.columns, which replaces it: remove it."
                  fieldPath: .data.categories
                - rule: "!(has(self.data) && has(self.data.schema) && has(self.data.schema.columns)) || !(has(self.data) && has(self.data.ignore))"
                  message: "data.ignore cannot be used with data.schema.columns, which replaces it: remove it."
                  fieldPath: .data.ignore
                - rule: "!(has(self.data) && has(self.data.schema) && has(self.data.schema.columns)) || !(has(self.architecture) && has(self.architecture.pretrained))"
                  message: "architecture.pretrained cannot be used with data.schema.columns, since it reads texts or images: remove the columns."
                  fieldPath: .architecture.pretrained
                - rule: "!(has(self.data) && has(self.data.schema)) || !(has(self.task) && self.task == 'generation')"
                  message: "data.schema cannot be used with task: generation, which has neither columns nor labels: remove it."
                  fieldPath: .data.schema
                - rule: "!(has(self.architecture) && has(self.architecture.pretrained) && has(self.architecture.pretrained.lora)) || !(has(self.learning) && has(self.learning.baseline)) || !self.learning.baseline"
                  message: "learning.baseline cannot be used with architecture.pretrained.lora, since a second adapter would double the cost: remove it."
                  fieldPath: .learning.baseline
                - rule: "!(has(self.data) && has(self.data.split) && has(self.data.split.group)) || !(has(self.data) && has(self.data.split) && has(self.data.split.time))"
                  message: "data.split.time cannot be used with data.split.group: remove one of them."
                  fieldPath: .data.split.time
                - rule: "!((has(self.data) && has(self.data.split) && has(self.data.split.given)) && self.data.split.given) || !(has(self.data) && has(self.data.split) && has(self.data.split.group))"
                  message: "data.split.group cannot be used with data.split.given: remove one of them."
                  fieldPath: .data.split.group
                - rule: "!((has(self.data) && has(self.data.split) && has(self.data.split.given)) && self.data.split.given) || !(has(self.data) && has(self.data.split) && has(self.data.split.time))"
                  message: "data.split.time cannot be used with data.split.given: remove one of them."
                  fieldPath: .data.split.time
                - rule: "!(has(self.task) && self.task == 'generation') || !(has(self.data) && has(self.data.split) && has(self.data.split.group))"
                  message: "data.split.group cannot be used with task: generation: remove it."
                  fieldPath: .data.split.group
                - rule: "!(has(self.task) && self.task == 'generation') || !(has(self.data) && has(self.data.split) && has(self.data.split.time))"
                  message: "data.split.time cannot be used with task: generation: remove it."
                  fieldPath: .data.split.time
                - rule: "!(has(self.task) && self.task == 'generation') || !((has(self.data) && has(self.data.split) && has(self.data.split.given)) && self.data.split.given)"
                  message: "data.split.given cannot be used with task: generation: remove it."
                  fieldPath: .data.split.given
                - rule: "!(has(self.code)) || !(has(self.data) && has(self.data.split) && has(self.data.split.group))"
                  message: "data.split.group cannot be used with code, which has its own model and rows: remove it."
                  fieldPath: .data.split.group
                - rule: "!(has(self.code)) || !(has(self.data) && has(self.data.split) && has(self.data.split.time))"
                  message: "data.split.time cannot be used with code, which has its own model and rows: remove it."
                  fieldPath: .data.split.time
                - rule: "!(has(self.code)) || !((has(self.data) && has(self.data.split) && has(self.data.split.given)) && self.data.split.given)"
                  message: "data.split.given cannot be used with code, which has its own model and rows: remove it."
                  fieldPath: .data.split.given
                - rule: "!(has(self.data) && has(self.data.users)) || !(has(self.data) && has(self.data.split) && has(self.data.split.group))"
                  message: "data.split.group cannot be used with data.users, who could send rows that belong with the held-out ones: remove one of them."
                  fieldPath: .data.split.group
                - rule: "!(has(self.data) && has(self.data.users)) || !(has(self.data) && has(self.data.split) && has(self.data.split.time))"
                  message: "data.split.time cannot be used with data.users, who could send rows that belong with the held-out ones: remove one of them."
                  fieldPath: .data.split.time
                - rule: "!(has(self.data) && has(self.data.users)) || !((has(self.data) && has(self.data.split) && has(self.data.split.given)) && self.data.split.given)"
                  message: "data.split.given cannot be used with data.users, who could send rows that belong with the held-out ones: remove one of them."
                  fieldPath: .data.split.given
                - rule: "!(has(self.learning) && has(self.learning.privacy)) || !(has(self.data) && has(self.data.split) && has(self.data.split.group))"
                  message: "data.split.group cannot be used with learning.privacy, since one row could then decide whether many others are trained on: remove one of them."
                  fieldPath: .data.split.group
                - rule: "!(has(self.learning) && has(self.learning.privacy)) || !(has(self.data) && has(self.data.split) && has(self.data.split.time))"
                  message: "data.split.time cannot be used with learning.privacy, since one row could then decide whether many others are trained on: remove one of them."
                  fieldPath: .data.split.time
                - rule: "!((has(self.data) && has(self.data.partition)) && self.data.partition == 'own' && (has(self.data.source) && (has(self.data.source.builtin) || has(self.data.source.url) || has(self.data.source.configMap) || has(self.data.source.claim) || has(self.data.source.upload)))) || !(has(self.data) && has(self.data.split) && has(self.data.split.time))"
                  message: "data.split.time cannot be used with both data.source and data.partition: own, since own rows may be newer than the held-out ones: remove it, or remove data.source and set data.schema."
                  fieldPath: .data.split.time
                - rule: "!(has(self.data) && has(self.data.labels)) || !((has(self.data) && has(self.data.split) && has(self.data.split.given)) && self.data.split.given)"
                  message: "data.split.given cannot be used with data.labels, which has the labels of one file only: remove one of them."
                  fieldPath: .data.split.given
                - rule: "!((has(self.data) && has(self.data.source) && has(self.data.source.url)) && !self.data.source.url.matches('^http|[.](zip|tar|tgz|gz)$')) || !((has(self.data) && has(self.data.split) && has(self.data.split.given)) && self.data.split.given)"
                  message: "data.split.given cannot be used with a folder in a bucket or on a hub, of which only the training files are read: name a zip or tar file."
                  fieldPath: .data.split.given
                - rule: "!(has(self.learning) && has(self.learning.privacy)) || !(!has(self.code) && (!has(self.data) || !has(self.data.partition) || self.data.partition != 'own'))"
                  message: "learning.privacy needs data.partition: own, since the rows of data.source are public: set it, and give validators the private rows in spec.data."
                  fieldPath: .learning.privacy
                - rule: "!(has(self.learning) && has(self.learning.privacy)) || !(!has(self.code) && has(self.data) && !(has(self.data.source) && (has(self.data.source.builtin) || has(self.data.source.url) || has(self.data.source.configMap) || has(self.data.source.claim) || has(self.data.source.upload))))"
                  message: "data.probe: own cannot be used with learning.privacy, since merges, votes and metrics would reveal those rows: set data.source to public rows."
                  fieldPath: .data.source
                - rule: "!(has(self.learning) && has(self.learning.privacy)) || !(has(self.code) && has(self.learning.weighByRows) && self.learning.weighByRows)"
                  message: "learning.weighByRows cannot be used with learning.privacy, which hides the number of rows: remove it."
                  fieldPath: .learning.weighByRows
                - rule: "!(has(self.learning) && has(self.learning.privacy)) || !(has(self.learning.baseline) && self.learning.baseline)"
                  message: "learning.baseline cannot be used with learning.privacy, since its metrics come from training without noise: remove it."
                  fieldPath: .learning.baseline
                - rule: "!(has(self.learning) && has(self.learning.privacy)) || !(has(self.data) && has(self.data.users))"
                  message: "data.users cannot be used with learning.privacy, since users train without noise: remove it."
                  fieldPath: .data.users
                - rule: "!(has(self.learning) && has(self.learning.privacy)) || !(has(self.architecture) && ((has(self.architecture.layers) && self.architecture.layers.exists(l, l.class_name == 'BatchNormalization')) || (has(self.architecture.keras) && self.architecture.keras.contains('\"BatchNormalization\"'))))"
                  message: "BatchNormalization cannot be used with learning.privacy, since it mixes the rows of a batch: use LayerNormalization."
                  fieldPath: .architecture
                - rule: "!(has(self.learning) && has(self.learning.privacy)) || !(has(self.learning.strategy) && self.learning.strategy != 'gossip')"
                  message: "learning.strategy must be gossip with learning.privacy, since the others need steps in every round: remove it."
                  fieldPath: .learning.strategy
                - rule: "!(has(self.learning) && has(self.learning.privacy)) || !(has(self.learning.batchSize) && self.learning.batchSize != 32)"
                  message: "learning.batchSize cannot be used with learning.privacy: remove it, and set learning.privacy.samplingRate."
                  fieldPath: .learning.batchSize
                - rule: "!((has(self.learning) && has(self.learning.weighByRows)) && self.learning.weighByRows) || has(self.code) || ((has(self.data) && has(self.data.partition)) && self.data.partition == 'own' && (!has(self.learning.strategy) || self.learning.strategy == 'gossip') && !has(self.learning.privacy))"
                  message: "learning.weighByRows needs data.partition: own and strategy: gossip, and cannot be used with learning.privacy, which hides the number of rows: remove it."
                  fieldPath: .learning.weighByRows
                - rule: "!(has(self.learning) && has(self.learning.clip)) || self.learning.clip != 'curvature' || !has(self.code)"
                  message: "learning.clip cannot be curvature with code, whose rounds have their own checks: remove it."
                  fieldPath: .learning.clip
                - rule: "!(has(self.learning) && has(self.learning.clip)) || self.learning.clip != 'curvature' || has(self.code) || ((has(self.data) && has(self.data.partition)) && self.data.partition != 'iid')"
                  message: "learning.clip cannot be curvature unless data.partition is byLabel or own, since models are clipped otherwise: remove it."
                  fieldPath: .learning.clip
                - rule: "!(has(self.learning) && has(self.learning.clip)) || self.learning.clip != 'curvature' || ((!has(self.learning.strategy) || self.learning.strategy == 'gossip') && !(has(self.learning) && has(self.learning.compression) && has(self.learning.compression.partitions)))"
                  message: "learning.clip cannot be curvature with compression.partitions or a strategy other than gossip, since it compares whole models of equal peers: remove it."
                  fieldPath: .learning.clip
                - rule: "!(has(self.learning) && has(self.learning.commonRounds)) || (has(self.data) || has(self.code))"
                  message: "learning.commonRounds needs data or code to train with: remove it."
                  fieldPath: .learning.commonRounds
                - rule: "!(has(self.learning) && has(self.learning.commonRounds)) || !has(self.learning.strategy) || self.learning.strategy == 'gossip'"
                  message: "learning.commonRounds can only be used with strategy: gossip: remove it, or remove learning.strategy."
                  fieldPath: .learning.commonRounds
                - rule: "!(has(self.learning) && has(self.learning.commonRounds)) || !has(self.learning.clip) || self.learning.clip != 'curvature'"
                  message: "learning.commonRounds cannot be used with learning.clip: curvature, by which each validator judges alone: remove one of them."
                  fieldPath: .learning.commonRounds
                - rule: "!((has(self.learning) && has(self.learning.secureSum)) && self.learning.secureSum) || ((has(self.learning) && has(self.learning.commonRounds)) || has(self.code) || (((has(self.data) && has(self.data.partition)) && self.data.partition == 'own') && !((has(self.learning) && has(self.learning.strategy)) || (has(self.learning) && has(self.learning.merge)) || (has(self.learning) && has(self.learning.peers)) || (has(self.learning) && has(self.learning.fanout)) || (has(self.learning) && has(self.learning.tokens)) || (has(self.learning) && has(self.learning.compression) && has(self.learning.compression.partitions)) || (has(self.learning) && has(self.learning.epochs)) || (has(self.learning) && has(self.learning.audit)) || (has(self.learning) && has(self.learning.workers)) || ((has(self.learning) && has(self.learning.clip)) && self.learning.clip == \"curvature\") || (has(self.pipeline)) || (has(self.data) && has(self.data.users)))))"
                  message: "learning.secureSum needs learning.commonRounds: set it to {}."
                  fieldPath: .learning.secureSum
                - rule: "!(has(self.learning) && has(self.learning.compression) && has(self.learning.compression.bits)) || self.learning.compression.bits != 4 || (((has(self.learning) && has(self.learning.commonRounds)) || has(self.code) || (((has(self.data) && has(self.data.partition)) && self.data.partition == 'own') && !((has(self.learning) && has(self.learning.strategy)) || (has(self.learning) && has(self.learning.merge)) || (has(self.learning) && has(self.learning.peers)) || (has(self.learning) && has(self.learning.fanout)) || (has(self.learning) && has(self.learning.tokens)) || (has(self.learning) && has(self.learning.compression) && has(self.learning.compression.partitions)) || (has(self.learning) && has(self.learning.epochs)) || (has(self.learning) && has(self.learning.audit)) || (has(self.learning) && has(self.learning.workers)) || ((has(self.learning) && has(self.learning.clip)) && self.learning.clip == \"curvature\") || (has(self.pipeline)) || (has(self.data) && has(self.data.users))))) && !((has(self.learning) && has(self.learning.secureSum)) && self.learning.secureSum))"
                  message: "learning.compression.bits can be 4 only in common rounds without learning.secureSum: remove it."
                  fieldPath: .learning.compression.bits
                - rule: "!((has(self.learning) && has(self.learning.commonRounds) && has(self.learning.commonRounds.asynchronous)) && self.learning.commonRounds.asynchronous) || !((has(self.learning) && has(self.learning.secureSum)) && self.learning.secureSum)"
                  message: "learning.commonRounds.asynchronous cannot be used with learning.secureSum, since a repeated change could be told from the sums: remove one of them."
                  fieldPath: .learning.commonRounds.asynchronous
                - rule: "!((has(self.learning) && has(self.learning.commonRounds) && has(self.learning.commonRounds.asynchronous)) && self.learning.commonRounds.asynchronous) || !(has(self.learning) && has(self.learning.privacy))"
                  message: "learning.commonRounds.asynchronous cannot be used with learning.privacy, since being late would reveal the number of rows: remove one of them."
                  fieldPath: .learning.commonRounds.asynchronous
                - rule: "!(has(self.learning) && has(self.learning.commonRounds)) || !(has(self.learning) && has(self.learning.tokens))"
                  message: "learning.tokens cannot be used with learning.commonRounds, where weights are sent once in each round: remove one of them."
                  fieldPath: .learning.tokens
                - rule: "!(has(self.learning) && has(self.learning.commonRounds)) || !(has(self.learning) && has(self.learning.compression) && has(self.learning.compression.partitions))"
                  message: "learning.compression.partitions cannot be used with learning.commonRounds, which averages all weights: remove one of them."
                  fieldPath: .learning.compression.partitions
                - rule: "!(has(self.learning) && has(self.learning.commonRounds)) || !(has(self.learning) && has(self.learning.epochs))"
                  message: "learning.epochs cannot be used with learning.commonRounds, whose members end together: set learning.earlyStopping instead."
                  fieldPath: .learning.epochs
                - rule: "!(has(self.learning) && has(self.learning.commonRounds)) || !(has(self.data) && has(self.data.users))"
                  message: "data.users cannot be used with learning.commonRounds, whose members are only validators: remove one of them."
                  fieldPath: .data.users
                - rule: "!((has(self.learning) && has(self.learning.secureSum)) && self.learning.secureSum) || !(has(self.learning) && has(self.learning.commonRounds) && has(self.learning.commonRounds.maxShare))"
                  message: "learning.commonRounds.maxShare cannot be used with learning.secureSum, which hides the share of each owner: remove it. For equal shares, set learning.weighByRows: false."
                  fieldPath: .learning.commonRounds.maxShare
                - rule: "!((has(self.learning) && has(self.learning.skipAbsentOwners)) && self.learning.skipAbsentOwners) || ((has(self.learning) && has(self.learning.secureSum)) && self.learning.secureSum)"
                  message: "learning.skipAbsentOwners needs learning.secureSum, since other common rounds go on with a quorum anyway: remove it."
                  fieldPath: .learning.skipAbsentOwners
                - rule: "!((has(self.learning) && has(self.learning.skipAbsentOwners)) && self.learning.skipAbsentOwners) || (has(self.learning) && has(self.learning.privacy))"
                  message: "learning.skipAbsentOwners needs learning.privacy, since sums with and without an owner show its change: set that, or remove it."
                  fieldPath: .learning.skipAbsentOwners
                - rule: "!has(self.learning) || !has(self.learning.audit) || (has(self.data) || has(self.code))"
                  message: "learning.audit needs data, since it audits training: set data, or remove learning.audit."
                  fieldPath: .learning.audit
                - rule: "!(has(self.learning) && has(self.learning.workers)) || (has(self.data) || has(self.code))"
                  message: "learning.workers needs data, since workers only train: set data, or remove it."
                  fieldPath: .learning.workers
                - rule: "!(has(self.learning) && has(self.learning.workers)) || !has(self.learning.strategy) || self.learning.strategy == 'gossip'"
                  message: "learning.workers cannot be used with this strategy: set learning.strategy to gossip."
                  fieldPath: .learning.workers
                - rule: "!(has(self.learning) && has(self.learning.workers)) || !(has(self.data) && has(self.data.partition)) || self.data.partition != 'own'"
                  message: "learning.workers cannot be used with data.partition: own, whose rows never leave their validator: remove one of them."
                  fieldPath: .learning.workers
                - rule: "!(has(self.learning) && has(self.learning.workers)) || !(has(self.data) && has(self.data.users))"
                  message: "learning.workers cannot be used with data.users, since workers would see the rows of users: remove one of them."
                  fieldPath: .learning.workers
                - rule: "!(has(self.learning) && has(self.learning.workers)) || !(has(self.architecture) && has(self.architecture.pretrained) && has(self.architecture.pretrained.tokenSecretRef))"
                  message: "learning.workers cannot be used with architecture.pretrained.tokenSecretRef, since workers would get a base that is not public: remove one of them."
                  fieldPath: .learning.workers
                - rule: "!(has(self.learning) && has(self.learning.workers)) || !(has(self.serving) && has(self.serving.version)) || self.serving.version != 'latest' || has(self.learning.earlyStopping) || (has(self.data) && has(self.data.split) && has(self.data.split.validationRows))"
                  message: "learning.workers needs validation rows to check results: set serving.version to best, or set data.split.validationRows."
                  fieldPath: .learning.workers
                - rule: "!(has(self.learning) && has(self.learning.workers)) || self.learning.workers.admit != 'Enlisted' || !(has(self.learning) && has(self.learning.validatorSelector))"
                  message: "learning.workers cannot be Enlisted with learning.validatorSelector, since a quorum must be able to replay a forgery: remove it, or set admit to Invited."
                  fieldPath: .learning.workers
                - rule: "!(has(self.learning) && has(self.learning.workers)) || self.learning.workers.admit != 'Enlisted' || !(has(self.architecture) && has(self.architecture.pretrained) && has(self.architecture.pretrained.lora) && has(self.architecture.pretrained.lora.quantizedBase)) || !self.architecture.pretrained.lora.quantizedBase"
                  message: "learning.workers cannot be Enlisted with lora.quantizedBase, on which honest results differ too much: remove it, or set admit to Invited."
                  fieldPath: .learning.workers
                - rule: "!(has(self.learning) && has(self.learning.workers)) || self.learning.workers.admit != 'Enlisted' || !(has(self.learning) && has(self.learning.batchSize)) || self.learning.batchSize <= 4000"
                  message: "learning.workers cannot be Enlisted with batches that are too large for a deposit: set learning.batchSize to at most 4000."
                  fieldPath: .learning.workers
                - rule: "!(has(self.serving) && has(self.serving.receipts) && self.serving.receipts == 'always') || !has(self.serving.version) || self.serving.version != 'latest'"
                  message: "serving.receipts always cannot be used with serving.version latest, since only certified versions give receipts: set serving.version to best."
                  fieldPath: .serving.receipts
                - rule: "!((has(self.serving) && has(self.serving.gate)) && (!has(self.serving.gate.enabled) || self.serving.gate.enabled)) || !has(self.serving.version) || self.serving.version != 'latest'"
                  message: "serving.gate cannot be used with serving.version latest, since the weights in training pass no gate: remove one of them."
                  fieldPath: .serving.gate
                - rule: "!(has(self.serving) && has(self.serving.gate)) || (has(self.data) || has(self.code))"
                  message: "serving.gate needs data, since a Model without data has only one version: remove it."
                  fieldPath: .serving.gate
                - rule: "!has(self.pipeline) || (has(self.architecture) && has(self.architecture.pretrained))"
                  message: "pipeline needs a transformer: set architecture.pretrained, or remove pipeline."
                  fieldPath: .pipeline
                - rule: "!has(self.pipeline) || !has(self.data) || (has(self.task) && self.task == 'generation')"
                  message: "pipeline trains only task: generation. Remove data to serve an encoder as it is, or remove pipeline."
                  fieldPath: .pipeline
                - rule: "!((has(self.learning) && has(self.learning.privacy)) && (has(self.pipeline)))"
                  message: "learning.privacy cannot be used with pipeline, whose stages see the activations of single rows: remove one of them."
                  fieldPath: .learning.privacy
                - rule: "!((has(self.learning) && has(self.learning.audit)) && (has(self.pipeline)))"
                  message: "learning.audit cannot be used with pipeline, since no validator can repeat a step alone: remove one of them."
                  fieldPath: .learning.audit
                - rule: "!((has(self.serving) && has(self.serving.receipts)) && self.serving.receipts == 'always' && (has(self.pipeline)))"
                  message: "serving.receipts cannot be always with pipeline, since no validator computes a whole answer: remove one of them."
                  fieldPath: .serving.receipts
                - rule: "!((has(self.serving) && has(self.serving.receipts)) && self.serving.receipts == 'always' && (has(self.architecture) && has(self.architecture.pretrained) && has(self.architecture.pretrained.quantize)))"
                  message: "serving.receipts always cannot be used with architecture.pretrained.quantize, which has no exact arithmetic: remove one of them."
                  fieldPath: .serving.receipts
                - rule: "!((has(self.serving) && has(self.serving.receipts)) && self.serving.receipts == 'always' && (has(self.architecture) && has(self.architecture.pretrained) && has(self.architecture.pretrained.adapter)))"
                  message: "serving.receipts always cannot be used with architecture.pretrained.adapter, which no receipt names: remove one of them."
                  fieldPath: .serving.receipts
                - rule: "!((has(self.serving) && has(self.serving.receipts)) && self.serving.receipts == 'always' && (has(self.architecture) && has(self.architecture.pretrained) && has(self.architecture.pretrained.chatTemplate)))"
                  message: "serving.receipts always cannot be used with architecture.pretrained.chatTemplate, which no receipt names: remove one of them."
                  fieldPath: .serving.receipts
                - rule: "!((has(self.architecture) && has(self.architecture.pretrained) && has(self.architecture.pretrained.adapter)) && (has(self.architecture) && has(self.architecture.from)))"
                  message: "architecture.pretrained.adapter cannot be used with architecture.from, since a saved version contains the adapter that it started from: remove adapter."
                  fieldPath: .architecture.pretrained.adapter
                - rule: "!((has(self.learning) && has(self.learning.pace)) && self.learning.pace == 'adaptive' && (has(self.learning) && has(self.learning.privacy)))"
                  message: "learning.pace cannot be adaptive with learning.privacy, since the pace would reveal the number of rows: remove it."
                  fieldPath: .learning.pace
                - rule: "!((has(self.learning) && has(self.learning.commonRounds)) && (has(self.learning) && has(self.learning.audit)))"
                  message: "learning.commonRounds cannot be used with learning.audit, which checks the updates of gossip: remove one of them."
                  fieldPath: .learning.commonRounds
                - rule: "!((has(self.learning) && has(self.learning.commonRounds)) && (has(self.learning) && has(self.learning.workers)))"
                  message: "learning.commonRounds cannot be used with learning.workers, whose host has rounds of its own: remove one of them."
                  fieldPath: .learning.commonRounds
                - rule: "!((has(self.learning) && has(self.learning.commonRounds)) && (has(self.pipeline)))"
                  message: "learning.commonRounds cannot be used with pipeline, since each member must train the whole model: remove one of them."
                  fieldPath: .learning.commonRounds
                - rule: "!((has(self.learning) && has(self.learning.validatorSelector)) && (has(self.learning) && has(self.learning.audit)))"
                  message: "learning.validatorSelector cannot be used with learning.audit, in which all validators check each other: remove one of them."
                  fieldPath: .learning.validatorSelector
                - rule: "!((has(self.learning) && has(self.learning.validatorSelector)) && (has(self.pipeline)))"
                  message: "learning.validatorSelector cannot be used with pipeline, whose stages train on the holders of its shards: remove one of them."
                  fieldPath: .learning.validatorSelector
                - rule: "!((has(self.learning) && has(self.learning.workers)) && (has(self.learning) && has(self.learning.privacy)))"
                  message: "learning.workers cannot be used with learning.privacy, since workers see the rows: remove one of them."
                  fieldPath: .learning.workers
                - rule: "!((has(self.learning) && has(self.learning.workers)) && (has(self.learning) && has(self.learning.audit)))"
                  message: "learning.workers cannot be used with learning.audit, since workers do not compute exactly: remove one of them."
                  fieldPath: .learning.workers
                - rule: "!((has(self.learning) && has(self.learning.workers)) && (has(self.pipeline)))"
                  message: "learning.workers cannot be used with pipeline, since a worker needs the whole model: remove one of them."
                  fieldPath: .learning.workers
                - rule: "!((has(self.learning) && has(self.learning.resumeFrom)) && (has(self.learning) && has(self.learning.privacy)))"
                  message: "learning.resumeFrom cannot be used with learning.privacy, whose spent steps cannot be taken again: remove learning.resumeFrom."
                  fieldPath: .learning.resumeFrom
                - rule: "!((has(self.learning) && has(self.learning.resumeFrom)) && (has(self.learning) && has(self.learning.audit)))"
                  message: "learning.resumeFrom cannot be used with learning.audit, which accounts for each step: remove one of them."
                  fieldPath: .learning.resumeFrom
                - rule: "!((has(self.learning) && has(self.learning.audit)) && (has(self.code)))"
                  message: "learning.audit cannot be used with code, whose steps validators cannot repeat: remove it."
                  fieldPath: .learning.audit
                - rule: "!((has(self.learning) && has(self.learning.workers)) && (has(self.code)))"
                  message: "learning.workers cannot be used with code, since workers run no code of users: remove it."
                  fieldPath: .learning.workers
                - rule: "!((has(self.serving) && has(self.serving.receipts)) && self.serving.receipts == 'always' && (has(self.code)))"
                  message: "serving.receipts cannot be always with code, whose answers validators cannot repeat: remove it."
                  fieldPath: .serving.receipts
                - rule: "!((has(self.pipeline)) && (has(self.code)))"
                  message: "pipeline cannot be used with code, which has its own model: remove it."
                  fieldPath: .pipeline
                - rule: "!((has(self.architecture) && has(self.architecture.pretrained) && has(self.architecture.pretrained.lora)) && (has(self.code)))"
                  message: "architecture.pretrained.lora cannot be used with code: remove it, and add the adapters in the code."
                  fieldPath: .architecture.pretrained.lora
                - rule: "!((has(self.architecture) && has(self.architecture.pretrained) && has(self.architecture.pretrained.chatTemplate)) && (has(self.code)))"
                  message: "architecture.pretrained.chatTemplate cannot be used with code, which has its own tokenizer: remove it."
                  fieldPath: .architecture.pretrained.chatTemplate
                - rule: "!((has(self.architecture) && has(self.architecture.pretrained) && has(self.architecture.pretrained.adapter)) && (has(self.code)))"
                  message: "architecture.pretrained.adapter cannot be used with code: remove it, and load the adapter in the code."
                  fieldPath: .architecture.pretrained.adapter
                - rule: "!((has(self.architecture) && has(self.architecture.pretrained) && has(self.architecture.pretrained.quantize)) && (has(self.code)))"
                  message: "architecture.pretrained.quantize cannot be used with code: remove it, and quantize the base in the code."
                  fieldPath: .architecture.pretrained.quantize
                - rule: has(self.network) == has(oldSelf.network) && (!has(self.network) || self.network == oldSelf.network)
                  message: network cannot be changed once set. Create a new Model in the other network.
                  fieldPath: .network
                - rule: "(has(self.architecture) && has(self.architecture.pretrained)) && (has(oldSelf.architecture) && has(oldSelf.architecture.pretrained)) ? (has(self.architecture.from) == has(oldSelf.architecture.from) && (!has(self.architecture.from) || self.architecture.from == oldSelf.architecture.from) && has(self.architecture.pretrained.hub) == has(oldSelf.architecture.pretrained.hub) && (!has(self.architecture.pretrained.hub) || self.architecture.pretrained.hub == oldSelf.architecture.pretrained.hub) && has(self.architecture.pretrained.revision) == has(oldSelf.architecture.pretrained.revision) && (!has(self.architecture.pretrained.revision) || self.architecture.pretrained.revision == oldSelf.architecture.pretrained.revision) && has(self.architecture.pretrained.quantize) == has(oldSelf.architecture.pretrained.quantize) && (!has(self.architecture.pretrained.quantize) || self.architecture.pretrained.quantize == oldSelf.architecture.pretrained.quantize) && has(self.architecture.pretrained.claim) == has(oldSelf.architecture.pretrained.claim) && (!has(self.architecture.pretrained.claim) || self.architecture.pretrained.claim == oldSelf.architecture.pretrained.claim) && has(self.architecture.pretrained.lora) == has(oldSelf.architecture.pretrained.lora) && (!has(self.architecture.pretrained.lora) || self.architecture.pretrained.lora == oldSelf.architecture.pretrained.lora) && has(self.architecture.pretrained.adapter) == has(oldSelf.architecture.pretrained.adapter) && (!has(self.architecture.pretrained.adapter) || self.architecture.pretrained.adapter == oldSelf.architecture.pretrained.adapter) && has(self.architecture.pretrained.chatTemplate) == has(oldSelf.architecture.pretrained.chatTemplate) && (!has(self.architecture.pretrained.chatTemplate) || self.architecture.pretrained.chatTemplate == oldSelf.architecture.pretrained.chatTemplate)) : ((has(self.architecture) == has(oldSelf.architecture) && (!has(self.architecture) || self.architecture == oldSelf.architecture)) || ((has(self.architecture) && has(self.architecture.preset)) && self.architecture.preset == 'mlp' && !(has(oldSelf.architecture) && has(oldSelf.architecture.preset)) && !(has(oldSelf.architecture) && has(oldSelf.architecture.layers)) && !(has(oldSelf.architecture) && has(oldSelf.architecture.keras)) && !(has(oldSelf.architecture) && has(oldSelf.architecture.from)) && !(has(oldSelf.architecture) && has(oldSelf.architecture.pretrained))))"
                  message: "architecture cannot be changed once set. Weights fit one architecture only: create a new Model for another one."
                  fieldPath: .architecture
                - rule: "!(has(self.architecture) && has(self.architecture.pretrained)) || !(has(oldSelf.architecture) && has(oldSelf.architecture.pretrained)) || has(self.data) == has(oldSelf.data)"
                  message: "data cannot be added or removed later. Create a new Model: it shares the stored files of the pretrained model."
                  fieldPath: .data
                - rule: (has(self.learning) && has(self.learning.privacy)) == (has(oldSelf.learning) && has(oldSelf.learning.privacy)) && (!(has(self.learning) && has(self.learning.privacy)) || (self.learning.privacy.epsilon == oldSelf.learning.privacy.epsilon && self.learning.privacy.delta == oldSelf.learning.privacy.delta && self.learning.privacy.steps == oldSelf.learning.privacy.steps && self.learning.privacy.samplingRate == oldSelf.learning.privacy.samplingRate))
                  message: "learning.privacy cannot be added, removed or changed later, except for clip, totalEpsilon and otherRows. Create a new Model: what this one has spent counts for it too."
                  fieldPath: .learning.privacy
                - rule: has(self.code) == has(oldSelf.code)
                  message: "code cannot be added or removed once the Model exists: create a new Model."
                  fieldPath: .code
                - rule: "!has(self.code) || !has(oldSelf.code) || (has(self.code.tensors) == has(oldSelf.code.tensors) && (!has(self.code.tensors) || self.code.tensors == oldSelf.code.tensors))"
                  message: "code.tensors cannot be changed once the Model exists: create a new Model."
                  fieldPath: .code.tensors
                - rule: ((has(self.learning) && has(self.learning.commonRounds)) || has(self.code) || (((has(self.data) && has(self.data.partition)) && self.data.partition == 'own') && !((has(self.learning) && has(self.learning.strategy)) || (has(self.learning) && has(self.learning.merge)) || (has(self.learning) && has(self.learning.peers)) || (has(self.learning) && has(self.learning.fanout)) || (has(self.learning) && has(self.learning.tokens)) || (has(self.learning) && has(self.learning.compression) && has(self.learning.compression.partitions)) || (has(self.learning) && has(self.learning.epochs)) || (has(self.learning) && has(self.learning.audit)) || (has(self.learning) && has(self.learning.workers)) || ((has(self.learning) && has(self.learning.clip)) && self.learning.clip == "curvature") || (has(self.pipeline)) || (has(self.data) && has(self.data.users))))) == ((has(oldSelf.learning) && has(oldSelf.learning.commonRounds)) || has(oldSelf.code) || (((has(oldSelf.data) && has(oldSelf.data.partition)) && oldSelf.data.partition == 'own') && !((has(oldSelf.learning) && has(oldSelf.learning.strategy)) || (has(oldSelf.learning) && has(oldSelf.learning.merge)) || (has(oldSelf.learning) && has(oldSelf.learning.peers)) || (has(oldSelf.learning) && has(oldSelf.learning.fanout)) || (has(oldSelf.learning) && has(oldSelf.learning.tokens)) || (has(oldSelf.learning) && has(oldSelf.learning.compression) && has(oldSelf.learning.compression.partitions)) || (has(oldSelf.learning) && has(oldSelf.learning.epochs)) || (has(oldSelf.learning) && has(oldSelf.learning.audit)) || (has(oldSelf.learning) && has(oldSelf.learning.workers)) || ((has(oldSelf.learning) && has(oldSelf.learning.clip)) && oldSelf.learning.clip == "curvature") || (has(oldSelf.pipeline)) || (has(oldSelf.data) && has(oldSelf.data.users)))))
                  message: "learning.commonRounds cannot be added or removed once the Model exists, and are the default with own data unless a field for gossip is set: keep learning.strategy and such fields as they were, or create a new Model."
                  fieldPath: .learning.commonRounds
                - rule: ((has(self.learning) && has(self.learning.secureSum)) && self.learning.secureSum) == ((has(oldSelf.learning) && has(oldSelf.learning.secureSum)) && oldSelf.learning.secureSum)
                  message: "learning.secureSum cannot be switched on or off once the Model exists: create a new Model."
                  fieldPath: .learning.secureSum
                - rule: has(self.pipeline) == has(oldSelf.pipeline) && (!has(self.pipeline) || self.pipeline == oldSelf.pipeline)
                  message: "pipeline cannot be changed once set. Create a new Model: it shares the stored files of the pretrained model."
                  fieldPath: .pipeline
              properties:
                network:
                  default: default
                  description: Network whose validators train the model.
                  type: string
                  maxLength: 63
                  x-kubernetes-validations:
                    - rule: self.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
                      message: network must be lower-case letters, digits and "-", beginning with a letter, such as "default".
                suspend:
                  description: While this is true, the Model is not trained and has no training pods. It goes on answering.
                  type: boolean
                task:
                  description: "classification: the labels are classes. regression: they are quantities. embedding: a vector for each text or image. generation: a language model. Default: classification."
                  type: string
                  enum:
                    - classification
                    - regression
                    - embedding
                    - generation
                architecture:
                  description: "Architecture of the model. Default: preset tabular for a table, else a small multi-layer perceptron."
                  default: {}
                  type: object
                  properties:
                    preset:
                      description: "mlp: one hidden layer of 32 units with relu, or 128 for regression. logistic: no hidden layer. cnn: two convolutional layers, for images. text: the mean of token embeddings. pegasos: a linear support vector machine. tabular: the best for tables, with numbers in bins, and its own defaults for learning.optimizer and learning.batchSize. Default: tabular if data.source or data.format shows a table without a schema, else mlp."
                      type: string
                      enum:
                        - mlp
                        - logistic
                        - cnn
                        - text
                        - pegasos
                        - tabular
                    layers:
                      description: Layers from first to last, as in the JSON of a Keras model.
                      minItems: 1
                      maxItems: 128
                      type: array
                      items:
                        type: object
                        properties:
                          class_name:
                            type: string
                            enum:
                              - InputLayer
                              - Dense
                              - Activation
                              - ReLU
                              - LeakyReLU
                              - Softmax
                              - Dropout
                              - SpatialDropout1D
                              - SpatialDropout2D
                              - Flatten
                              - Reshape
                              - Rescaling
                              - Embedding
                              - Conv1D
                              - Conv2D
                              - DepthwiseConv2D
                              - SeparableConv2D
                              - MaxPooling1D
                              - MaxPooling2D
                              - AveragePooling1D
                              - AveragePooling2D
                              - GlobalAveragePooling1D
                              - GlobalAveragePooling2D
                              - GlobalMaxPooling1D
                              - GlobalMaxPooling2D
                              - ZeroPadding2D
                              - BatchNormalization
                              - LayerNormalization
                              - Add
                              - Concatenate
                              - LSTM
                              - GRU
                            description: Name of the layer in Keras.
                          config:
                            description: "Configuration of the layer as in Keras: {units: 32, activation: relu}."
                            type: object
                            properties: {}
                            x-kubernetes-preserve-unknown-fields: true
                          name:
                            description: Name by which the layers of a functional model refer to this one.
                            type: string
                            maxLength: 256
                          inbound_nodes:
                            description: "Inputs of the layer in a functional model, as Keras 3 writes them. Default: the layer before it."
                            maxItems: 16
                            type: array
                            items:
                              type: object
                              properties: {}
                              x-kubernetes-preserve-unknown-fields: true
                          module:
                            description: Python module of the layer, as Keras 3 writes it.
                            type: string
                            maxLength: 256
                          registered_name:
                            description: Written by Keras 3. It is not used.
                            nullable: true
                            type: string
                            maxLength: 256
                          build_config:
                            description: Written by Keras 3. It is not used.
                            type: object
                            properties: {}
                            x-kubernetes-preserve-unknown-fields: true
                        required:
                          - class_name
                    keras:
                      description: "A sequential or functional model of Keras: the text that model.to_json() returns."
                      type: string
                      minLength: 1
                      maxLength: 262144
                    from:
                      description: "A model to start from, with its weights: a version that murmur pull or a backup has saved, also a head or a LoRA adapter, or a TensorFlow.js layers model."
                      type: object
                      properties:
                        url:
                          description: URL of the manifest.cbor or model.json, such as that of a backup in s3://. The files with the weights must be in the same folder.
                          type: string
                          maxLength: 2048
                          x-kubernetes-validations:
                            - rule: self.matches(r'^(https?:\/\/[^\s]+|s3:\/\/[a-z0-9][-._a-z0-9]+[a-z0-9](\/.*)?|hf:\/\/datasets\/[A-Za-z0-9][-._A-Za-z0-9]*\/[A-Za-z0-9][-._A-Za-z0-9]*(@[^/]+)?(\/.*)?)$')
                              message: architecture.from.url must begin with http:// or https:// and hold no spaces, or be s3://BUCKET/PATH or hf://datasets/OWNER/NAME/PATH.
                        claim:
                          description: A model in a PersistentVolumeClaim that all validators can mount.
                          type: object
                          properties:
                            claimName:
                              type: string
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                  message: 'architecture.from.claim.claimName must be the name of an object: lower-case letters, digits, "-" and ".".'
                              description: The PersistentVolumeClaim.
                            path:
                              type: string
                              maxLength: 1024
                              x-kubernetes-validations:
                                - rule: self.matches(r'^[A-Za-z0-9_-][A-Za-z0-9._-]*(\/[A-Za-z0-9_-][A-Za-z0-9._-]*)*$')
                                  message: architecture.from.claim.path must be the path of a file within the volume, such as "model/model.json".
                              description: Path of the manifest.cbor or model.json in the volume. The files with the weights must be in the same folder.
                          required:
                            - claimName
                            - path
                        sha256:
                          type: string
                          maxLength: 64
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[0-9a-f]{64}$')
                              message: architecture.from.sha256 must be 64 lower-case hex digits, as sha256sum prints them.
                          description: "SHA-256 of manifest.cbor. Or that of model.json followed by the files with the weights, in the order of its weightsManifest: cat model.json *.bin | sha256sum."
                      required:
                        - sha256
                      x-kubernetes-validations:
                        - rule: "(has(self.url) ? 1 : 0) + (has(self.claim) ? 1 : 0) == 1"
                          message: architecture.from must set exactly one of url and claim.
                    pretrained:
                      description: A pretrained transformer from a hub or a volume.
                      type: object
                      properties:
                        hub:
                          description: A repository on the hub, such as sentence-transformers/all-MiniLM-L6-v2.
                          type: string
                          maxLength: 200
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[A-Za-z0-9][-._A-Za-z0-9]*(\/[A-Za-z0-9][-._A-Za-z0-9]*)?$')
                              message: architecture.pretrained.hub must be the name of a repository, such as sentence-transformers/all-MiniLM-L6-v2.
                        claim:
                          description: A folder that save_pretrained has written, in a PersistentVolumeClaim that all validators can mount.
                          type: object
                          properties:
                            claimName:
                              type: string
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                  message: 'architecture.pretrained.claim.claimName must be the name of an object: lower-case letters, digits, "-" and ".".'
                              description: The PersistentVolumeClaim.
                            path:
                              description: "Path of the folder with config.json in the volume. Default: the root of the volume."
                              type: string
                              maxLength: 1024
                              x-kubernetes-validations:
                                - rule: self.matches(r'^[A-Za-z0-9_-][A-Za-z0-9._-]*(\/[A-Za-z0-9_-][A-Za-z0-9._-]*)*$')
                                  message: architecture.pretrained.claim.path must be the path of a file within the volume, such as "models/minilm".
                          required:
                            - claimName
                        revision:
                          description: "Branch, tag or commit of the repository. It is resolved once. Default: main."
                          type: string
                          minLength: 1
                          maxLength: 128
                        endpoint:
                          description: "URL of the hub, or of a mirror. It can be changed. Default: https://huggingface.co."
                          type: string
                          maxLength: 2048
                          x-kubernetes-validations:
                            - rule: self.matches(r'^https?:\/\/[^\s/@?#\\][^\s@?#\\]*$')
                              message: "architecture.pretrained.endpoint must begin with http:// or https:// and hold no spaces, query or password: put a token into tokenSecretRef."
                        tokenSecretRef:
                          description: An access token of the hub, for gated and private repositories. It can be changed.
                          type: object
                          properties:
                            name:
                              type: string
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                  message: 'architecture.pretrained.tokenSecretRef.name must be the name of an object: lower-case letters, digits, "-" and ".".'
                              description: The Secret.
                            key:
                              default: token
                              description: Key of the token in the Secret.
                              type: string
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches(r'^[-_A-Za-z0-9][-._A-Za-z0-9]*$')
                                  message: architecture.pretrained.tokenSecretRef.key must be a key of the Secret that does not begin with a dot.
                                - rule: "!self.endsWith('.key')"
                                  message: "architecture.pretrained.tokenSecretRef.key must not end in .key, as private keys do: store the token under another key."
                          required:
                            - name
                        quantize:
                          description: Serves the linear layers with 8-bit or mostly 4-bit weights. Needs onnxruntime.
                          type: string
                          enum:
                            - int8
                            - int4
                        chatTemplate:
                          description: "For task: generation. A chat template in Jinja, for training and serving. Default: that of the model."
                          type: string
                          minLength: 1
                          maxLength: 32768
                        lora:
                          description: Trains LoRA adapters. Without it, only a head is trained on frozen embeddings.
                          type: object
                          properties:
                            rank:
                              type: integer
                              minimum: 1
                              maximum: 128
                              description: Rank of the adapters, r in peft.
                              format: int32
                            alpha:
                              description: "Adapters are scaled by alpha / rank. Default: twice the rank."
                              type: integer
                              minimum: 1
                              maximum: 1024
                              format: int32
                            targetModules:
                              description: "Linear layers that get adapters, by the end of their names, as in peft, or [all-linear]. Default: as in peft."
                              minItems: 1
                              maxItems: 16
                              type: array
                              items:
                                type: string
                                minLength: 1
                                maxLength: 64
                            maxLength:
                              description: "For task: generation. Tokens of a row in training. Longer chats are truncated, and longer texts are split. Default: 512 for chats, and 128 for texts."
                              type: integer
                              minimum: 8
                              maximum: 32768
                              format: int32
                            quantizedBase:
                              description: "true: trains on the weights of quantize, as QLoRA does, which needs much less memory and disk. Default: false, which trains in float32."
                              type: boolean
                          required:
                            - rank
                        adapter:
                          description: An existing LoRA adapter in the format of peft. It is served, and with lora, training starts from it.
                          type: object
                          properties:
                            hub:
                              description: A repository on the hub. It is read with the endpoint and the token of the base.
                              type: string
                              maxLength: 200
                              x-kubernetes-validations:
                                - rule: self.matches(r'^[A-Za-z0-9][-._A-Za-z0-9]*(\/[A-Za-z0-9][-._A-Za-z0-9]*)?$')
                                  message: architecture.pretrained.adapter.hub must be the name of a repository, such as team/support-lora.
                            revision:
                              description: "Branch, tag or commit of the repository. It is resolved once. Default: main."
                              type: string
                              minLength: 1
                              maxLength: 128
                            claim:
                              description: A folder that peft or murmur pull has written, in a PersistentVolumeClaim that all validators can mount.
                              type: object
                              properties:
                                claimName:
                                  type: string
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                      message: 'architecture.pretrained.adapter.claim.claimName must be the name of an object: lower-case letters, digits, "-" and ".".'
                                  description: The PersistentVolumeClaim.
                                path:
                                  description: "Path of the folder with adapter_config.json in the volume. Default: the root of the volume."
                                  type: string
                                  maxLength: 1024
                                  x-kubernetes-validations:
                                    - rule: self.matches(r'^[A-Za-z0-9_-][A-Za-z0-9._-]*(\/[A-Za-z0-9_-][A-Za-z0-9._-]*)*$')
                                      message: architecture.pretrained.adapter.claim.path must be the path of a file within the volume, such as "adapters/support".
                              required:
                                - claimName
                            upload:
                              description: A folder that murmur train --adapter sends to the validators.
                              type: object
                              properties:
                                cid:
                                  type: string
                                  maxLength: 59
                                  x-kubernetes-validations:
                                    - rule: self.matches(r'^bafyrei[a-h][a-z2-7]{50}[aeimquy4]$')
                                      message: architecture.pretrained.adapter.upload.cid must be the CID that murmur train --dry-run prints.
                                  description: CID of its two files.
                              required:
                                - cid
                            ignoreBaseName:
                              description: "true: accepts an adapter that names another base, such as a renamed copy. Shapes must still fit. Default: false."
                              type: boolean
                          x-kubernetes-validations:
                            - rule: "(has(self.hub) ? 1 : 0) + (has(self.claim) ? 1 : 0) + (has(self.upload) ? 1 : 0) == 1"
                              message: architecture.pretrained.adapter must set exactly one of hub, claim and upload.
                            - rule: has(self.hub) || !has(self.revision)
                              message: "architecture.pretrained.adapter takes revision only with hub: remove it."
                      x-kubernetes-validations:
                        - rule: "(has(self.hub) ? 1 : 0) + (has(self.claim) ? 1 : 0) == 1"
                          message: architecture.pretrained must set exactly one of hub and claim.
                        - rule: has(self.hub) || !(has(self.revision) || has(self.endpoint) || has(self.tokenSecretRef))
                          message: "architecture.pretrained takes revision, endpoint and tokenSecretRef only with hub: remove them."
                    vocabulary:
                      description: "For preset: text. Number of tokens. Features are token ids from 0 to vocabulary - 1."
                      type: integer
                      minimum: 2
                      maximum: 10000000
                      format: int32
                    lambda:
                      description: 'For preset: pegasos. Strength of the regularisation. Default: "0.0001".'
                      type: string
                      maxLength: 25
                      x-kubernetes-validations:
                        - rule: self.matches(r'^(0|[1-9][0-9]{0,11})(\.[0-9]{1,12})?$')
                          message: architecture.lambda must be a decimal number in quotes such as "0.0001".
                        - rule: "!self.matches(r'^0([.]0*)?$')"
                          message: architecture.lambda must be more than zero such as "0.0001".
                  x-kubernetes-validations:
                    - rule: "(has(self.preset) ? 1 : 0) + (has(self.layers) ? 1 : 0) + (has(self.from) ? 1 : 0) <= 1"
                      message: "architecture takes only one of preset, layers and from: remove the others."
                    - rule: "!has(self.keras) || !(has(self.preset) || has(self.layers) || has(self.from))"
                      message: "architecture.keras cannot be used with preset, layers or from: remove one of them."
                      fieldPath: .keras
                    - rule: "!has(self.pretrained) || !(has(self.preset) || has(self.layers) || has(self.keras))"
                      message: "architecture.pretrained cannot be used with preset, layers or keras: remove one of them."
                      fieldPath: .pretrained
                    - rule: has(self.vocabulary) == (has(self.preset) && self.preset == 'text')
                      message: "architecture.vocabulary is required with preset: text and must not be set otherwise: set it to the number of tokens."
                      fieldPath: .vocabulary
                    - rule: "!has(self.lambda) || (has(self.preset) && self.preset == 'pegasos')"
                      message: "architecture.lambda can only be used with preset: pegasos: remove it."
                      fieldPath: .lambda
                code:
                  description: Trains with your own code, in a pod beside each validator, instead of architecture.
                  type: object
                  properties:
                    runtime:
                      description: "Name of the entry in runtimes of the ValidatorNodes that runs the code. It is required, except with tensors: then no pod starts without it."
                      type: string
                      maxLength: 63
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
                          message: code.runtime must be lower-case letters, digits and "-", beginning with a letter, such as "default".
                    upload:
                      description: A folder that murmur train has sent. It is the working directory of the code. It requires allowCode.
                      type: object
                      properties:
                        cid:
                          type: string
                          maxLength: 59
                          x-kubernetes-validations:
                            - rule: self.matches(r'^bafyrei[a-h][a-z2-7]{50}[aeimquy4]$')
                              message: code.upload.cid must be the CID that murmur train --dry-run prints.
                          description: CID of the packed folder.
                        file:
                          type: string
                          minLength: 1
                          maxLength: 255
                          description: Name of the folder or script that was sent.
                      required:
                        - cid
                        - file
                    image:
                      description: Replaces the image of the runtime. It requires allowCode.
                      type: string
                      maxLength: 512
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[A-Za-z0-9][A-Za-z0-9._:/@-]*$')
                          message: image must be an image reference such as "registry.example/murmuration:0.1.0", without spaces.
                    command:
                      description: Replaces the command of the runtime. It requires allowCode.
                      minItems: 1
                      maxItems: 64
                      type: array
                      items:
                        type: string
                        maxLength: 4096
                    config:
                      description: Settings that the code receives. They override the run config of a Flower app.
                      type: object
                      additionalProperties:
                        type: string
                        maxLength: 1024
                      maxProperties: 64
                    nodeConfig:
                      description: Settings that differ between sites, such as the path of their rows. A Flower app gets them as its node config.
                      maxItems: 65
                      type: array
                      items:
                        type: object
                        properties:
                          node:
                            description: "Name of a validator. Default: all."
                            type: string
                            minLength: 1
                            maxLength: 253
                          config:
                            type: object
                            additionalProperties:
                              type: string
                              maxLength: 1024
                            maxProperties: 64
                            description: Its settings. Those for a named validator override those for all.
                        required:
                          - config
                    rounds:
                      description: "Training ends after this many rounds. Default: as many as the code asks for."
                      type: integer
                      minimum: 1
                      maximum: 1000000
                      format: int32
                    timeoutSeconds:
                      description: "How long one round or evaluation may take. Default: 1800."
                      type: integer
                      minimum: 1
                      maximum: 86400
                      format: int32
                    loss:
                      description: "Which metric of the code is its loss. Default: loss, or the only one with loss in its name."
                      type: string
                      minLength: 1
                      maxLength: 64
                    best:
                      description: "Which version is the best. Default: that with the lowest loss, or the last one if the code reports no loss."
                      type: object
                      properties:
                        mode:
                          type: string
                          enum:
                            - min
                            - max
                            - last
                          description: "min or max: the version with the lowest or the highest value of metric. last: that of the last round."
                        metric:
                          description: A metric of the evaluation, by its name in the code.
                          type: string
                          minLength: 1
                          maxLength: 64
                      required:
                        - mode
                    ignoreStrategy:
                      description: "true: run a Flower app although its strategy aggregates in its own way. Weights are averaged instead."
                      type: boolean
                    tensors:
                      description: The tensors that the owners of a joint network agree on, as murmur network model writes them. With it, other code or settings continue the run.
                      type: object
                      properties:
                        shapes:
                          type: object
                          additionalProperties:
                            maxItems: 8
                            type: array
                            items:
                              type: integer
                              minimum: 0
                              format: int64
                          maxProperties: 4096
                          description: The shape of each tensor that is exchanged, by its name.
                        frozen:
                          description: SHA-256 of the tensors that are not exchanged, if the code has such.
                          type: string
                          maxLength: 64
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[0-9a-f]{64}$')
                              message: code.tensors.frozen must be the 64 hex digits that murmur network model writes.
                        method:
                          description: SHA-256 of the server optimizer, the config of the adapter and the use of local tensors, if the code has any.
                          type: string
                          maxLength: 64
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[0-9a-f]{64}$')
                              message: code.tensors.method must be the 64 hex digits that murmur network model writes.
                      required:
                        - shapes
                    imageDigest:
                      description: The code must run in the image with this digest, and without upload or command.
                      type: string
                      maxLength: 71
                      x-kubernetes-validations:
                        - rule: self.matches(r'^sha256:[0-9a-f]{64}$')
                          message: "code.imageDigest must be sha256: and 64 hex digits, as after the @ in the name of an image."
                  x-kubernetes-validations:
                    - rule: has(self.runtime) || has(self.tensors)
                      message: "code.runtime is required: name one of the runtimes of the ValidatorNodes."
                      fieldPath: .runtime
                    - rule: "!has(self.tensors) || has(self.rounds)"
                      message: "code.rounds is required with code.tensors, so that all owners end together: set it."
                      fieldPath: .rounds
                shards:
                  description: How versions are stored on validators.
                  default: {}
                  type: object
                  properties:
                    count:
                      default: 2
                      description: Number of ModelShards that a version is divided into.
                      type: integer
                      minimum: 1
                      maximum: 256
                      format: int32
                    replicas:
                      default: 3
                      description: Number of validators that hold a copy of each shard.
                      type: integer
                      minimum: 1
                      maximum: 100
                      format: int32
                    chunkBytes:
                      default: 131072
                      description: Size of a chunk, in bytes. It is rounded down to a multiple of 4.
                      type: integer
                      minimum: 1024
                      maximum: 1048576
                      format: int32
                pipeline:
                  description: Divides a pretrained model into stages, which the holders of its shards run.
                  type: object
                  properties:
                    stages:
                      default: auto
                      description: "Number of stages, each a ModelShard. It replaces shards.count. auto: as few as fit memory and volumes."
                      anyOf:
                        - type: integer
                        - type: string
                      x-kubernetes-int-or-string: true
                      x-kubernetes-validations:
                        - rule: "type(self) == string ? self == 'auto' : int(self) >= 1 && int(self) <= 64"
                          message: pipeline.stages must be a number from 1 to 64, or auto.
                    split:
                      description: "Split learning: every validator runs the first and the last layer itself, and sends no tokens or labels."
                      type: boolean
                serving:
                  description: Which version answers requests for predictions, and who may ask.
                  type: object
                  properties:
                    version:
                      description: "best: the certified version with the lowest loss on the validation rows. latest: the weights in training. A number or CID: that stored version, to roll back. Default: best."
                      type: string
                      maxLength: 64
                      x-kubernetes-validations:
                        - rule: self.matches(r'^(best|latest|[1-9][0-9]{0,14}|bafy[a-z2-7]{55})$')
                          message: serving.version must be best, latest, or the number in quotes or the CID of a stored version, as murmur versions lists them.
                    gate:
                      description: "After a change of data or spec, the earlier version answers until the new one is good enough. Default: {}, except with version latest, or a code.best that is not the loss."
                      type: object
                      properties:
                        promotion:
                          description: "Automatic (default): the new version answers as soon as it keeps minLead. Manual: it waits for murmur promote after every change."
                          type: string
                          enum:
                            - Automatic
                            - Manual
                        minLead:
                          description: "Share of the served version's lead over the trivial baseline that a new version must keep, as decimal text. Default: 0.5."
                          type: string
                          maxLength: 25
                          x-kubernetes-validations:
                            - rule: self.matches(r'^(0|[1-9][0-9]{0,11})(\.[0-9]{1,12})?$')
                              message: serving.gate.minLead must be a decimal number in quotes such as "0.5".
                            - rule: self.matches(r'^(0([.][0-9]*)?|1([.]0*)?)$') || !self.matches(r'^[0-9.]+$')
                              message: serving.gate.minLead must be from "0" to "1" such as "0.5".
                        promoted:
                          description: Number of a held-back version that may answer anyway, as may the better ones from the same data and spec. murmur promote sets it.
                          type: integer
                          minimum: 1
                          format: int64
                        enabled:
                          description: "false: a new version answers at once, however bad it is. Default: true."
                          type: boolean
                    validatorSelector:
                      description: "Labels of the ValidatorNodes that compute answers. The others forward requests to them. Default: all."
                      type: object
                      additionalProperties:
                        type: string
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches(r'^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')
                            message: a label must be at most 63 letters, digits, "-", "_" and ".", beginning and ending with a letter or digit.
                      maxProperties: 64
                    scaleToZero:
                      description: "Lets fleets with sleep give up the last pod that answers. {} has the defaults. Default: one fleet stays awake."
                      type: object
                      properties:
                        holdSeconds:
                          default: 300
                          description: How long a pod that still runs holds a request while others wake. Then the request gets status 503.
                          type: integer
                          minimum: 1
                          maximum: 1800
                          format: int32
                    receipts:
                      description: "Which answers are computed with exact arithmetic and signed. onRequest (default): those for which the client asks. always: all."
                      type: string
                      enum:
                        - onRequest
                        - always
                    prefixCache:
                      description: "Whether completions reuse what was computed for earlier prompts with the same start and cache_salt. Clients can tell from an answer that another has sent that start. Default: true."
                      type: boolean
                    allowedOrigins:
                      description: "Origins whose pages may call this Model from a browser, in lower case and without a path: https://app.example.org. Default: none."
                      maxItems: 32
                      type: array
                      items:
                        type: string
                        maxLength: 300
                        pattern: ^[a-z][-a-z0-9]*:\/\/([-.a-z0-9]+|\[[:0-9a-f]+\])(:[0-9]{1,5})?$
                    apiKeySecretRef:
                      description: "An API key that requests for predictions must have. Default: none is needed."
                      type: object
                      properties:
                        name:
                          type: string
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'serving.apiKeySecretRef.name must be the name of an object: lower-case letters, digits, "-" and ".".'
                          description: The Secret.
                        key:
                          default: apiKey
                          description: Key of the API key in the Secret. During a rotation, the one under <key>.previous is accepted too.
                          type: string
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[-._A-Za-z0-9]+$')
                              message: serving.apiKeySecretRef.key must be a key of the Secret.
                      required:
                        - name
                    service:
                      description: Settings of the Model's Service.
                      type: object
                      properties:
                        type:
                          description: "Type of the Service. Default: ClusterIP."
                          type: string
                          enum:
                            - ClusterIP
                            - NodePort
                            - LoadBalancer
                        annotations:
                          description: Annotations of the Service, such as settings of a load balancer.
                          type: object
                          additionalProperties:
                            type: string
                            maxLength: 16384
                          maxProperties: 64
                          x-kubernetes-validations:
                            - rule: self.all(name, !name.startsWith('murmuration.dev/'))
                              message: "names must not begin with murmuration.dev/, which the operator alone sets: choose another name."
                backup:
                  description: "Writes each version that is to answer to a bucket, from which architecture.from can restore it: the best, the approved or the pinned one."
                  type: object
                  properties:
                    url:
                      type: string
                      maxLength: 1024
                      x-kubernetes-validations:
                        - rule: self.matches(r'^(s3:\/\/[a-z0-9][-._a-z0-9]+[a-z0-9](\/.*)?)$')
                          message: backup.url must name a bucket and a prefix, such as s3://models/churn.
                      description: "A folder for this Model alone, such as s3://models/loans. Validators need a grant for it with write: true."
                  required:
                    - url
                data:
                  description: Data that the model is trained and tested on. Without them, a pretrained model is served as it is. code needs none.
                  type: object
                  x-kubernetes-validations:
                    - rule: (has(self.source) && (has(self.source.builtin) || has(self.source.url) || has(self.source.configMap) || has(self.source.claim) || has(self.source.upload))) || (has(self.partition) && self.partition == 'own')
                      message: "data.source must set exactly one of builtin, url, configMap, claim and upload. Without shared data, set data.partition: own and data.schema."
                      fieldPath: .source
                    - rule: "!has(self.ownFiles) || (has(self.partition) && self.partition == 'own')"
                      message: "data.ownFiles requires data.partition: own. Set it, or remove data.ownFiles."
                      fieldPath: .ownFiles
                    - rule: "!has(self.minRows) || (has(self.partition) && self.partition == 'own')"
                      message: "data.minRows requires data.partition: own. Set it, or remove data.minRows."
                      fieldPath: .minRows
                    - rule: "!has(self.probe) || (self.probe == 'source') == (has(self.source) && (has(self.source.builtin) || has(self.source.url) || has(self.source.configMap) || has(self.source.claim) || has(self.source.upload)))"
                      message: "data.probe must be source with data.source, and own without it: remove data.probe, or change data.source."
                      fieldPath: .probe
                    - rule: (has(self.source) && (has(self.source.builtin) || has(self.source.url) || has(self.source.configMap) || has(self.source.claim) || has(self.source.upload))) || !(has(self.sha256) || (has(self.labels) && has(self.labels.sha256)))
                      message: "data.sha256 and data.labels.sha256 cannot be used without data.source, since each validator has other files: remove them."
                      fieldPath: .sha256
                    - rule: "!(has(self.source.url) && self.source.url.startsWith('http')) || has(self.sha256)"
                      message: "data.sha256 is required with data.source.url: run sha256sum on the file and set it."
                      fieldPath: .sha256
                    - rule: "!(has(self.source.url) && self.source.url.startsWith('http')) || !has(self.labels) || has(self.labels.sha256)"
                      message: "data.labels.sha256 is required with data.source.url: run sha256sum on the file with the labels and set it."
                      fieldPath: .labels
                    - rule: "!has(self.labels) || !has(self.format) || self.format != 'npz'"
                      message: "data.labels cannot be used with data.format npz: remove data.labels, or change data.format."
                      fieldPath: .labels
                    - rule: "!has(self.format) || self.format != 'idx' || has(self.labels)"
                      message: "data.labels is required with data.format idx: set data.labels.file to the name of the file with the labels."
                      fieldPath: .format
                    - rule: "!has(self.source.builtin) || !has(self.format) || self.format in ['auto', 'csv']"
                      message: "data.format must be auto or csv with data.source.builtin: remove it."
                      fieldPath: .format
                  properties:
                    source:
                      description: Where the data are. Without it, each validator has only its own data.
                      default: {}
                      type: object
                      properties:
                        builtin:
                          description: A data set that is part of the release.
                          type: string
                          enum:
                            - digits
                            - spambase
                        url:
                          description: URL of a file on a web server, which requires data.sha256, or of a file or folder in a bucket or on a hub. The grants of the fleet have the credentials.
                          type: string
                          maxLength: 2048
                          x-kubernetes-validations:
                            - rule: self.matches(r'^(https?:\/\/[^\s]+|s3:\/\/[a-z0-9][-._a-z0-9]+[a-z0-9](\/.*)?|hf:\/\/datasets\/[A-Za-z0-9][-._A-Za-z0-9]*\/[A-Za-z0-9][-._A-Za-z0-9]*(@[^/]+)?(\/.*)?)$')
                              message: data.source.url must begin with http:// or https:// and hold no spaces, or be s3://BUCKET/PATH or hf://datasets/OWNER/NAME/PATH.
                        configMap:
                          description: A file in a ConfigMap.
                          type: object
                          properties:
                            name:
                              type: string
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                  message: 'data.source.configMap.name must be the name of an object: lower-case letters, digits, "-" and ".".'
                            key:
                              default: data.csv
                              description: Key of the file in the ConfigMap.
                              type: string
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches(r'^[-._A-Za-z0-9]+$')
                                  message: data.source.configMap.key must be a key of the ConfigMap.
                          required:
                            - name
                        claim:
                          description: A file or folder in a PersistentVolumeClaim that all validators can mount.
                          type: object
                          properties:
                            claimName:
                              type: string
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                  message: 'data.source.claim.claimName must be the name of an object: lower-case letters, digits, "-" and ".".'
                              description: The PersistentVolumeClaim.
                            path:
                              type: string
                              maxLength: 1024
                              x-kubernetes-validations:
                                - rule: self.matches(r'^[A-Za-z0-9_-][A-Za-z0-9._-]*(\/[A-Za-z0-9_-][A-Za-z0-9._-]*)*$')
                                  message: data.source.claim.path must be the path of a file within the volume, such as "train.csv".
                              description: Path of the file in the volume, or of a folder with PNG, JPEG or WebP images or with the parts of a table.
                          required:
                            - claimName
                            - path
                        upload:
                          description: A file or folder that murmur train sends to the validators. They keep it while a Model names it.
                          type: object
                          properties:
                            cid:
                              type: string
                              maxLength: 59
                              x-kubernetes-validations:
                                - rule: self.matches(r'^bafyrei[a-h][a-z2-7]{50}[aeimquy4]$')
                                  message: data.source.upload.cid must be the CID that murmur train --dry-run prints.
                              description: CID of the data. Validators accept only bytes that match it.
                            file:
                              type: string
                              minLength: 1
                              maxLength: 255
                              description: Name of the file or folder that was sent.
                          required:
                            - cid
                            - file
                      x-kubernetes-validations:
                        - rule: "(has(self.builtin) ? 1 : 0) + (has(self.url) ? 1 : 0) + (has(self.configMap) ? 1 : 0) + (has(self.claim) ? 1 : 0) + (has(self.upload) ? 1 : 0) <= 1"
                          message: data.source must set exactly one of builtin, url, configMap, claim and upload.
                    sha256:
                      description: SHA-256 of the file as stored. A file with another digest is refused.
                      type: string
                      maxLength: 64
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[0-9a-f]{64}$')
                          message: data.sha256 must be 64 lower-case hex digits, as sha256sum prints them.
                    format:
                      default: auto
                      description: "csv, parquet, jsonl (JSON Lines, or an array of records), xlsx: a table with a label column. npz: NumPy arrays x and y. idx: the format of MNIST, requires data.labels. images: a zip, tar or folder that has a folder of PNG, JPEG or WebP images for each class, or a table of labels. auto: detected from the content."
                      type: string
                      enum:
                        - auto
                        - csv
                        - npz
                        - idx
                        - images
                        - parquet
                        - jsonl
                        - xlsx
                    shape:
                      description: "Shape of a record: [28, 28, 1] is height, width, channels. Images are resized to it. Default: the shape in the file, or 64 x 64 for images that are large or of different sizes."
                      minItems: 1
                      maxItems: 4
                      type: array
                      items:
                        type: integer
                        minimum: 1
                        maximum: 65536
                        format: int32
                    labels:
                      description: "A separate file with the labels, for format idx, or for a table without a label column. For images: a table with their file names and labels."
                      type: object
                      properties:
                        file:
                          type: string
                          maxLength: 1024
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[A-Za-z0-9_-][A-Za-z0-9._-]*(\/[A-Za-z0-9_-][A-Za-z0-9._-]*)*$')
                              message: data.labels.file must be the path of a file within the volume, such as "train-labels-idx1-ubyte.gz".
                          description: Name of the file with the labels. It must be in the same folder, ConfigMap or URL path as the records.
                        sha256:
                          description: SHA-256 of the file with the labels.
                          type: string
                          maxLength: 64
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[0-9a-f]{64}$')
                              message: data.labels.sha256 must be 64 lower-case hex digits, as sha256sum prints them.
                      required:
                        - file
                    label:
                      description: 'Label column of a table: its name, "first", "last", or its number in quotes, from "1" on. Default: a column named label, class, target or y if its values fit, else the last one. For npz: name of the array of labels.'
                      type: string
                      minLength: 1
                      maxLength: 253
                    text:
                      description: Columns of a table with raw text, for architecture.pretrained. They are joined in this order, and other columns are not used.
                      minItems: 1
                      maxItems: 16
                      type: array
                      items:
                        type: string
                        minLength: 1
                        maxLength: 253
                    ignore:
                      description: 'Columns of a table to leave out: names, "first", "last", or numbers in quotes, from "1" on.'
                      minItems: 1
                      maxItems: 1000
                      type: array
                      items:
                        type: string
                        minLength: 1
                        maxLength: 253
                    keep:
                      description: Columns of a table that are features, although they look like the numbers of patients or give the label away.
                      minItems: 1
                      maxItems: 1000
                      type: array
                      items:
                        type: string
                        minLength: 1
                        maxLength: 253
                    categories:
                      description: Columns of a table whose numbers are categories, not quantities. Columns of text always are.
                      minItems: 1
                      maxItems: 1000
                      type: array
                      items:
                        type: string
                        minLength: 1
                        maxLength: 253
                    words:
                      description: "Columns of a table with free text, whose words are used beside the other columns, without a pretrained model. Requires columnEncoding: extended. Versions list the words that are frequent in the training rows of data.source."
                      minItems: 1
                      maxItems: 16
                      type: array
                      items:
                        type: string
                        minLength: 1
                        maxLength: 253
                    missing:
                      description: "How rows of a table with empty cells are handled. refuse: no validator trains until the table is fixed. drop: the rows are left out. fill: the cells get the mean of the column, or its most frequent category; with columnEncoding extended, being empty is a value, and rows without a label are left out. Default: fill with columnEncoding extended, drop with text and no schema, and refuse otherwise."
                      type: string
                      enum:
                        - refuse
                        - drop
                        - fill
                    columnEncoding:
                      description: "How the columns of a table become features. basic: one for each number, date and category. extended: a date also gives hour, weekday and month, a column can have thousands of codes, being empty is a value with missing: fill, and labels that are never negative get no negative predictions. Default: extended for a table that gets or has preset: tabular, unless its schema has fill values; that of architecture.from; else basic."
                      type: string
                      enum:
                        - basic
                        - extended
                    classLabels:
                      description: "How a ClassLabel is read, which the library datasets stores in Parquet as numbers with a list of names. Default: names; numbers with a schema or architecture.from."
                      type: string
                      enum:
                        - numbers
                        - names
                    tokenization:
                      description: "For task: generation. The rules by which rows become tokens. 3 learns tool calls and thoughts, leaves out rows that are marked as bad, and corrects errors of 2, which adapters that were trained with it keep. Default: that of architecture.from, or else 3."
                      type: integer
                      minimum: 2
                      maximum: 3
                      format: int32
                    missingValues:
                      description: 'Texts that mean a missing cell, such as "-999". Empty cells always do, and so do NA, None and the like among numbers and dates. With [], NA is a category. Default: ?, NA, N/A, NaN, null, - and errors of spreadsheets.'
                      maxItems: 32
                      type: array
                      items:
                        type: string
                        maxLength: 64
                    dialect:
                      description: The format of a table, if it cannot be detected from its first lines.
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
                    classes:
                      description: "Number of classes. Labels are names, or numbers from 0 to classes - 1. If it is set, versions name all classes. Default: counted in the data, and those of fewer than ten people become one class, (other)."
                      type: integer
                      minimum: 2
                      maximum: 65536
                      format: int32
                    scale:
                      description: "Features are divided by this number. Default: 255 for bytes; other columns are standardised to mean 0 and standard deviation 1."
                      type: string
                      maxLength: 25
                      x-kubernetes-validations:
                        - rule: self.matches(r'^(0|[1-9][0-9]{0,11})(\.[0-9]{1,12})?$')
                          message: data.scale must be a decimal number in quotes such as "16".
                        - rule: "!self.matches(r'^0([.]0*)?$')"
                          message: data.scale must be more than zero, because features are divided by it.
                    partition:
                      default: iid
                      description: "Which rows a validator trains on. iid: equal random parts. byLabel: parts with few labels each. With both, every validator reads the whole file. own: the validator's local data; then data.source, if set, is used for validation and testing only."
                      type: string
                      enum:
                        - iid
                        - byLabel
                        - own
                    ownFiles:
                      description: Own data for this Model, as murmur own-data has sent them to single validators. Others use spec.data of their ValidatorNode.
                      maxItems: 256
                      type: array
                      items:
                        type: object
                        properties:
                          node:
                            type: string
                            minLength: 1
                            maxLength: 63
                            description: The ValidatorNode that has the file.
                          cid:
                            type: string
                            maxLength: 59
                            x-kubernetes-validations:
                              - rule: self.matches(r'^bafyrei[a-h][a-z2-7]{50}[aeimquy4]$')
                                message: data.ownFiles.cid must be the CID that murmur own-data writes.
                            description: CID of the file with a secret salt, so that it says nothing about the content.
                          label:
                            description: "Label column of this file. Default: data.label."
                            type: string
                            minLength: 1
                            maxLength: 253
                          dialect:
                            description: How this file is written, where that differs from data.dialect.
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
                            description: Names, spellings and units of this file that differ from those of the Model.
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
                        required:
                          - node
                          - cid
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - node
                    minRows:
                      description: "For partition: own. A validator whose own data have fewer usable rows does not train on them, and code that tells of fewer is stopped. Default: none in one fleet. An agreement between owners gets 30, or more with learning.privacy."
                      type: integer
                      minimum: 1
                      maximum: 1000000000
                      format: int32
                    schema:
                      description: "Columns, classes and scaling. Default: inferred from data.source. murmur data --schema suggests one."
                      type: object
                      properties:
                        columns:
                          description: The feature columns of a table. Files may have them in any order, and other columns are not used.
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
                                description: Name of the column in the header of each file.
                              kind:
                                description: "What the cells are. A date counts as seconds since 1970. Default: category with categories, else number."
                                type: string
                                enum:
                                  - number
                                  - boolean
                                  - date
                                  - category
                              categories:
                                description: The values of the column. Each becomes a feature that is 0 or 1. Others read them, so leave out those that fewer than ten people have. Such rows are trained on as none of the categories.
                                minItems: 1
                                maxItems: 1000
                                type: array
                                items:
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                              open:
                                description: "With categories: whether other values are usual. They then count as none of the categories, in files and in requests. Default: false."
                                type: boolean
                              unit:
                                description: "A currency or percent sign that the numbers have. For durations in Parquet files: s, ms, us or ns."
                                type: string
                                minLength: 1
                                maxLength: 8
                              fill:
                                description: "For data.missing: fill in the basic encoding. The value that an empty cell gets. Default: none may be empty."
                                type: string
                                minLength: 1
                                maxLength: 253
                              offset:
                                description: 'Subtracted from each number: about the mean. Default: "0".'
                                type: string
                                maxLength: 40
                                x-kubernetes-validations:
                                  - rule: self.matches(r'^-?(0|[1-9][0-9]{0,17})(\.[0-9]{1,18})?$')
                                    message: data.schema.columns.offset must be a decimal number in quotes such as "-2.5".
                              factor:
                                description: 'The difference is multiplied by it: about 1 / standard deviation. Default: "1".'
                                type: string
                                maxLength: 40
                                x-kubernetes-validations:
                                  - rule: self.matches(r'^-?(0|[1-9][0-9]{0,17})(\.[0-9]{1,18})?$')
                                    message: data.schema.columns.factor must be a decimal number in quotes such as "0.05".
                              bins:
                                description: "For preset: tabular. Edges of the bins, as decimal texts in the unit of the column. Numbers far beyond them are clipped. Default: fixed multiples of 1 / factor around offset."
                                minItems: 2
                                maxItems: 256
                                type: array
                                items:
                                  type: string
                                  maxLength: 40
                                  pattern: ^-?(0|[1-9][0-9]{0,17})(\.[0-9]{1,18})?$
                            required:
                              - name
                            x-kubernetes-validations:
                              - rule: "!has(self.kind) || (self.kind == 'category') == has(self.categories)"
                                message: "data.schema.columns.categories is required with kind: category and must not be set otherwise: remove kind."
                              - rule: "!has(self.categories) || !(has(self.offset) || has(self.factor) || has(self.unit))"
                                message: "data.schema.columns.categories cannot be used with offset, factor or unit: remove them."
                              - rule: "!has(self.open) || has(self.categories)"
                                message: "data.schema.columns.open requires categories: remove it."
                              - rule: "!has(self.categories) || !has(self.bins)"
                                message: "data.schema.columns.categories cannot be used with bins: remove the bins."
                        classes:
                          description: "For task: classification. Names of all classes."
                          minItems: 2
                          maxItems: 10000
                          type: array
                          items:
                            type: string
                            minLength: 1
                            maxLength: 253
                        target:
                          description: "For task: regression. How labels are scaled."
                          type: object
                          properties:
                            offset:
                              type: string
                              maxLength: 40
                              x-kubernetes-validations:
                                - rule: self.matches(r'^-?(0|[1-9][0-9]{0,17})(\.[0-9]{1,18})?$')
                                  message: data.schema.target.offset must be a decimal number in quotes such as "-2.5".
                              description: "Subtracted from each label: about their mean."
                            factor:
                              type: string
                              maxLength: 40
                              x-kubernetes-validations:
                                - rule: self.matches(r'^-?(0|[1-9][0-9]{0,17})(\.[0-9]{1,18})?$')
                                  message: data.schema.target.factor must be a decimal number in quotes such as "0.05".
                              description: "The difference is multiplied by it: about 1 / standard deviation."
                            nonNegative:
                              description: "For data.columnEncoding: extended. Whether labels are never negative, so that predictions are not either."
                              type: boolean
                          required:
                            - offset
                            - factor
                    probe:
                      description: "Where the rows for validation, testing and judging models come from. source: data.source. own: each validator holds them out of its local data and never sends them; this requires partition: own and data.schema. Default: own without data.source."
                      type: string
                      enum:
                        - source
                        - own
                    users:
                      description: "Allows users of the network to send data and models (murmur user join). Default: not allowed."
                      type: object
                      properties:
                        retainSeconds:
                          default: 86400
                          description: Seconds until a validator deletes a user's rows. It also deletes them when the user's membership ends.
                          type: integer
                          minimum: 1
                          maximum: 31536000
                          format: int32
                        maxRows:
                          default: 10000
                          description: Maximum number of rows that a validator keeps for all users together.
                          type: integer
                          minimum: 1
                          maximum: 1000000
                          format: int32
                        maxRowsPerUser:
                          default: 1000
                          description: Maximum number of rows that a validator keeps for one user.
                          type: integer
                          minimum: 1
                          maximum: 1000000
                          format: int32
                      x-kubernetes-validations:
                        - rule: self.maxRowsPerUser <= self.maxRows
                          message: "data.users.maxRowsPerUser must not be more than data.users.maxRows: lower it, or raise maxRows."
                          fieldPath: .maxRowsPerUser
                    split:
                      description: Which rows are held out for testing and validation.
                      default: {}
                      type: object
                      properties:
                        seed:
                          default: 42
                          description: Seed for choosing the held-out rows at random.
                          type: integer
                          minimum: 0
                          maximum: 2147483647
                          format: int32
                        testRows:
                          description: "Number of rows to measure the accuracy with. No validator trains on them. Default: a fifth of the rows, or half of data.source with partition: own, and at most 2000. LoRA takes as many as it can evaluate in seconds."
                          type: integer
                          minimum: 1
                          maximum: 1000000
                          format: int32
                        validationRows:
                          description: "Number of rows by which the best version is chosen. They are not test rows, and no validator trains on them. Default: a tenth of the other rows, but 50 to 2000 as far as they allow; none with serving.version latest."
                          type: integer
                          minimum: 1
                          maximum: 1000000
                          format: int32
                        group:
                          description: Column of a table that names a patient, a machine or the like. Whole groups are held out, so the metrics are those for new ones. The column is no feature, unless it is in data.keep or findGroups is false.
                          type: string
                          minLength: 1
                          maxLength: 253
                        findGroups:
                          description: "Whether a column that names repeated patients, machines or the like is looked for, and then used as group is. Without one, dates along which the labels drift are used as time is. With false, the metrics hold only for the patients and days that the model was trained on. Default: true."
                          type: boolean
                        time:
                          description: Column of a table with dates or numbers. The newest rows are test rows, and those just before them validation rows.
                          type: string
                          minLength: 1
                          maxLength: 253
                        given:
                          description: "Whether to use the sets that a folder or an archive comes with: files or folders named train and test, and val if there is one. All rows of test are then test rows, unless testRows is set. Of images, those of val are, if test has none with labels."
                          type: boolean
                        explicit:
                          type: array
                          maxItems: 4
                          items:
                            type: string
                            maxLength: 16
                          description: No longer used. The operator removes it from stored Models.
                versions:
                  description: When versions are proposed and certified.
                  default: {}
                  type: object
                  properties:
                    everyAge:
                      description: "A new version is proposed after this many training updates. Default: 500; 100 with LoRA; 5 rounds with code."
                      type: integer
                      minimum: 1
                      maximum: 1000000000
                      format: int32
                    keep:
                      default: 3
                      description: Number of certified versions to keep.
                      type: integer
                      minimum: 1
                      maximum: 100
                      format: int32
                    history:
                      description: "Number of versions to keep that answered before a change of data or spec, besides those of keep. Default: 3."
                      type: integer
                      minimum: 0
                      maximum: 10
                      format: int32
                    quorum:
                      default: 2/3
                      description: Share of the stake that must vote for a version to certify it.
                      type: string
                      maxLength: 7
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[1-9][0-9]{0,2}\/[1-9][0-9]{0,2}$')
                          message: versions.quorum must be a fraction in quotes such as "2/3".
                        - rule: "!self.matches(r'^[1-9][0-9]{0,2}\\/[1-9][0-9]{0,2}$') || (int(self.split('/')[0]) * 2 > int(self.split('/')[1]) && int(self.split('/')[0]) <= int(self.split('/')[1]))"
                          message: 'versions.quorum must be more than 1/2 and at most 1/1, or two versions could be certified at once: use "2/3".'
                    minimumVoters:
                      default: 1
                      description: Minimum number of validators needed to certify a version.
                      type: integer
                      minimum: 1
                      maximum: 1000
                      format: int32
                    explicit:
                      type: array
                      maxItems: 4
                      items:
                        type: string
                        maxLength: 16
                      description: No longer used. The operator removes it from stored Models.
                learning:
                  description: How validators train the model together.
                  default: {}
                  type: object
                  x-kubernetes-validations:
                    - rule: (has(self.merge) && self.merge == 'limited') == has(self.mergeLimit)
                      message: "learning.mergeLimit is required with merge: limited and must not be set otherwise: set both or neither."
                      fieldPath: .mergeLimit
                    - rule: "!(has(self.compression) && has(self.compression.partitions)) || !has(self.strategy) || (self.strategy == 'gossip')"
                      message: "learning.compression.partitions can only be used with strategy: gossip: remove it, or use compression.topK."
                      fieldPath: .compression
                    - rule: "!(has(self.compression) && has(self.compression.topK)) || has(self.strategy) && (self.strategy == 'outer' || self.strategy == 'federated' || self.strategy == 'grouped')"
                      message: "learning.compression.topK can only be used with strategy: outer or federated or grouped: remove it, or use compression.partitions."
                      fieldPath: .compression
                    - rule: "!(has(self.compression) && has(self.compression.rank)) || has(self.strategy) && (self.strategy == 'outer' || self.strategy == 'federated' || self.strategy == 'grouped')"
                      message: "learning.compression.rank can only be used with strategy: outer or federated or grouped: remove it, or use compression.partitions."
                      fieldPath: .compression
                    - rule: "!(has(self.tokens)) || !has(self.strategy) || (self.strategy == 'gossip' || self.strategy == 'outer')"
                      message: "learning.tokens can only be used with strategy: gossip or outer: remove it, or change the strategy."
                      fieldPath: .tokens
                    - rule: "!(has(self.outer)) || has(self.strategy) && (self.strategy == 'outer')"
                      message: "learning.outer can only be used with strategy: outer: remove it, or set strategy: outer."
                      fieldPath: .outer
                    - rule: "!(has(self.aggregator)) || has(self.strategy) && (self.strategy == 'federated' || self.strategy == 'grouped')"
                      message: "learning.aggregator can only be used with strategy: federated or grouped: remove it, or change the strategy."
                      fieldPath: .aggregator
                    - rule: "!has(self.aggregator) || !has(self.aggregator.groups) || (has(self.strategy) && self.strategy == 'grouped')"
                      message: "learning.aggregator.groups can only be used with strategy: grouped: remove it, or set strategy: grouped."
                      fieldPath: .aggregator
                    - rule: "!has(self.stopAtTarget) || !self.stopAtTarget || has(self.target)"
                      message: "learning.stopAtTarget needs a learning.target to stop at: set one, or remove stopAtTarget."
                      fieldPath: .stopAtTarget
                    - rule: "!has(self.stopAtTarget) || !self.stopAtTarget || !has(self.secureSum) || !self.secureSum"
                      message: "learning.stopAtTarget cannot be used with learning.secureSum, since each owner would have to tell whether its own rows meet the target: remove it, and use learning.earlyStopping."
                      fieldPath: .stopAtTarget
                  properties:
                    strategy:
                      description: "gossip: validators train and exchange models with each other, without a leader. outer: gossip with momentum, for large localSteps. federated: one elected validator averages the models. grouped: each group has an aggregator, and the aggregators gossip. Default: common rounds for own data, else gossip. Code always has common rounds, which gossip makes asynchronous in one fleet."
                      type: string
                      enum:
                        - gossip
                        - outer
                        - federated
                        - grouped
                    waitMilliseconds:
                      description: "Mean milliseconds from one exchange to the next, training included. Default: 200."
                      type: integer
                      minimum: 10
                      maximum: 3600000
                      format: int32
                    pace:
                      description: "fixed: one exchange every waitMilliseconds. adaptive: as fast as CPU, peers and votes allow, until the model has reached its target or stopped improving. From then on, waitMilliseconds applies. Default: adaptive; fixed with waitMilliseconds, code, privacy or audit."
                      type: string
                      enum:
                        - fixed
                        - adaptive
                    commonRounds:
                      description: "{}: all members agree on the result of each round, which is that of FedAvg, on the best version and on the end. Code always has them. They are the default with data.partition: own, unless strategy or a field for gossip is set."
                      type: object
                      properties:
                        maxShare:
                          description: "In a joint network, the largest share that one owner has in a round, whatever rows it claims. Default: twice an equal share."
                          type: string
                          maxLength: 25
                          x-kubernetes-validations:
                            - rule: self.matches(r'^(0|[1-9][0-9]{0,11})(\.[0-9]{1,12})?$')
                              message: learning.commonRounds.maxShare must be a decimal number in quotes such as "0.4".
                            - rule: self.matches(r'^(0([.][0-9]*)?|1([.]0*)?)$') || !self.matches(r'^[0-9.]+$')
                              message: learning.commonRounds.maxShare must be from "0" to "1" such as "0.4".
                        asynchronous:
                          description: "true: a round does not wait for a member that trains slowly. Its last change stands in for up to 10 rounds, so the result is not that of FedAvg. Default: false."
                          type: boolean
                    secureSum:
                      description: "true: in the common rounds of three owners or more, each learns only the sum of all changes, rows and figures. All owners must take part in each round, unless skipAbsentOwners is set. A poisoning one cannot be found. Experimental. Default: false."
                      type: boolean
                    skipAbsentOwners:
                      description: "true: with secureSum and privacy, more than two thirds of the owners go on without those that are away. Sums with and without an owner show its change, which then only its noise protects. It needs four owners or more. Default: false."
                      type: boolean
                    localSteps:
                      description: "Training steps between two exchanges. Default: 10; 2 with LoRA, or 1 for generation by plain gossip; 50 with code, where they are the optimizer steps in a round of a training loop."
                      type: integer
                      minimum: 1
                      maximum: 10000
                      format: int32
                    batchSize:
                      description: "Number of rows in a training step. Default: 32; 128 with preset: tabular; with LoRA 1 for generation, else 16."
                      type: integer
                      minimum: 1
                      maximum: 65536
                      format: int32
                    gradientAccumulationSteps:
                      description: "For LoRA. A training step adds up the gradients of this many batches. Default: 1."
                      type: integer
                      minimum: 1
                      maximum: 1024
                      format: int32
                    epochs:
                      description: "For LoRA. Training ends after this many passes of the fleet over the present rows. Default: it goes on."
                      type: integer
                      minimum: 1
                      maximum: 10000
                      format: int32
                    checkpointSeconds:
                      description: "Seconds between two checkpoints: a crash of a validator loses at most this much of its training. Default: 10."
                      type: integer
                      minimum: 1
                      maximum: 3600
                      format: int32
                    classWeights:
                      description: "For task: classification. How much the rows of each class count in the loss. Default: all count equally."
                      type: object
                      properties:
                        balanced:
                          description: Weights that are inversely proportional to the frequency of each class in the shared training rows.
                          type: boolean
                          enum:
                            - true
                        byClass:
                          description: Weights by the name of the class, as decimal text. Other classes have weight "1". Only ratios matter.
                          type: object
                          additionalProperties:
                            type: string
                            maxLength: 25
                            x-kubernetes-validations:
                              - rule: self.matches(r'^(0|[1-9][0-9]{0,11})(\.[0-9]{1,12})?$')
                                message: learning.classWeights.byClass must be a decimal number in quotes such as "3".
                              - rule: "!self.matches(r'^0([.]0*)?$')"
                                message: learning.classWeights.byClass must be more than zero such as "3".
                          maxProperties: 256
                      x-kubernetes-validations:
                        - rule: "(has(self.balanced) ? 1 : 0) + (has(self.byClass) ? 1 : 0) == 1"
                          message: 'learning.classWeights must have either balanced: true or byClass, such as byClass: {fraud: "3"}.'
                    merge:
                      description: "For strategy: gossip. How a received model is merged with the local model. ageWeighted: weighted by the number of updates in each. mean: unweighted. limited: as ageWeighted, but if the numbers differ by more than mergeLimit, the model with more updates is used as it is. pooled: as ageWeighted, but over all models of an exchange, so that the last one does not count most. It suits a fanout above 1. Default: ageWeighted; pooled with code or task: generation."
                      type: string
                      enum:
                        - ageWeighted
                        - mean
                        - limited
                        - pooled
                    mergeLimit:
                      description: "For merge: limited. Maximum difference, in updates."
                      type: integer
                      minimum: 1
                      maximum: 1000000000
                      format: int32
                    weighByRows:
                      description: "For data.partition: own and strategy: gossip, without privacy. true: validators and owners tell each other their number of rows, and count in proportion to it. Default: true in common rounds, with preset: tabular, and with code."
                      type: boolean
                    peers:
                      description: "For strategy: gossip or outer. Which validator to send to. random: any. exponential: those 1, 2, 4, 8 ... places further in the list of members, in turn. permutation: chosen so that each validator receives one model per wait. Default: random."
                      type: string
                      enum:
                        - random
                        - exponential
                        - permutation
                    fanout:
                      description: "For strategy: gossip or outer. Number of validators to send each model to. Default: 1; 3 for task: generation; 7 with code."
                      type: integer
                      minimum: 1
                      maximum: 16
                      format: int32
                    tokens:
                      description: "For strategy: gossip or outer. Limits messages by a token account: validators send more often after useful models."
                      type: object
                      properties:
                        capacity:
                          default: 20
                          description: Maximum number of tokens, which is the largest burst of messages.
                          type: integer
                          minimum: 1
                          maximum: 1000
                          format: int32
                        reserve:
                          default: 10
                          description: With fewer tokens than this, a validator sends only in response to a received model.
                          type: integer
                          minimum: 1
                          maximum: 1000
                          format: int32
                      x-kubernetes-validations:
                        - rule: "(has(self.reserve) ? self.reserve : 10) <= (has(self.capacity) ? self.capacity : 20)"
                          message: "learning.tokens.reserve must not be above learning.tokens.capacity, or nothing would ever be sent: lower it."
                          fieldPath: .reserve
                    clip:
                      description: "Protection against malicious models. ball: norm clipping. A received model that is far from the local model is moved closer before it is merged. auto: ball if data.partition is iid, since honest models differ a lot otherwise. With other partitions, both let a model count less if it is much further away than most (strategies gossip and outer, without compression.partitions). none: the distance does not matter. curvature: as auto, and a model also counts less if it differs from the others in a way that training does not explain. It is for strategy: gossip with a data.partition other than iid. Default: auto."
                      type: string
                      enum:
                        - auto
                        - ball
                        - none
                        - curvature
                    outer:
                      description: "For strategy: outer. Parameters of the outer step."
                      type: object
                      properties:
                        learningRate:
                          default: "0.7"
                          description: Learning rate of the outer step, as decimal text.
                          type: string
                          maxLength: 25
                          x-kubernetes-validations:
                            - rule: self.matches(r'^(0|[1-9][0-9]{0,11})(\.[0-9]{1,12})?$')
                              message: learning.outer.learningRate must be a decimal number in quotes such as "0.7".
                            - rule: self.matches(r'^(0([.][0-9]*)?|1([.]0*)?)$') || !self.matches(r'^[0-9.]+$')
                              message: learning.outer.learningRate must be from "0" to "1" such as "0.7".
                        momentum:
                          default: "0.3"
                          description: Momentum of the outer step, as decimal text.
                          type: string
                          maxLength: 25
                          x-kubernetes-validations:
                            - rule: self.matches(r'^(0|[1-9][0-9]{0,11})(\.[0-9]{1,12})?$')
                              message: learning.outer.momentum must be a decimal number in quotes such as "0.3".
                            - rule: self.matches(r'^(0([.][0-9]*)?|1([.]0*)?)$') || !self.matches(r'^[0-9.]+$')
                              message: learning.outer.momentum must be from "0" to "1" such as "0.3".
                        consensus:
                          default: "1"
                          description: How strongly validators are pulled towards each other, as decimal text. Must be more than momentum.
                          type: string
                          maxLength: 25
                          x-kubernetes-validations:
                            - rule: self.matches(r'^(0|[1-9][0-9]{0,11})(\.[0-9]{1,12})?$')
                              message: learning.outer.consensus must be a decimal number in quotes such as "1".
                            - rule: self.matches(r'^(0([.][0-9]*)?|1([.]0*)?)$') || !self.matches(r'^[0-9.]+$')
                              message: learning.outer.consensus must be from "0" to "1" such as "1".
                    aggregator:
                      description: "For strategy: federated or grouped. Parameters of aggregators."
                      type: object
                      properties:
                        groups:
                          description: "For strategy: grouped. Number of groups, each with an aggregator. Default: the square root of the number of validators."
                          type: integer
                          minimum: 1
                          maximum: 1000
                          format: int32
                        waitSeconds:
                          default: 10
                          description: Seconds that an aggregator waits for members that do not answer.
                          type: integer
                          minimum: 1
                          maximum: 3600
                          format: int32
                        silentSeconds:
                          default: 30
                          description: Seconds of silence after which an aggregator is replaced.
                          type: integer
                          minimum: 1
                          maximum: 3600
                          format: int32
                    privacy:
                      description: "Differential privacy for the rows of data.partition: own, by DP-SGD. Training stops when the budget is spent. Default: none, and weights reveal information about the rows."
                      type: object
                      properties:
                        epsilon:
                          type: string
                          maxLength: 25
                          x-kubernetes-validations:
                            - rule: self.matches(r'^(0|[1-9][0-9]{0,11})(\.[0-9]{1,12})?$')
                              message: learning.privacy.epsilon must be a decimal number in quotes such as "3".
                            - rule: "!self.matches(r'^[0-9]+([.][0-9]+)?$') || (double(self) >= double('0.1') && double(self) <= double('100'))"
                              message: learning.privacy.epsilon must be from "0.1" to "100" such as "3".
                          description: The privacy budget, as decimal text. Less means more privacy and more noise. Usual values are "1" to "8".
                        delta:
                          default: "0.00001"
                          description: Probability that the bound of epsilon fails, as decimal text. Keep it well below 1 / number of rows.
                          type: string
                          maxLength: 25
                          x-kubernetes-validations:
                            - rule: self.matches(r'^(0|[1-9][0-9]{0,11})(\.[0-9]{1,12})?$')
                              message: learning.privacy.delta must be a decimal number in quotes such as "0.00001".
                            - rule: "!self.matches(r'^[0-9]+([.][0-9]+)?$') || (double(self) >= double('0.000000000001') && double(self) <= double('0.01'))"
                              message: learning.privacy.delta must be from "0.000000000001" to "0.01" such as "0.00001".
                        clip:
                          default: "1"
                          description: Maximum norm of the gradient of one row, as decimal text. The noise grows with it.
                          type: string
                          maxLength: 25
                          x-kubernetes-validations:
                            - rule: self.matches(r'^(0|[1-9][0-9]{0,11})(\.[0-9]{1,12})?$')
                              message: learning.privacy.clip must be a decimal number in quotes such as "1".
                            - rule: "!self.matches(r'^0([.]0*)?$')"
                              message: learning.privacy.clip must be more than zero such as "1".
                        steps:
                          default: 1000
                          description: Training steps that the budget is spread over, for all validators of this cluster together.
                          type: integer
                          minimum: 1
                          maximum: 1000000
                          format: int32
                        samplingRate:
                          default: "0.02"
                          description: Probability that a row takes part in a step, as decimal text. It replaces learning.batchSize.
                          type: string
                          maxLength: 25
                          x-kubernetes-validations:
                            - rule: self.matches(r'^(0|[1-9][0-9]{0,11})(\.[0-9]{1,12})?$')
                              message: learning.privacy.samplingRate must be a decimal number in quotes such as "0.02".
                            - rule: "!self.matches(r'^[0-9]+([.][0-9]+)?$') || (double(self) >= double('0.00001') && double(self) <= double('1'))"
                              message: learning.privacy.samplingRate must be from "0.00001" to "1" such as "0.02".
                        totalEpsilon:
                          description: "What the rows may spend in all private Models of the namespace, also in deleted ones. Default: epsilon."
                          type: string
                          maxLength: 25
                          x-kubernetes-validations:
                            - rule: self.matches(r'^(0|[1-9][0-9]{0,11})(\.[0-9]{1,12})?$')
                              message: learning.privacy.totalEpsilon must be a decimal number in quotes such as "5".
                            - rule: "!self.matches(r'^[0-9]+([.][0-9]+)?$') || (double(self) >= double('0.1') && double(self) <= double('1000'))"
                              message: learning.privacy.totalEpsilon must be from "0.1" to "1000" such as "5".
                        otherRows:
                          description: Declares that the rows are about other people than those of all earlier Models, except for Models with the same value.
                          type: string
                          maxLength: 63
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
                              message: learning.privacy.otherRows must be lower-case letters, digits and "-", beginning with a letter, such as "default".
                      required:
                        - epsilon
                    audit:
                      description: "{}: validators train with exact arithmetic, and repeat a random sample of the updates that others claim. Default: no audits."
                      type: object
                      properties: {}
                    workers:
                      description: "Lets computers outside the fleet train. They see the weights and the training rows. Default: none."
                      type: object
                      properties:
                        admit:
                          type: string
                          enum:
                            - Invited
                            - Enlisted
                          description: "Who may work. Invited: those with a file of murmur worker invite. Enlisted: also anybody with a deposit, so the weights and training rows become public."
                        max:
                          default: 16
                          description: Number of workers that compute at the same time. Others wait.
                          type: integer
                          minimum: 1
                          maximum: 256
                          format: int32
                        rollback:
                          description: "If a worker is convicted, training goes back to a version from before its admission. Default: its results stay."
                          type: object
                          properties:
                            windowSeconds:
                              default: 21600
                              description: Training can always go back this far, if the worker was admitted that long ago.
                              type: integer
                              minimum: 60
                              maximum: 2592000
                              format: int32
                        service:
                          description: "Exposes the Service for workers. Default: only the cluster can reach it."
                          type: object
                          properties:
                            type:
                              type: string
                              enum:
                                - NodePort
                                - LoadBalancer
                              description: Type of the Service.
                            nodePort:
                              description: "Port on the nodes. Default: the cluster chooses one."
                              type: integer
                              minimum: 1
                              maximum: 65535
                              format: int32
                            annotations:
                              description: Annotations of the Service, such as settings of a load balancer.
                              type: object
                              additionalProperties:
                                type: string
                                maxLength: 16384
                              maxProperties: 64
                              x-kubernetes-validations:
                                - rule: self.all(name, !name.startsWith('murmuration.dev/'))
                                  message: "names must not begin with murmuration.dev/, which the operator alone sets: choose another name."
                          required:
                            - type
                        address:
                          description: "Where workers reach that Service. Default: the address of its load balancer."
                          type: string
                          maxLength: 260
                          x-kubernetes-validations:
                            - rule: self.matches(r'^([a-z0-9]([-a-z0-9.]*[a-z0-9])?|\[[0-9a-f:]+\]):([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])$')
                              message: learning.workers.address must be a host and a port in lower case, such as "fleet.example.org:30404".
                      required:
                        - admit
                    target:
                      description: Metric that the served version is to reach on the test rows. Condition Converged shows whether it has.
                      type: object
                      properties:
                        metric:
                          default: accuracy
                          description: Measured on the test rows. accuracy, balancedAccuracy, f1, auc and r2 must be at least value; loss, rmse and mae at most value.
                          type: string
                          enum:
                            - accuracy
                            - loss
                            - balancedAccuracy
                            - f1
                            - auc
                            - rmse
                            - mae
                            - r2
                            - perplexity
                        value:
                          type: string
                          maxLength: 25
                          x-kubernetes-validations:
                            - rule: self.matches(r'^(0|[1-9][0-9]{0,11})(\.[0-9]{1,12})?$')
                              message: learning.target.value must be a decimal number in quotes such as "0.95".
                          description: Value to reach, as decimal text.
                      required:
                        - value
                      x-kubernetes-validations:
                        - rule: self.metric != 'accuracy' || self.value.matches(r'^(0([.][0-9]*)?|1([.]0*)?)$') || !self.value.matches(r'^[0-9.]+$')
                          message: 'learning.target.value is an accuracy and must be from "0" to "1": write "0.95" for 95 %.'
                          fieldPath: .value
                        - rule: "!(self.metric == 'balancedAccuracy' || self.metric == 'f1' || self.metric == 'auc' || self.metric == 'r2') || self.value.matches(r'^(0([.][0-9]*)?|1([.]0*)?)$') || !self.value.matches(r'^[0-9.]+$')"
                          message: 'learning.target.value must be from "0" to "1" for the metrics balancedAccuracy, f1, auc, r2: write "0.95" for 95 %.'
                          fieldPath: .value
                    resumeFrom:
                      description: Number or CID of a stored version. Training goes on from its weights when this is set, and again after each change of data or spec.
                      type: string
                      maxLength: 64
                      x-kubernetes-validations:
                        - rule: self.matches(r'^([1-9][0-9]{0,14}|bafy[a-z2-7]{55})$')
                          message: learning.resumeFrom must be the number of a stored version in quotes, or its CID, as murmur versions lists them.
                    validatorSelector:
                      description: "Labels of the ValidatorNodes that train the model and vote on its versions. Default: all validators."
                      type: object
                      additionalProperties:
                        type: string
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches(r'^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')
                            message: a label must be at most 63 letters, digits, "-", "_" and ".", beginning and ending with a letter or digit.
                      maxProperties: 64
                    baseline:
                      description: "true: each validator also trains a copy of the model on its rows only, and status.alone shows its metrics. Default: false."
                      type: boolean
                    stopAtTarget:
                      description: "true: stop training when the served version meets the target. Restarts do not resume it. Validators keep serving predictions, voting and holding chunks. Default: false."
                      type: boolean
                    optimizer:
                      description: Optimizer of the training steps. Each field has a default of its own.
                      type: object
                      x-kubernetes-validations:
                        - rule: "!has(self.weightDecay) || !self.weightDecay.matches(r'^[0-9]+([.][0-9]+)?$') || (has(self.learningRate) && !self.learningRate.matches(r'^[0-9]+([.][0-9]+)?$')) || (has(self.learningRate) ? double(self.learningRate) : 0.3) * double(self.weightDecay) < 1.0"
                          message: "learning.optimizer.weightDecay times learningRate must be below 1, or each step would erase the weights: lower it."
                          fieldPath: .weightDecay
                      properties:
                        name:
                          description: "Optimizer of the training steps. Default: sgd. LoRA always uses AdamW."
                          type: string
                          enum:
                            - sgd
                            - adam
                        learningRate:
                          description: 'Learning rate, as decimal text. Default: "0.001" for adam. For sgd it suits the momentum: "0.05" with "0.9", and up to "0.3" without. With LoRA it grows with the number of validators.'
                          type: string
                          maxLength: 25
                          x-kubernetes-validations:
                            - rule: self.matches(r'^(0|[1-9][0-9]{0,11})(\.[0-9]{1,12})?$')
                              message: learning.optimizer.learningRate must be a decimal number in quotes such as "0.3".
                            - rule: "!self.matches(r'^0([.]0*)?$')"
                              message: learning.optimizer.learningRate must be more than zero such as "0.3".
                        momentum:
                          description: 'Share of the last step that is added to the next one, as decimal text. Ignored with name: adam and preset: pegasos. Default: "0.9"; "0.85" for task: generation without privacy.'
                          type: string
                          maxLength: 25
                          x-kubernetes-validations:
                            - rule: self.matches(r'^(0|[1-9][0-9]{0,11})(\.[0-9]{1,12})?$')
                              message: learning.optimizer.momentum must be a decimal number in quotes such as "0.9".
                            - rule: self.matches(r'^0([.][0-9]*)?$') || !self.matches(r'^[0-9.]+$')
                              message: learning.optimizer.momentum must be below "1" such as "0.9".
                        nesterov:
                          description: "For LoRA. true: AdamW uses Nesterov momentum, as NAdam does, which suits fleets. Default: true for task: generation without privacy."
                          type: boolean
                        maxVelocity:
                          description: 'With momentum: maximum norm of the velocity, as decimal text. No step is longer than learningRate times this. Default: "5".'
                          type: string
                          maxLength: 25
                          x-kubernetes-validations:
                            - rule: self.matches(r'^(0|[1-9][0-9]{0,11})(\.[0-9]{1,12})?$')
                              message: learning.optimizer.maxVelocity must be a decimal number in quotes such as "5".
                            - rule: "!self.matches(r'^0([.]0*)?$')"
                              message: learning.optimizer.maxVelocity must be more than zero such as "5".
                        weightDecay:
                          description: 'Decoupled weight decay, as in AdamW and Keras: each step multiplies the weights, except biases and those of normalization layers, by 1 - learningRate * weightDecay. Default: "0.01" with preset: tabular, "0.005" for a head, else "0".'
                          type: string
                          maxLength: 25
                          x-kubernetes-validations:
                            - rule: self.matches(r'^(0|[1-9][0-9]{0,11})(\.[0-9]{1,12})?$')
                              message: learning.optimizer.weightDecay must be a decimal number in quotes such as "0.001".
                        warmupSteps:
                          description: "For LoRA. The learning rate rises linearly during this many steps. Default: 0."
                          type: integer
                          minimum: 0
                          maximum: 1000000000
                          format: int32
                        schedule:
                          description: "For LoRA. How the learning rate falls to zero, from the end of the warm-up to that of learning.epochs or learning.privacy.steps. Default: it stays."
                          type: string
                          enum:
                            - linear
                            - cosine
                        decaySteps:
                          description: "Learning rate decay: the rate is learningRate / (1 + age / decaySteps), where age is the number of updates. Ignored with preset: pegasos. Default: no decay."
                          type: integer
                          minimum: 1
                          maximum: 1000000000
                          format: int32
                        explicit:
                          type: array
                          maxItems: 4
                          items:
                            type: string
                            maxLength: 16
                          description: No longer used. The operator removes it from stored Models.
                    explicit:
                      type: array
                      maxItems: 4
                      items:
                        type: string
                        maxLength: 16
                      description: No longer used. The operator removes it from stored Models.
                    earlyStopping:
                      description: "Stop training when it no longer lowers the loss on the validation rows. Default: {}, except with code, target, epochs, privacy or data.users."
                      type: object
                      properties:
                        patience:
                          description: "Number of updates without a better version after which training stops. Default: 3000; 1500 for preset: tabular and heads; two versions with LoRA, and never fewer; 50 rounds with code."
                          type: integer
                          minimum: 1
                          maximum: 1000000000
                          format: int32
                        minDelta:
                          description: 'A version counts as better only if it lowers the validation loss by this much, and by 0.1 %. Default: "0.0005"; "0.0001" for regression; "0.01" with LoRA; "0" with code.'
                          type: string
                          maxLength: 25
                          x-kubernetes-validations:
                            - rule: self.matches(r'^(0|[1-9][0-9]{0,11})(\.[0-9]{1,12})?$')
                              message: learning.earlyStopping.minDelta must be a decimal number in quotes such as "0.0005".
                        enabled:
                          description: "false: training goes on. Default: true."
                          type: boolean
                        explicit:
                          type: array
                          maxItems: 4
                          items:
                            type: string
                            maxLength: 16
                          description: No longer used. The operator removes it from stored Models.
                    compression:
                      description: How models are compressed when they are sent.
                      type: object
                      x-kubernetes-validations:
                        - rule: "(has(self.topK) ? 1 : 0) + (has(self.rank) ? 1 : 0) <= 1"
                          message: "learning.compression takes topK or rank, not both: remove one."
                      properties:
                        bits:
                          description: "Bits per weight when a model is sent: 8 (scaled integers) or 32 (floats), and in common rounds also 4. Rounds send the difference to the round before. With gossip, weights for which 8 are too few get 32. Default: 32 in common rounds, and otherwise 8."
                          type: integer
                          enum:
                            - 4
                            - 8
                            - 32
                          format: int32
                        partitions:
                          description: "For strategy: gossip. Divide the weights into this many parts, and send one part at a time."
                          type: integer
                          minimum: 2
                          maximum: 1024
                          format: int32
                        topK:
                          description: Send only this share of each change, the largest values, with 2 bits each. The rest is added to the next change.
                          type: string
                          maxLength: 25
                          x-kubernetes-validations:
                            - rule: self.matches(r'^(0|[1-9][0-9]{0,11})(\.[0-9]{1,12})?$')
                              message: learning.compression.topK must be a decimal number in quotes such as "0.03".
                            - rule: self.matches(r'^(0([.][0-9]*)?|1([.]0*)?)$') || !self.matches(r'^[0-9.]+$')
                              message: learning.compression.topK must be from "0" to "1" such as "0.03".
                            - rule: "!self.matches(r'^0([.]0*)?$')"
                              message: learning.compression.topK must be more than zero such as "0.03".
                        rank:
                          description: Send changes of large matrices as a low-rank approximation of this rank.
                          type: integer
                          minimum: 1
                          maximum: 64
                          format: int32
                        explicit:
                          type: array
                          maxItems: 4
                          items:
                            type: string
                            maxLength: 16
                          description: No longer used. The operator removes it from stored Models.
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
                agreedUid:
                  description: "In a joint network: the uid of the model in the agreement. Validators know the model by it."
                  type: string
                  maxLength: 64
                keptUid:
                  description: The uid of the deleted private Model that this one continues. Validators know the model by it.
                  type: string
                  maxLength: 64
                version:
                  description: "The newest certified version. For a Model without data: its pretrained model, once that is stored."
                  type: object
                  properties:
                    cid:
                      type: string
                      maxLength: 128
                      description: CID of the version.
                    short:
                      type: string
                      maxLength: 16
                      description: The CID, shortened for the VERSION column.
                    age:
                      type: integer
                      minimum: 0
                      description: Number of training updates in it.
                      format: int64
                    certifiedAt:
                      type: string
                      format: date-time
                      description: When it was certified.
                    certifiedBy:
                      description: Number of validators that voted for it, such as "4 of 4".
                      type: string
                      maxLength: 32
                    bytes:
                      type: integer
                      minimum: 0
                      description: Size in bytes.
                      format: int64
                    chunks:
                      type: integer
                      minimum: 0
                      description: Number of chunks.
                      format: int64
                  required:
                    - cid
                    - short
                    - age
                    - certifiedAt
                    - bytes
                    - chunks
                servedVersion:
                  description: The certified version that answers requests for predictions. Absent while the weights in training answer.
                  type: object
                  properties:
                    cid:
                      type: string
                      maxLength: 128
                      description: CID of the version.
                    short:
                      type: string
                      maxLength: 16
                      description: The CID, shortened.
                    age:
                      type: integer
                      minimum: 0
                      description: "Its number, as in /versions/<number>: the age at which it was certified."
                      format: int64
                    updates:
                      type: integer
                      minimum: 0
                      description: Number of training updates in its weights. Less than age if earlier weights were better. With common rounds, it can be more.
                      format: int64
                    metrics:
                      description: Its metrics on the test rows.
                      type: object
                      properties:
                        accuracy:
                          type: string
                          maxLength: 32
                        loss:
                          type: string
                          maxLength: 32
                        balancedAccuracy:
                          type: string
                          maxLength: 32
                        f1:
                          type: string
                          maxLength: 32
                        auc:
                          type: string
                          maxLength: 32
                        rmse:
                          type: string
                          maxLength: 32
                        mae:
                          type: string
                          maxLength: 32
                        r2:
                          type: string
                          maxLength: 32
                        perplexity:
                          type: string
                          maxLength: 32
                  required:
                    - cid
                    - short
                    - age
                    - updates
                bestVersion:
                  description: The certified version with the lowest loss on the validation rows. Absent if versions are not compared.
                  type: object
                  properties:
                    cid:
                      type: string
                      maxLength: 128
                      description: CID of the version.
                    short:
                      type: string
                      maxLength: 16
                      description: The CID, shortened.
                    age:
                      type: integer
                      minimum: 0
                      description: "Its number, as in /versions/<number>: the age at which it was certified."
                      format: int64
                    updates:
                      type: integer
                      minimum: 0
                      description: Number of training updates in its weights. Less than age if earlier weights were better. With common rounds, it can be more.
                      format: int64
                    metrics:
                      description: Its metrics on the test rows.
                      type: object
                      properties:
                        accuracy:
                          type: string
                          maxLength: 32
                        loss:
                          type: string
                          maxLength: 32
                        balancedAccuracy:
                          type: string
                          maxLength: 32
                        f1:
                          type: string
                          maxLength: 32
                        auc:
                          type: string
                          maxLength: 32
                        rmse:
                          type: string
                          maxLength: 32
                        mae:
                          type: string
                          maxLength: 32
                        r2:
                          type: string
                          maxLength: 32
                        perplexity:
                          type: string
                          maxLength: 32
                  required:
                    - cid
                    - short
                    - age
                    - updates
                shownVersion:
                  description: "For kubectl get: servedVersion.short, or version.short while no version answers."
                  type: string
                servedMetrics:
                  description: "Metrics of the weights that answer: those of servedVersion, or else those of the weights in training. For the seconds until a new version is measured, they are those of the one before it, if that had the same data."
                  type: object
                  properties:
                    accuracy:
                      type: string
                      maxLength: 32
                    loss:
                      type: string
                      maxLength: 32
                    balancedAccuracy:
                      type: string
                      maxLength: 32
                    f1:
                      type: string
                      maxLength: 32
                    auc:
                      type: string
                      maxLength: 32
                    rmse:
                      type: string
                      maxLength: 32
                    mae:
                      type: string
                      maxLength: 32
                    r2:
                      type: string
                      maxLength: 32
                    perplexity:
                      type: string
                      maxLength: 32
                versions:
                  description: The stored versions, newest first. murmur versions shows them.
                  maxItems: 24
                  type: array
                  items:
                    type: object
                    properties:
                      cid:
                        type: string
                        maxLength: 128
                        description: CID of the version.
                      short:
                        type: string
                        maxLength: 16
                        description: The CID, shortened.
                      age:
                        type: integer
                        minimum: 0
                        description: "Its number, as in /versions/<number>: the age at which it was certified."
                        format: int64
                      updates:
                        type: integer
                        minimum: 0
                        description: Number of training updates in its weights. Less than age if earlier weights were better. With common rounds, it can be more.
                        format: int64
                      metrics:
                        description: Its metrics on the test rows.
                        type: object
                        properties:
                          accuracy:
                            type: string
                            maxLength: 32
                          loss:
                            type: string
                            maxLength: 32
                          balancedAccuracy:
                            type: string
                            maxLength: 32
                          f1:
                            type: string
                            maxLength: 32
                          auc:
                            type: string
                            maxLength: 32
                          rmse:
                            type: string
                            maxLength: 32
                          mae:
                            type: string
                            maxLength: 32
                          r2:
                            type: string
                            maxLength: 32
                          perplexity:
                            type: string
                            maxLength: 32
                      roles:
                        description: "What it is kept for. earlier: it answered before a change of data or spec, or before a rollback. withdrawn: it may have results of a convicted worker."
                        maxItems: 6
                        type: array
                        items:
                          type: string
                          enum:
                            - served
                            - heldBack
                            - best
                            - newest
                            - earlier
                            - withdrawn
                      certifiedAt:
                        description: When it was certified.
                        type: string
                        format: date-time
                      voters:
                        description: Number of validators that signed its certificate.
                        type: integer
                        minimum: 0
                        format: int64
                      data:
                        description: The data that it was trained on.
                        type: object
                        properties:
                          name:
                            description: Name of the file or data set.
                            type: string
                            maxLength: 128
                          digest:
                            type: string
                            maxLength: 64
                            description: The start of the digest of the data. It differs between exports.
                        required:
                          - digest
                      commonLoss:
                        description: "With learning.commonRounds: its loss on the validation rows of all members."
                        type: string
                        maxLength: 32
                      lead:
                        description: How far it is ahead of the trivial baseline.
                        type: object
                        properties:
                          metric:
                            type: string
                            enum:
                              - accuracy
                              - loss
                              - balancedAccuracy
                              - f1
                              - auc
                              - rmse
                              - mae
                              - r2
                              - perplexity
                            description: The metric that the gate compares.
                          value:
                            type: string
                            maxLength: 32
                            description: Its value for the version, on the test rows of its own data.
                          baseline:
                            type: string
                            maxLength: 32
                            description: Its value for the trivial baseline, on the same rows.
                        required:
                          - metric
                          - value
                          - baseline
                      servedUntil:
                        description: "For an earlier version: when it stopped answering."
                        type: string
                        format: date-time
                    required:
                      - cid
                      - short
                      - age
                      - updates
                heldBack:
                  description: The best version since the last change, while serving.gate keeps it from answering. See condition Promoted.
                  type: object
                  properties:
                    cid:
                      type: string
                      maxLength: 128
                      description: CID of the version.
                    short:
                      type: string
                      maxLength: 16
                      description: The CID, shortened.
                    age:
                      type: integer
                      minimum: 0
                      description: Its number, which serving.gate.promoted takes.
                      format: int64
                    comparison:
                      description: Its figures beside those of the served version. Absent until both are measured.
                      type: object
                      properties:
                        metric:
                          type: string
                          enum:
                            - accuracy
                            - loss
                            - balancedAccuracy
                            - f1
                            - auc
                            - rmse
                            - mae
                            - r2
                            - perplexity
                          description: The metric that the gate compares.
                        value:
                          type: string
                          maxLength: 32
                          description: Its value for the version, on the test rows of its own data.
                        baseline:
                          type: string
                          maxLength: 32
                          description: Its value for the trivial baseline, on the same rows.
                        needed:
                          type: string
                          maxLength: 32
                          description: The value from which it would pass.
                        served:
                          type: object
                          properties:
                            metric:
                              type: string
                              enum:
                                - accuracy
                                - loss
                                - balancedAccuracy
                                - f1
                                - auc
                                - rmse
                                - mae
                                - r2
                                - perplexity
                              description: The metric that the gate compares.
                            value:
                              type: string
                              maxLength: 32
                              description: Its value for the version, on the test rows of its own data.
                            baseline:
                              type: string
                              maxLength: 32
                              description: Its value for the trivial baseline, on the same rows.
                          required:
                            - metric
                            - value
                            - baseline
                          description: The lead of the served version.
                      required:
                        - metric
                        - value
                        - baseline
                        - needed
                        - served
                    reversed:
                      description: The served version on the new test rows, if it is so far below the baseline that their labels seem reversed.
                      type: object
                      properties:
                        metric:
                          type: string
                          enum:
                            - accuracy
                            - loss
                            - balancedAccuracy
                            - f1
                            - auc
                            - rmse
                            - mae
                            - r2
                            - perplexity
                          description: The metric that the gate compares.
                        value:
                          type: string
                          maxLength: 32
                          description: Its value for the version, on the test rows of its own data.
                        baseline:
                          type: string
                          maxLength: 32
                          description: Its value for the trivial baseline, on the same rows.
                      required:
                        - metric
                        - value
                        - baseline
                  required:
                    - cid
                    - short
                    - age
                stalePromotion:
                  description: "serving.gate.promoted, if it has no effect: it was set before its version existed, or that was lost."
                  type: integer
                  minimum: 0
                  format: int64
                code:
                  description: The run of spec.code.
                  type: object
                  properties:
                    predictors:
                      description: The code that has given a function predict, oldest first. Each version is served by the code that has trained it.
                      maxItems: 24
                      type: array
                      items:
                        type: object
                        properties:
                          id:
                            type: string
                            maxLength: 12
                            x-kubernetes-validations:
                              - rule: self.matches(r'^[0-9a-f]{12}$')
                                message: The id of a predictor has 12 hex digits.
                            description: data.digest of the versions that it has trained.
                          isRunning:
                            description: "true: it has serving pods."
                            type: boolean
                          code:
                            type: object
                            properties:
                              runtime:
                                description: "Name of the entry in runtimes of the ValidatorNodes that runs the code. It is required, except with tensors: then no pod starts without it."
                                type: string
                                maxLength: 63
                                x-kubernetes-validations:
                                  - rule: self.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
                                    message: code.runtime must be lower-case letters, digits and "-", beginning with a letter, such as "default".
                              upload:
                                description: A folder that murmur train has sent. It is the working directory of the code. It requires allowCode.
                                type: object
                                properties:
                                  cid:
                                    type: string
                                    maxLength: 59
                                    x-kubernetes-validations:
                                      - rule: self.matches(r'^bafyrei[a-h][a-z2-7]{50}[aeimquy4]$')
                                        message: code.upload.cid must be the CID that murmur train --dry-run prints.
                                    description: CID of the packed folder.
                                  file:
                                    type: string
                                    minLength: 1
                                    maxLength: 255
                                    description: Name of the folder or script that was sent.
                                required:
                                  - cid
                                  - file
                              image:
                                description: Replaces the image of the runtime. It requires allowCode.
                                type: string
                                maxLength: 512
                                x-kubernetes-validations:
                                  - rule: self.matches(r'^[A-Za-z0-9][A-Za-z0-9._:/@-]*$')
                                    message: image must be an image reference such as "registry.example/murmuration:0.1.0", without spaces.
                              command:
                                description: Replaces the command of the runtime. It requires allowCode.
                                minItems: 1
                                maxItems: 64
                                type: array
                                items:
                                  type: string
                                  maxLength: 4096
                              config:
                                description: Settings that the code receives. They override the run config of a Flower app.
                                type: object
                                additionalProperties:
                                  type: string
                                  maxLength: 1024
                                maxProperties: 64
                              nodeConfig:
                                description: Settings that differ between sites, such as the path of their rows. A Flower app gets them as its node config.
                                maxItems: 65
                                type: array
                                items:
                                  type: object
                                  properties:
                                    node:
                                      description: "Name of a validator. Default: all."
                                      type: string
                                      minLength: 1
                                      maxLength: 253
                                    config:
                                      type: object
                                      additionalProperties:
                                        type: string
                                        maxLength: 1024
                                      maxProperties: 64
                                      description: Its settings. Those for a named validator override those for all.
                                  required:
                                    - config
                            description: spec.code as it was then.
                        required:
                          - id
                          - code
                    rounds:
                      description: Number of rounds of the run.
                      type: integer
                      minimum: 0
                      format: int64
                    round:
                      description: Number of finished rounds of the run. Absent until its code has joined.
                      type: integer
                      minimum: 0
                      format: int64
                    firstAge:
                      description: The age at which the run began. Other code begins another run.
                      type: integer
                      minimum: 0
                      format: int64
                    earlierRuns:
                      description: How far the training was at the last changes of the spec, oldest first.
                      maxItems: 16
                      type: array
                      items:
                        type: object
                        properties:
                          firstAge:
                            type: integer
                            minimum: 0
                            description: The age at which it began.
                            format: int64
                          round:
                            type: integer
                            minimum: 0
                            description: Number of rounds that it had finished.
                            format: int64
                          lastAge:
                            type: integer
                            minimum: 0
                            description: The number of its last version.
                            format: int64
                        required:
                          - firstAge
                          - round
                          - lastAge
                    finished:
                      description: Digest of the spec whose run has ended. While it is the present one, no training pods run.
                      type: string
                      maxLength: 64
                    leftOut:
                      description: Validators without working code when the others finished the run.
                      maxItems: 16
                      type: array
                      items:
                        type: string
                        maxLength: 253
                    sites:
                      description: What the code of each validator has told of this run. In a larger fleet, those with warnings come first.
                      maxItems: 16
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            type: string
                            maxLength: 253
                            description: Name of the validator.
                          rows:
                            description: Number of its training rows, if the code has told it.
                            type: integer
                            minimum: 0
                            format: int64
                          endedAfter:
                            description: The round after which its code had no further one.
                            type: integer
                            minimum: 0
                            format: int64
                          roundMilliseconds:
                            description: "Once the run has ended: the median time for which its code has trained in its last rounds."
                            type: integer
                            minimum: 0
                            format: int64
                          usesGpu:
                            description: Whether its code has computed on a GPU, if it has told that.
                            type: boolean
                          metrics:
                            description: "Once the run has ended: all metrics of its best version on this site, and those of the last training."
                            type: object
                            additionalProperties:
                              type: string
                              maxLength: 32
                            maxProperties: 56
                          warnings:
                            description: What may make the result differ from what the code seems to ask for.
                            maxItems: 6
                            type: array
                            items:
                              type: string
                              maxLength: 400
                          mismatch:
                            description: Why a fresh model with the pulled file does not give these metrics. The run has failed then.
                            type: string
                            maxLength: 400
                        required:
                          - name
                commonRounds:
                  description: "With learning.commonRounds: how far the rounds are, and who has counted in them."
                  type: object
                  properties:
                    round:
                      type: integer
                      minimum: 0
                      description: Number of rounds of the run that have a result.
                      format: int64
                    members:
                      maxItems: 16
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            type: string
                            maxLength: 253
                            description: A validator, or an owner of a joint network.
                          rounds:
                            type: integer
                            minimum: 0
                            description: Number of rounds of the run in which its weights counted.
                            format: int64
                          share:
                            description: Its share in the last of them, from 0 to 1. learning.secureSum hides it.
                            type: string
                            maxLength: 32
                          limited:
                            description: "true: its rows would have given it more than maxShare."
                            type: boolean
                          trust:
                            description: The factor for its share, from 0 to 1, while the other owners find that its changes do harm. Absent if it is 1.
                            type: string
                            maxLength: 32
                          lowered:
                            description: Number of rounds in which its share was lowered for such harm.
                            type: integer
                            minimum: 0
                            format: int64
                          shortened:
                            description: Number of rounds in which its change was shortened.
                            type: integer
                            minimum: 0
                            format: int64
                          late:
                            description: Number of asynchronous rounds in which an earlier change of it stood in.
                            type: integer
                            minimum: 0
                            format: int64
                          refused:
                            description: Number of rounds in which its weights had numbers that are not finite.
                            type: integer
                            minimum: 0
                            format: int64
                        required:
                          - name
                          - rounds
                      description: Who has taken part. In a larger fleet, those that have not counted fully come first.
                    best:
                      description: The best weights so far.
                      type: object
                      properties:
                        round:
                          type: integer
                          minimum: 0
                          description: The round whose result they are.
                          format: int64
                        loss:
                          description: The mean of the validation losses that the members have told, by their shares; or of the metric of code.best. Absent if they have compared none.
                          type: string
                          maxLength: 32
                        without:
                          maxItems: 16
                          type: array
                          items:
                            type: string
                            maxLength: 253
                          description: The members that did not count in that round.
                      required:
                        - round
                        - without
                    optimizerBeganAgain:
                      description: The last round in which the server optimizer began with new moments, if that was not the first.
                      type: integer
                      minimum: 0
                      format: int64
                    summed:
                      description: "With learning.secureSum: what the sums have told."
                      type: object
                      properties:
                        rows:
                          description: Training rows of all owners in the last round. Absent if all count the same.
                          type: integer
                          minimum: 0
                          format: int64
                        harmful:
                          description: Number of results that were undone, since they did harm at most owners.
                          type: integer
                          minimum: 0
                          format: int64
                        stoppedForHarm:
                          description: "true: three results in a row did harm, so the run has ended."
                          type: boolean
                        endedBy:
                          description: "The owners that have ended the run: they had nothing left to train, or told no number of rows while others did."
                          maxItems: 16
                          type: array
                          items:
                            type: string
                            maxLength: 253
                        leftOut:
                          description: "With learning.skipAbsentOwners: the owners without which the others have gone on."
                          maxItems: 16
                          type: array
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                                maxLength: 253
                                description: The owner.
                              rounds:
                                type: integer
                                minimum: 0
                                description: Number of rounds that were trained without it.
                                format: int64
                            required:
                              - name
                              - rounds
                        tested:
                          description: The best weights on the test rows of all, once the run has ended. Absent with code, and where all have the same test rows.
                          type: object
                          properties:
                            rows:
                              type: integer
                              minimum: 0
                              description: Number of test rows of all owners.
                              format: int64
                            metrics:
                              type: object
                              properties:
                                accuracy:
                                  description: Correct rows over all rows.
                                  type: string
                                  maxLength: 32
                                mae:
                                  description: Mean absolute error.
                                  type: string
                                  maxLength: 32
                                rmse:
                                  description: Root of the mean squared error.
                                  type: string
                                  maxLength: 32
                              description: Of the best weights, as decimal text.
                            alone:
                              description: Of each owner's own model on its own rows. Present if all have learning.baseline.
                              type: object
                              properties:
                                accuracy:
                                  description: Correct rows over all rows.
                                  type: string
                                  maxLength: 32
                                mae:
                                  description: Mean absolute error.
                                  type: string
                                  maxLength: 32
                                rmse:
                                  description: Root of the mean squared error.
                                  type: string
                                  maxLength: 32
                          required:
                            - rows
                            - metrics
                    waitingFor:
                      description: The members for which the present round has waited for more than ten seconds.
                      maxItems: 16
                      type: array
                      items:
                        type: string
                        maxLength: 253
                    outdated:
                      description: The members that cannot take part until they have upgraded to this release.
                      maxItems: 16
                      type: array
                      items:
                        type: string
                        maxLength: 253
                    slowExchange:
                      description: "true: sending the weights takes most of each round. learning.compression.bits makes that shorter."
                      type: boolean
                    lacksQuorum:
                      description: "true: too many members are away for the rounds to go on."
                      type: boolean
                    plateau:
                      description: "true: the loss on the validation rows of all has stopped falling."
                      type: boolean
                    endedUntrained:
                      description: "true: the run has ended without a trained result, and gets no version."
                      type: boolean
                    final:
                      description: "true: the rounds have ended, and their best and last weights are certified."
                      type: boolean
                  required:
                    - round
                    - members
                lostVersion:
                  description: A certified version that no validator has any more. Absent once a version with as many updates is certified.
                  type: object
                  properties:
                    cid:
                      type: string
                      maxLength: 128
                      description: CID of the version.
                    short:
                      type: string
                      maxLength: 16
                      description: The CID, shortened.
                    age:
                      type: integer
                      minimum: 0
                      description: Number of training updates in it.
                      format: int64
                    certifiedAt:
                      type: string
                      format: date-time
                      description: When it was certified.
                    lostAt:
                      type: string
                      format: date-time
                      description: When the loss was detected.
                    heldBack:
                      description: Present if serving.gate held the newest data back at the time of the loss.
                      type: object
                      properties:
                        servedData:
                          description: Name of the data of the version that answered.
                          type: string
                          maxLength: 128
                  required:
                    - cid
                    - short
                    - age
                    - certifiedAt
                    - lostAt
                faultTolerance:
                  description: How many faulty validators the network tolerates, by the weights that count in certificates. Absent without validators.
                  type: object
                  properties:
                    byzantine:
                      type: integer
                      minimum: 0
                      description: How many validators, whichever they are, may vote twice without two versions being certified for one height.
                      format: int64
                    offline:
                      type: integer
                      minimum: 0
                      description: How many validators, whichever they are, may be down while versions are still certified.
                      format: int64
                  required:
                    - byzantine
                    - offline
                observedData:
                  description: The data that accuracy, loss and target were measured on. These start again when the data change.
                  type: object
                  properties:
                    specDigest:
                      type: string
                      maxLength: 64
                      description: Digest of spec.data.
                    contentDigest:
                      description: Digest of the files that most validators have read, if these can change.
                      type: string
                      maxLength: 64
                  required:
                    - specDigest
                observedTraining:
                  description: The spec that trainers run. A change of other fields, such as serving, does not restart them.
                  type: object
                  properties:
                    specDigest:
                      type: string
                      maxLength: 64
                      description: Digest of the fields that training reads.
                    generation:
                      type: integer
                      minimum: 0
                      description: The first generation that had these values.
                      format: int64
                  required:
                    - specDigest
                    - generation
                heldOut:
                  description: "How many rows are held out: the fewest of all validators. See condition HeldOut."
                  type: object
                  properties:
                    testRows:
                      type: integer
                      minimum: 0
                      description: Number of test rows. If validators have their own, of the one that has the fewest.
                      format: int64
                    validationRows:
                      type: integer
                      minimum: 0
                      description: Number of validation rows, counted in the same way.
                      format: int64
                    group:
                      description: The column whose groups are held out whole, be it named by the spec or found.
                      type: string
                    time:
                      description: The column by which the newest rows are held out, be it named by the spec or found.
                      type: string
                  required:
                    - testRows
                    - validationRows
                refusals:
                  description: Who refuses whose weights or versions, the gravest first. With code, it stays after the run.
                  maxItems: 8
                  type: array
                  items:
                    type: object
                    properties:
                      by:
                        type: string
                        maxLength: 253
                        description: The validator that refuses. Between owners, it is the name of the owner.
                      of:
                        type: string
                        maxLength: 253
                        description: The validator or owner that is refused.
                      weights:
                        type: integer
                        minimum: 0
                        description: How often its weights were not merged.
                        format: int64
                      judged:
                        type: integer
                        minimum: 0
                        description: How often they were judged. Without code, both numbers are about the last 20 times.
                        format: int64
                      lasting:
                        type: boolean
                        description: "true: its weights are refused so often that condition Cooperating is False."
                      versions:
                        type: integer
                        minimum: 0
                        description: Number of its versions that were rejected since the last certified one.
                        format: int64
                    required:
                      - by
                      - of
                      - weights
                      - judged
                      - lasting
                      - versions
                awaitedVoters:
                  description: Voters that skip versions after a crash or a long stop, while none can be certified without them.
                  maxItems: 4
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        maxLength: 253
                        description: The validator. In a joint network, it is the name of its owner.
                      votesFrom:
                        type: integer
                        minimum: 0
                        description: The number of the first version that it votes on again.
                        format: int64
                    required:
                      - name
                      - votesFrom
                privacy:
                  description: How much of the budget of learning.privacy is spent.
                  type: object
                  properties:
                    spentEpsilon:
                      type: string
                      maxLength: 32
                      description: Epsilon of the spent steps, at learning.privacy.delta.
                    spentSteps:
                      type: integer
                      minimum: 0
                      description: Steps that were leased to validators, whether they have taken them or not.
                      format: int64
                    spentByRows:
                      description: Epsilon that the rows have spent in all Models of the namespace, also in deleted ones.
                      type: string
                      maxLength: 32
                    lostSteps:
                      description: Spent steps that validators know they have lost in restarts.
                      type: integer
                      minimum: 0
                      format: int64
                    noiseMultiplier:
                      type: string
                      maxLength: 32
                      description: Standard deviation of the noise, as a multiple of clip.
                    declaredByCode:
                      description: "true: the code declares this epsilon. Validators count its steps, and cannot check its noise."
                      type: boolean
                  required:
                    - spentEpsilon
                    - spentSteps
                    - noiseMultiplier
                workers:
                  description: "With learning.workers: where workers connect, and what they do."
                  type: object
                  properties:
                    host:
                      description: The ValidatorNode to which the Service leads.
                      type: string
                      maxLength: 63
                    addresses:
                      maxItems: 8
                      type: array
                      items:
                        type: string
                        maxLength: 512
                      description: Multiaddrs of the Service outside the cluster, if known.
                    nodePort:
                      description: Its port on the nodes.
                      type: integer
                      minimum: 0
                      format: int64
                    invited:
                      type: integer
                      minimum: 0
                      description: Number of invitations and deposits that have not ended.
                      format: int64
                    connected:
                      type: integer
                      minimum: 0
                      description: Number of workers that are connected.
                      format: int64
                    working:
                      type: integer
                      minimum: 0
                      description: Number of those that have a place and have passed their probation.
                      format: int64
                    dropped:
                      type: integer
                      minimum: 0
                      description: Number of listed workers that were dropped or slashed.
                      format: int64
                    tasks:
                      type: integer
                      minimum: 0
                      description: Number of accepted results, also of revoked workers.
                      format: int64
                    rows:
                      type: integer
                      minimum: 0
                      description: Training rows in these.
                      format: int64
                    replays:
                      type: integer
                      minimum: 0
                      description: Number of tasks that hosts have replayed.
                      format: int64
                    peers:
                      maxItems: 256
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            type: string
                            maxLength: 63
                            description: Name of its invitation, or the start of the key of its deposit.
                          peerId:
                            type: string
                            maxLength: 64
                            description: Its peer id.
                          state:
                            type: string
                            enum:
                              - pending
                              - away
                              - loading
                              - waiting
                              - probation
                              - working
                              - dropped
                              - expired
                              - outdated
                              - left
                              - slashed
                            description: "pending: not in the charter. away: not connected. loading: it gets the model. waiting: it has no place. probation: its results are only checked. outdated: its invitation does not name the host. left: its deposit has had notice. slashed: its deposit is burnt."
                          reason:
                            description: Why it was dropped, or is not admitted.
                            type: string
                            maxLength: 128
                          until:
                            type: string
                            format: date-time
                            description: When its invitation expires. The operator renews that of an enlisted worker.
                          tasks:
                            type: integer
                            minimum: 0
                            description: Number of its results that were accepted.
                            format: int64
                          rows:
                            type: integer
                            minimum: 0
                            description: Training rows in these.
                            format: int64
                          deposit:
                            description: Present if it has enlisted. Amounts are in tokens.
                            type: object
                            properties:
                              key:
                                type: string
                                maxLength: 42
                                description: Its key in the contract Workers.
                              owner:
                                type: string
                                maxLength: 42
                                description: The wallet that gets the pay.
                              amount:
                                type: string
                                maxLength: 100
                                description: What was deposited.
                              earned:
                                type: string
                                maxLength: 100
                                description: What it has earned so far.
                              paid:
                                type: string
                                maxLength: 100
                                description: What it was paid, in the last finalized block.
                            required:
                              - key
                              - owner
                              - amount
                              - earned
                              - paid
                        required:
                          - name
                          - peerId
                          - state
                          - until
                          - tasks
                          - rows
                      description: One entry for each invitation and deposit.
                    rollbacks:
                      description: The last rollbacks, oldest first.
                      maxItems: 8
                      type: array
                      items:
                        type: object
                        properties:
                          number:
                            type: integer
                            minimum: 0
                            description: Counts the rollbacks of the Model, from 1.
                            format: int64
                          at:
                            type: string
                            format: date-time
                            description: When it happened.
                          worker:
                            type: string
                            maxLength: 63
                            description: The convicted worker.
                          from:
                            type: integer
                            minimum: 0
                            description: The number of the newest version at that time.
                            format: int64
                          to:
                            type: integer
                            minimum: 0
                            description: The number of the version that training went back to. 0 stands for the first weights.
                            format: int64
                          partial:
                            description: True if a convicted worker was admitted before that version.
                            type: boolean
                        required:
                          - number
                          - at
                          - worker
                          - from
                          - to
                    pausedUntil:
                      description: After repeated rollbacks, validators train alone up to this version.
                      type: integer
                      minimum: 0
                      format: int64
                    pay:
                      description: "With admit: Enlisted. Amounts are in tokens."
                      type: object
                      properties:
                        price:
                          description: The price of its offer on the chain. Absent while none is open.
                          type: string
                          maxLength: 100
                        budget:
                          type: string
                          maxLength: 100
                          description: The budget of a period.
                        spent:
                          type: string
                          maxLength: 100
                          description: What the workers of all Models of the network have earned in this period.
                        owed:
                          type: string
                          maxLength: 100
                          description: What they have earned and not been paid yet.
                        pending:
                          description: "The pay of tasks that are not in owed yet: they are being computed or checked, or exceed the budget. Absent while a validator has not answered."
                          type: string
                          maxLength: 100
                      required:
                        - budget
                        - spent
                        - owed
                  required:
                    - addresses
                    - invited
                    - connected
                    - working
                    - dropped
                    - tasks
                    - rows
                    - replays
                    - peers
                updates:
                  description: Largest number of training updates on any validator. A common round adds learning.localSteps, even if a privacy budget has cut it short.
                  type: integer
                  minimum: 0
                  format: int64
                accuracy:
                  description: "Accuracy on the held-out rows, from 0 to 1: the lowest of all validators that have not lost their share for harm."
                  type: string
                  maxLength: 32
                loss:
                  description: "Loss on the held-out rows: the mean of all validators."
                  type: string
                  maxLength: 32
                metrics:
                  description: "Metrics of the weights in training on the test rows: the worst of all validators."
                  type: object
                  properties:
                    accuracy:
                      type: string
                      maxLength: 32
                    loss:
                      type: string
                      maxLength: 32
                    balancedAccuracy:
                      type: string
                      maxLength: 32
                    f1:
                      type: string
                      maxLength: 32
                    auc:
                      type: string
                      maxLength: 32
                    rmse:
                      type: string
                      maxLength: 32
                    mae:
                      type: string
                      maxLength: 32
                    r2:
                      type: string
                      maxLength: 32
                    perplexity:
                      type: string
                      maxLength: 32
                classes:
                  description: The classes of the present data, for a classification.
                  type: object
                  properties:
                    count:
                      type: integer
                      minimum: 0
                      description: Number of classes. With more than two, f1 is the mean of the classes.
                      format: int64
                    positive:
                      description: "With two classes: the one that f1 is about, which is the second."
                      type: string
                      maxLength: 64
                  required:
                    - count
                alone:
                  description: "With learning.baseline: metrics that validators reach without each other, on the test rows: the median."
                  type: object
                  properties:
                    accuracy:
                      type: string
                      maxLength: 32
                    loss:
                      type: string
                      maxLength: 32
                    balancedAccuracy:
                      type: string
                      maxLength: 32
                    f1:
                      type: string
                      maxLength: 32
                    auc:
                      type: string
                      maxLength: 32
                    rmse:
                      type: string
                      maxLength: 32
                    mae:
                      type: string
                      maxLength: 32
                    r2:
                      type: string
                      maxLength: 32
                    perplexity:
                      type: string
                      maxLength: 32
                divergence:
                  description: "How far the validators' weights are apart: the mean distance, relative to the norm of the weights."
                  type: string
                  maxLength: 32
                data:
                  description: How the data were read. Absent if nothing had to be assumed.
                  type: object
                  properties:
                    notes:
                      maxItems: 8
                      type: array
                      items:
                        type: string
                        maxLength: 200
                      description: What validators assumed where the data left it open, such as which column has the labels.
                  required:
                    - notes
                defaults:
                  description: What the Model has got for the settings that its spec leaves open, by field.
                  type: object
                  additionalProperties:
                    type: string
                    maxLength: 32
                warnings:
                  description: Settings of the spec that are valid, but probably not intended.
                  maxItems: 8
                  type: array
                  items:
                    type: string
                    maxLength: 512
                startedAt:
                  description: When training on the current data began.
                  type: string
                  format: date-time
                target:
                  description: Progress towards learning.target.
                  type: object
                  properties:
                    metric:
                      type: string
                      maxLength: 16
                      description: Name of the metric.
                    value:
                      type: string
                      maxLength: 32
                      description: Value to reach.
                    reached:
                      type: boolean
                      description: Whether the target is reached; the same as condition Converged.
                    reachedAt:
                      description: When the target was first reached.
                      type: string
                      format: date-time
                    secondsTaken:
                      description: Seconds from the start of training until the target was first reached.
                      type: integer
                      minimum: 0
                      format: int64
                    secondsLeft:
                      description: Estimated seconds until the target is reached. Absent if there is no clear trend.
                      type: integer
                      minimum: 0
                      format: int64
                    shortSince:
                      description: Since when a validator has been clearly below the target, after it was reached.
                      type: string
                      format: date-time
                    summary:
                      description: Time taken or left, such as "58 s" or "about 3 min left".
                      type: string
                      maxLength: 64
                  required:
                    - metric
                    - value
                    - reached
                shards:
                  description: Replication of the newest certified version.
                  type: object
                  properties:
                    ready:
                      type: integer
                      minimum: 0
                      description: Number of shards that are fully replicated.
                      format: int64
                    total:
                      type: integer
                      minimum: 0
                      description: Number of shards.
                      format: int64
                    summary:
                      type: string
                      maxLength: 32
                      description: Ready and all shards, such as "2/2".
                  required:
                    - ready
                    - total
                    - summary
                defaulted:
                  type: object
                  additionalProperties:
                    type: string
                  description: No longer used. The operator removes it from stored Models.
                serving:
                  description: How the model is served.
                  type: object
                  properties:
                    policy:
                      description: "Which weights answer: best, latest or pinned."
                      type: string
                      maxLength: 16
                    pinnedVersion:
                      description: What a pinned number means. If that version is lost, no later one with its number takes its place.
                      type: object
                      properties:
                        age:
                          type: integer
                          minimum: 0
                          description: The number in spec.serving.version.
                          format: int64
                        cid:
                          type: string
                          maxLength: 128
                          description: CID of the version.
                      required:
                        - age
                        - cid
                    validators:
                      description: The validators and servers that are to answer.
                      type: object
                      properties:
                        ready:
                          type: integer
                          minimum: 0
                          description: Number of those that have loaded servedVersion and answer with it.
                          format: int64
                        total:
                          type: integer
                          minimum: 0
                          description: Number of all, without those that are stopped or leaving.
                          format: int64
                      required:
                        - ready
                        - total
                    service:
                      description: Name of the Service of the model.
                      type: string
                      maxLength: 63
                    url:
                      description: URL for predictions inside the cluster.
                      type: string
                      maxLength: 512
                    defaultVersion:
                      type: string
                      description: No longer used. The operator removes it from stored Models.
                pretrained:
                  description: The files of architecture.pretrained. They are pinned once, by validators with most of the stake.
                  type: object
                  properties:
                    commit:
                      description: Commit of the repository. Absent for a claim.
                      type: string
                      maxLength: 64
                    license:
                      description: License that the model card names.
                      type: string
                      maxLength: 64
                    files:
                      description: The files that are used, sorted by path.
                      minItems: 1
                      maxItems: 48
                      type: array
                      items:
                        type: object
                        properties:
                          path:
                            type: string
                            minLength: 1
                            maxLength: 128
                            description: Path in the repository.
                          bytes:
                            type: integer
                            minimum: 0
                            description: Size in bytes.
                            format: int64
                          digest:
                            type: string
                            maxLength: 72
                            pattern: ^(sha256:[0-9a-f]{64}|gitsha1:[0-9a-f]{40})$
                            description: SHA-256 of the file, or its object name in git if the hub does not list that.
                        required:
                          - path
                          - bytes
                          - digest
                    adapter:
                      description: The files of architecture.pretrained.adapter.
                      type: object
                      properties:
                        commit:
                          description: Commit of the repository. Absent for a claim.
                          type: string
                          maxLength: 64
                        files:
                          minItems: 2
                          maxItems: 2
                          type: array
                          items:
                            type: object
                            properties:
                              path:
                                type: string
                                minLength: 1
                                maxLength: 128
                                description: Path in the repository.
                              bytes:
                                type: integer
                                minimum: 0
                                description: Size in bytes.
                                format: int64
                              digest:
                                type: string
                                maxLength: 72
                                pattern: ^(sha256:[0-9a-f]{64}|gitsha1:[0-9a-f]{40})$
                                description: SHA-256 of the file, or its object name in git if the hub does not list that.
                            required:
                              - path
                              - bytes
                              - digest
                          description: Its settings and its weights.
                        rank:
                          type: integer
                          minimum: 1
                          maximum: 128
                          description: The highest rank of its matrices.
                          format: int32
                        targetModules:
                          minItems: 1
                          maxItems: 16
                          type: array
                          items:
                            type: string
                            minLength: 1
                            maxLength: 64
                          description: The linear layers that it adapts.
                      required:
                        - files
                        - rank
                        - targetModules
                    base:
                      description: The version with these files. Absent until most validators have it.
                      type: object
                      properties:
                        cid:
                          type: string
                          maxLength: 128
                          description: CID of the version.
                        bytes:
                          type: integer
                          minimum: 0
                          description: Size in bytes.
                          format: int64
                        chunks:
                          type: integer
                          minimum: 0
                          description: Number of chunks.
                          format: int64
                        layerStarts:
                          maxItems: 256
                          type: array
                          items:
                            type: integer
                            minimum: 0
                            format: int64
                          description: Index of the first chunk of each layer, in ascending order. Shards are cut there.
                        sizes:
                          description: Only for a Model with a pipeline.
                          type: object
                          properties:
                            layers:
                              type: integer
                              minimum: 1
                              maximum: 4096
                              description: Number of layers.
                              format: int32
                            layerBytes:
                              type: integer
                              minimum: 1
                              description: Size of the matrices of one layer, in float32.
                              format: int64
                            headBytes:
                              type: integer
                              minimum: 0
                              description: The same for the head, which belongs to the last stage.
                              format: int64
                          required:
                            - layers
                            - layerBytes
                            - headBytes
                      required:
                        - cid
                        - bytes
                        - chunks
                        - layerStarts
                    estimate:
                      description: What one validator needs, or with a pipeline the largest stage. It is known before the weights are downloaded.
                      type: object
                      properties:
                        memoryBytes:
                          type: integer
                          minimum: 0
                          description: Memory, for resources.limits.memory.
                          format: int64
                        diskBytes:
                          type: integer
                          minimum: 0
                          description: What is kept on the volume, without data.
                          format: int64
                        storageBytes:
                          type: integer
                          minimum: 0
                          description: The same with reserves, for storage.size.
                          format: int64
                        stages:
                          description: Stages of the pipeline, or those that one would need. Absent if no division fits on the validators.
                          type: integer
                          minimum: 1
                          format: int64
                      required:
                        - memoryBytes
                        - diskBytes
                        - storageBytes
                    chat:
                      description: True if the files have a chat template, so that the model can chat.
                      type: boolean
                    download:
                      description: Progress of the download, or else of the slowest copy. Absent while no validator is getting the files.
                      type: object
                      properties:
                        source:
                          type: string
                          enum:
                            - hub
                            - claim
                            - peers
                          description: Where the files come from.
                        bytes:
                          type: integer
                          minimum: 0
                          description: Bytes that have arrived.
                          format: int64
                        total:
                          type: integer
                          minimum: 0
                          description: Bytes of all files.
                          format: int64
                        summary:
                          type: string
                          maxLength: 64
                          description: Progress as text, such as "40 % of 90 MB".
                      required:
                        - source
                        - bytes
                        - total
                        - summary
                    tokenization:
                      type: integer
                      description: No longer used. The operator removes it from stored Models.
              default:
                observedGeneration: -1
          description: "A model that validators train together: its architecture, its data and how to train it."
---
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
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: networks.murmuration.dev
  labels:
    app.kubernetes.io/name: murmuration
spec:
  group: murmuration.dev
  scope: Namespaced
  names:
    kind: Network
    listKind: NetworkList
    plural: networks
    singular: network
    shortNames:
      - net
    categories:
      - murmuration
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - name: Owner
          type: string
          jsonPath: .spec.owner
        - name: Agreement
          type: integer
          jsonPath: .status.agreement.number
          description: number of the agreement in force
        - name: Connected
          type: string
          jsonPath: .status.connected
          description: owners that we are connected to / all owners
        - name: Pending
          type: integer
          jsonPath: .status.pendingCount
          description: agreements that lack signatures
        - name: Ready
          type: string
          jsonPath: .status.ready
          description: yes, or no and the reason; kubectl describe has the fix
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Checked
          type: date
          jsonPath: .status.heartbeat.time
          description: time since the operator has confirmed these figures; it keeps growing while the operator is away
        - name: ID
          type: string
          jsonPath: .status.agreement.id
          description: digest of the first agreement
          priority: 1
        - name: Period
          type: integer
          jsonPath: .status.chain.period
          description: period of the last finalized block
          priority: 1
        - name: Earned
          type: string
          jsonPath: .status.chain.earned
          description: tokens that our keys have earned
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
                owner:
                  description: Our name among the owners. Absent in a network of one owner.
                  type: string
                  maxLength: 63
                  x-kubernetes-validations:
                    - rule: self.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
                      message: owner must be lower-case letters, digits and "-", beginning with a letter, such as "default".
                seats:
                  description: "Our validators that vote and connect to other owners. Without owner: those that buyers can reach."
                  minItems: 1
                  maxItems: 3
                  type: array
                  items:
                    type: object
                    properties:
                      node:
                        type: string
                        maxLength: 253
                        x-kubernetes-validations:
                          - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                            message: 'seats.node must be the name of an object: lower-case letters, digits, "-" and ".".'
                        description: Name of a ValidatorNode of this network.
                      address:
                        description: "Where other owners reach the seat. Default: the address of its load balancer, or none."
                        type: string
                        maxLength: 260
                        x-kubernetes-validations:
                          - rule: self.matches(r'^([a-z0-9]([-a-z0-9.]*[a-z0-9])?|\[[0-9a-f:]+\]):([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])$')
                            message: seats.address must be a host and a port in lower case, such as "seat.example.org:4003".
                      service:
                        description: "Service for port 4003 of the seat. Default: none."
                        type: object
                        properties:
                          type:
                            type: string
                            enum:
                              - NodePort
                              - LoadBalancer
                              - ClusterIP
                            description: Type of the Service. ClusterIP is for an Ingress or a Gateway, and needs address.
                          nodePort:
                            description: "Port on the nodes. Default: the cluster chooses one."
                            type: integer
                            minimum: 1
                            maximum: 65535
                            format: int32
                          annotations:
                            description: Annotations of the Service, such as settings of a load balancer.
                            type: object
                            additionalProperties:
                              type: string
                              maxLength: 16384
                            maxProperties: 64
                            x-kubernetes-validations:
                              - rule: self.all(name, !name.startsWith('murmuration.dev/'))
                                message: "names must not begin with murmuration.dev/, which the operator alone sets: choose another name."
                        required:
                          - type
                    required:
                      - node
                    x-kubernetes-validations:
                      - rule: "!has(self.service) || self.service.type != 'ClusterIP' || (has(self.address) && !has(self.service.nodePort))"
                        message: seats with a Service of type ClusterIP must have the address of their Ingress, and no nodePort.
                  x-kubernetes-validations:
                    - rule: self.all(a, self.exists_one(b, a.node == b.node))
                      message: seats must name each ValidatorNode only once.
                chain:
                  description: "The chain that holds deposits and jobs. Default: none."
                  type: object
                  properties:
                    rpc:
                      description: Address of a JSON-RPC endpoint. Use rpcSecretRef if it contains an API key.
                      type: string
                      maxLength: 2048
                      x-kubernetes-validations:
                        - rule: self.matches(r'^https?:\/\/[^\s]+$')
                          message: chain.rpc must be an address that begins with http:// or https://.
                    rpcSecretRef:
                      description: Secret with that address, under url.
                      type: object
                      properties:
                        name:
                          type: string
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'chain.rpcSecretRef.name must be the name of an object: lower-case letters, digits, "-" and ".".'
                          description: Name of the Secret with the address of the endpoint, in the same namespace.
                      required:
                        - name
                    chainId:
                      type: integer
                      minimum: 1
                      description: Id of the chain. An endpoint with another is not used.
                      format: int64
                    contracts:
                      type: object
                      properties:
                        stakes:
                          type: string
                          maxLength: 42
                          x-kubernetes-validations:
                            - rule: self.matches(r'^0x[0-9a-fA-F]{40}$')
                              message: 'contracts.stakes must be an address: "0x" and 40 hex digits, in quotes.'
                          description: Address of the contract Stakes.
                        jobs:
                          type: string
                          maxLength: 42
                          x-kubernetes-validations:
                            - rule: self.matches(r'^0x[0-9a-fA-F]{40}$')
                              message: 'contracts.jobs must be an address: "0x" and 40 hex digits, in quotes.'
                          description: Address of the contract Jobs.
                        storage:
                          type: string
                          maxLength: 42
                          x-kubernetes-validations:
                            - rule: self.matches(r'^0x[0-9a-fA-F]{40}$')
                              message: 'contracts.storage must be an address: "0x" and 40 hex digits, in quotes.'
                          description: Address of the contract Storage.
                        governance:
                          type: string
                          maxLength: 42
                          x-kubernetes-validations:
                            - rule: self.matches(r'^0x[0-9a-fA-F]{40}$')
                              message: 'contracts.governance must be an address: "0x" and 40 hex digits, in quotes.'
                          description: Address of the contract Governance.
                      required:
                        - stakes
                        - jobs
                        - storage
                        - governance
                      description: The deployment.
                    gasAccount:
                      type: object
                      properties:
                        secretRef:
                          type: object
                          properties:
                            name:
                              type: string
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                  message: 'chain.gasAccount.secretRef.name must be the name of an object: lower-case letters, digits, "-" and ".".'
                              description: Name of the Secret with the key of the account, in the same namespace.
                          required:
                            - name
                          description: Secret with the private key in hex under account.key, or with a keystore there and its password.
                      required:
                        - secretRef
                      description: Account from which the operator sends transactions, posts bonds and pays workers. It cannot move the deposits or pay of validators.
                    withdrawalAddress:
                      description: Account that may deposit for our stake keys. It owns the deposits and gets the pay.
                      type: string
                      maxLength: 42
                      x-kubernetes-validations:
                        - rule: self.matches(r'^0x[0-9a-fA-F]{40}$')
                          message: 'chain.withdrawalAddress must be an address: "0x" and 40 hex digits, in quotes.'
                    slashing:
                      default: Report
                      description: Whether the operator only reports a double vote, or also submits it, which burns part of a deposit.
                      type: string
                      enum:
                        - Report
                        - Submit
                    maxBond:
                      description: "Largest bond that the gas account posts for one key and one job or result, in tokens. Default: 10 units of the deployment, or a tenth of its smallest fixed deposit."
                      type: string
                      maxLength: 49
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[0-9]{1,30}(\.[0-9]{1,18})?$')
                          message: chain.maxBond must be a number of tokens in quotes, such as "12.5".
                    accepts:
                      description: "Which jobs the network takes. Default: none."
                      type: object
                      properties:
                        minPrice:
                          type: string
                          maxLength: 49
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[0-9]{1,30}(\.[0-9]{1,18})?$')
                              message: accepts.minPrice must be a number of tokens in quotes, such as "12.5".
                          description: Lowest price for a million audited training steps, in tokens.
                        minGainPrice:
                          description: "Lowest price for a fall of the validation loss by 1, in tokens. Default: such jobs are refused."
                          type: string
                          maxLength: 49
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[0-9]{1,30}(\.[0-9]{1,18})?$')
                              message: accepts.minGainPrice must be a number of tokens in quotes, such as "12.5".
                        minPay:
                          description: "Lowest pay that a job offers for one period, in tokens. Default: its budget must buy 100 steps at minPrice."
                          type: string
                          maxLength: 49
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[0-9]{1,30}(\.[0-9]{1,18})?$')
                              message: accepts.minPay must be a number of tokens in quotes, such as "12.5".
                        maxWeights:
                          type: integer
                          minimum: 1
                          maximum: 1000000000
                          description: Largest number of trained weights in the model of a job.
                          format: int32
                        maxJobs:
                          type: integer
                          minimum: 1
                          maximum: 16
                          description: Number of jobs that are trained at the same time. One more can be on trial for a place.
                          format: int32
                        hosts:
                          maxItems: 32
                          type: array
                          items:
                            type: string
                            maxLength: 260
                            x-kubernetes-validations:
                              - rule: self.matches(r'^(\*\.)?[a-z0-9]([-a-z0-9.]*[a-z0-9])?(:[0-9]{1,5})?$')
                                message: accepts.hosts must be host names in lower case, such as "data.example.org" or "*.example.org".
                          description: Hosts from which validators may download the data and pretrained models of jobs.
                        minStoragePay:
                          description: "Lowest pay for keeping a result for one period, in tokens. Default: no offer is taken."
                          type: string
                          maxLength: 49
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[0-9]{1,30}(\.[0-9]{1,18})?$')
                              message: accepts.minStoragePay must be a number of tokens in quotes, such as "12.5".
                      required:
                        - minPrice
                        - maxWeights
                        - maxJobs
                        - hosts
                    workers:
                      description: "Pays the workers of Models with admit: Enlisted, from the gas account."
                      type: object
                      properties:
                        contract:
                          type: string
                          maxLength: 42
                          x-kubernetes-validations:
                            - rule: self.matches(r'^0x[0-9a-fA-F]{40}$')
                              message: 'chain.workers.contract must be an address: "0x" and 40 hex digits, in quotes.'
                          description: Address of the contract Workers.
                        price:
                          type: string
                          maxLength: 49
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[0-9]{1,30}(\.[0-9]{1,18})?$')
                              message: chain.workers.price must be a number of tokens in quotes, such as "12.5".
                          description: Pay for 1000 accepted rows, in tokens. A deposit is at least 100 prices.
                        budget:
                          type: string
                          maxLength: 49
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[0-9]{1,30}(\.[0-9]{1,18})?$')
                              message: chain.workers.budget must be a number of tokens in quotes, such as "12.5".
                          description: The most that all workers earn in one period, in tokens.
                      required:
                        - contract
                        - price
                        - budget
                      x-kubernetes-validations:
                        - rule: self.price.matches('[1-9]')
                          message: chain.workers.price must be above 0, since it sets the deposit.
                          fieldPath: .price
                  required:
                    - chainId
                    - contracts
                    - gasAccount
                  x-kubernetes-validations:
                    - rule: "(has(self.rpc) ? 1 : 0) + (has(self.rpcSecretRef) ? 1 : 0) == 1"
                      message: chain must have exactly one of rpc and rpcSecretRef.
                agreements:
                  description: Content of an agreement file. The operator adds it to its record.
                  type: string
                  maxLength: 524288
                approved:
                  description: Digests of the agreements that the operator signs. A signature cannot be taken back.
                  maxItems: 256
                  type: array
                  items:
                    type: string
                    maxLength: 64
                    x-kubernetes-validations:
                      - rule: self.matches(r'^[0-9a-f]{64}$')
                        message: "approved must be digests of agreements: 64 lower-case hex digits."
                collectSignatures:
                  description: "Whether our seats connect to those of a first agreement as soon as we have signed it, to exchange the other signatures. Nothing else is exchanged until it has all. It has no effect while the network has Models. Default: false."
                  type: boolean
                blocked:
                  description: Owners that our seats do not connect to. They keep their weight.
                  maxItems: 16
                  type: array
                  items:
                    type: string
                    maxLength: 63
                    x-kubernetes-validations:
                      - rule: self.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
                        message: blocked must be lower-case letters, digits and "-", beginning with a letter, such as "default".
                addresses:
                  description: Addresses that replace those in the agreement, for our seats only.
                  maxItems: 16
                  type: array
                  items:
                    type: object
                    properties:
                      owner:
                        type: string
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
                            message: addresses.owner must be lower-case letters, digits and "-", beginning with a letter, such as "default".
                        description: Name of another owner.
                      addresses:
                        minItems: 1
                        maxItems: 3
                        type: array
                        items:
                          type: string
                          maxLength: 260
                          x-kubernetes-validations:
                            - rule: self.matches(r'^([a-z0-9]([-a-z0-9.]*[a-z0-9])?|\[[0-9a-f:]+\]):([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])$')
                              message: addresses.addresses must be a host and a port in lower case, such as "seat.example.org:4003".
                        description: Where its seats are reached. Each address is tried for each seat.
                    required:
                      - owner
                      - addresses
                proxy:
                  description: "How our seats dial other owners. Adding or removing it replaces their pods. Default: directly."
                  type: object
                  properties:
                    secretRef:
                      type: object
                      properties:
                        name:
                          type: string
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'proxy.secretRef.name must be the name of an object: lower-case letters, digits, "-" and ".".'
                          description: Name of the Secret with the proxy, in the same namespace.
                      required:
                        - name
                      description: Secret with any of the keys HTTPS_PROXY, NO_PROXY and ca.crt, the certificates of further authorities.
                  required:
                    - secretRef
              x-kubernetes-validations:
                - rule: "has(self.owner) ? has(self.seats) : has(self.chain)"
                  message: A Network must have owner and seats, or chain. A network of one owner without a chain needs no Network.
                - rule: has(self.owner) || !(has(self.agreements) || has(self.approved) || has(self.blocked) || has(self.addresses))
                  message: "agreements, approved, blocked and addresses are about other owners: remove them, or set owner."
                - rule: has(self.owner) || !has(self.collectSignatures)
                  message: "collectSignatures is about other owners: remove it, or set owner."
                - rule: has(self.owner) || !has(self.proxy)
                  message: "proxy is about other owners: remove it, or set owner."
                - rule: "!has(self.owner) || !has(self.chain) || !has(self.chain.accepts)"
                  message: "chain.accepts is not allowed with owner: propose the policy in an agreement with murmur network propose --chain."
                  fieldPath: .chain
                - rule: "!has(self.blocked) || !has(self.owner) || !(self.owner in self.blocked)"
                  message: "blocked must not contain our own name: remove it."
                  fieldPath: .blocked
                - rule: has(self.owner) == has(oldSelf.owner) && (!has(self.owner) || self.owner == oldSelf.owner)
                  message: owner cannot be changed once set. Delete the Network, and join again under the other name.
                  fieldPath: .owner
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
                card:
                  description: What other owners need to propose an agreement with us. It has no secrets.
                  type: object
                  properties:
                    owner:
                      type: string
                      maxLength: 63
                      description: Our name.
                    authority:
                      type: string
                      maxLength: 128
                      description: Peer id of the key that signs agreements and charters.
                    seats:
                      maxItems: 3
                      type: array
                      items:
                        type: object
                        properties:
                          peerId:
                            type: string
                            maxLength: 128
                            description: Peer id of the seat.
                          stakeKey:
                            type: string
                            maxLength: 66
                            description: Its public stake key.
                          addresses:
                            maxItems: 8
                            type: array
                            items:
                              type: string
                              maxLength: 512
                            description: Its multiaddrs. Empty if it only dials out.
                        required:
                          - peerId
                          - stakeKey
                          - addresses
                      description: Our seats.
                  required:
                    - owner
                    - authority
                    - seats
                agreement:
                  description: The agreement in force.
                  type: object
                  properties:
                    id:
                      type: string
                      maxLength: 66
                      description: Digest of the first agreement, which identifies the joint network.
                    number:
                      type: integer
                      minimum: 0
                      description: Number of the agreement.
                      format: int64
                    digest:
                      type: string
                      maxLength: 66
                      description: Its digest.
                  required:
                    - id
                    - number
                    - digest
                pending:
                  description: Agreements that lack signatures.
                  maxItems: 16
                  type: array
                  items:
                    type: object
                    properties:
                      digest:
                        type: string
                        maxLength: 66
                        description: Digest of the agreement, for spec.approved.
                      number:
                        type: integer
                        minimum: 0
                        description: Its number.
                        format: int64
                      signedBy:
                        maxItems: 32
                        type: array
                        items:
                          type: string
                          maxLength: 63
                        description: Owners that have signed it.
                      missing:
                        maxItems: 32
                        type: array
                        items:
                          type: string
                          maxLength: 63
                        description: Owners whose signatures are missing.
                      conflictsWith:
                        maxItems: 16
                        type: array
                        items:
                          type: string
                          maxLength: 66
                        description: Other agreements that compete with it.
                      refusal:
                        description: Why the operator does not sign it, although it is approved.
                        type: string
                        maxLength: 1024
                    required:
                      - digest
                      - number
                      - signedBy
                      - missing
                      - conflictsWith
                pendingCount:
                  description: Number of agreements that lack signatures.
                  type: integer
                  minimum: 0
                  format: int64
                owners:
                  description: The owners of the agreement in force, including us.
                  maxItems: 16
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        maxLength: 63
                        description: Name of the owner.
                      weight:
                        type: integer
                        minimum: 0
                        description: Its weight in the agreement.
                        format: int64
                      seats:
                        type: integer
                        minimum: 0
                        description: Number of its seats.
                        format: int64
                      exposed:
                        description: Number of its seats that have an address. The others only dial out.
                        type: integer
                        minimum: 0
                        format: int64
                      connected:
                        type: integer
                        minimum: 0
                        description: "Number of its seats that ours are connected to. For us: seats that report."
                        format: int64
                      indirect:
                        description: "true: both its seats and ours only dial out, and we hear from it through another owner."
                        type: boolean
                      lastContact:
                        description: When our seats last heard from it, also through others. Rounded down to 10 s.
                        type: string
                        format: date-time
                      blocked:
                        description: Whether it is in spec.blocked.
                        type: boolean
                      problem:
                        description: Why it cannot be reached.
                        type: string
                        maxLength: 1024
                      models:
                        maxItems: 64
                        type: array
                        items:
                          type: object
                          properties:
                            name:
                              type: string
                              maxLength: 63
                              description: Name of the model.
                            metrics:
                              description: Metrics of its weights in training on its own test rows, as it reports them.
                              type: object
                              properties:
                                accuracy:
                                  type: string
                                  maxLength: 32
                                loss:
                                  type: string
                                  maxLength: 32
                                balancedAccuracy:
                                  type: string
                                  maxLength: 32
                                f1:
                                  type: string
                                  maxLength: 32
                                auc:
                                  type: string
                                  maxLength: 32
                                rmse:
                                  type: string
                                  maxLength: 32
                                mae:
                                  type: string
                                  maxLength: 32
                                r2:
                                  type: string
                                  maxLength: 32
                                perplexity:
                                  type: string
                                  maxLength: 32
                            alone:
                              description: Metrics that it reaches alone, if it measures them.
                              type: object
                              properties:
                                accuracy:
                                  type: string
                                  maxLength: 32
                                loss:
                                  type: string
                                  maxLength: 32
                                balancedAccuracy:
                                  type: string
                                  maxLength: 32
                                f1:
                                  type: string
                                  maxLength: 32
                                auc:
                                  type: string
                                  maxLength: 32
                                rmse:
                                  type: string
                                  maxLength: 32
                                mae:
                                  type: string
                                  maxLength: 32
                                r2:
                                  type: string
                                  maxLength: 32
                                perplexity:
                                  type: string
                                  maxLength: 32
                            bestVersion:
                              description: The certified version that it finds best, as it reports it. Absent until that is measured.
                              type: object
                              properties:
                                cid:
                                  type: string
                                  maxLength: 256
                                  description: Content hash of the version.
                                age:
                                  type: integer
                                  minimum: 0
                                  description: Number of the version.
                                  format: int64
                                metrics:
                                  type: object
                                  properties:
                                    accuracy:
                                      type: string
                                      maxLength: 32
                                    loss:
                                      type: string
                                      maxLength: 32
                                    balancedAccuracy:
                                      type: string
                                      maxLength: 32
                                    f1:
                                      type: string
                                      maxLength: 32
                                    auc:
                                      type: string
                                      maxLength: 32
                                    rmse:
                                      type: string
                                      maxLength: 32
                                    mae:
                                      type: string
                                      maxLength: 32
                                    r2:
                                      type: string
                                      maxLength: 32
                                    perplexity:
                                      type: string
                                      maxLength: 32
                                  description: Metrics on the test rows of one of its validators.
                                rows:
                                  description: Number of these rows. It and the intervals come with the final result of common rounds.
                                  type: integer
                                  minimum: 0
                                  format: int64
                                low:
                                  description: Lower ends of the 95 % confidence intervals of the main metrics.
                                  type: object
                                  properties:
                                    accuracy:
                                      type: string
                                      maxLength: 32
                                    loss:
                                      type: string
                                      maxLength: 32
                                    balancedAccuracy:
                                      type: string
                                      maxLength: 32
                                    f1:
                                      type: string
                                      maxLength: 32
                                    auc:
                                      type: string
                                      maxLength: 32
                                    rmse:
                                      type: string
                                      maxLength: 32
                                    mae:
                                      type: string
                                      maxLength: 32
                                    r2:
                                      type: string
                                      maxLength: 32
                                    perplexity:
                                      type: string
                                      maxLength: 32
                                high:
                                  description: Their upper ends.
                                  type: object
                                  properties:
                                    accuracy:
                                      type: string
                                      maxLength: 32
                                    loss:
                                      type: string
                                      maxLength: 32
                                    balancedAccuracy:
                                      type: string
                                      maxLength: 32
                                    f1:
                                      type: string
                                      maxLength: 32
                                    auc:
                                      type: string
                                      maxLength: 32
                                    rmse:
                                      type: string
                                      maxLength: 32
                                    mae:
                                      type: string
                                      maxLength: 32
                                    r2:
                                      type: string
                                      maxLength: 32
                                    perplexity:
                                      type: string
                                      maxLength: 32
                              required:
                                - cid
                                - age
                                - metrics
                          required:
                            - name
                        description: Its results for the models of the agreement.
                    required:
                      - name
                      - weight
                      - seats
                      - connected
                      - models
                formerOwners:
                  description: Owners that have left, with their last results for the models that remain. Reports need them.
                  maxItems: 16
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        maxLength: 63
                        description: Name of the owner.
                      models:
                        maxItems: 64
                        type: array
                        items:
                          type: object
                          properties:
                            name:
                              type: string
                              maxLength: 63
                              description: Name of the model.
                            metrics:
                              description: Metrics of its weights in training on its own test rows, as it reports them.
                              type: object
                              properties:
                                accuracy:
                                  type: string
                                  maxLength: 32
                                loss:
                                  type: string
                                  maxLength: 32
                                balancedAccuracy:
                                  type: string
                                  maxLength: 32
                                f1:
                                  type: string
                                  maxLength: 32
                                auc:
                                  type: string
                                  maxLength: 32
                                rmse:
                                  type: string
                                  maxLength: 32
                                mae:
                                  type: string
                                  maxLength: 32
                                r2:
                                  type: string
                                  maxLength: 32
                                perplexity:
                                  type: string
                                  maxLength: 32
                            alone:
                              description: Metrics that it reaches alone, if it measures them.
                              type: object
                              properties:
                                accuracy:
                                  type: string
                                  maxLength: 32
                                loss:
                                  type: string
                                  maxLength: 32
                                balancedAccuracy:
                                  type: string
                                  maxLength: 32
                                f1:
                                  type: string
                                  maxLength: 32
                                auc:
                                  type: string
                                  maxLength: 32
                                rmse:
                                  type: string
                                  maxLength: 32
                                mae:
                                  type: string
                                  maxLength: 32
                                r2:
                                  type: string
                                  maxLength: 32
                                perplexity:
                                  type: string
                                  maxLength: 32
                            bestVersion:
                              description: The certified version that it finds best, as it reports it. Absent until that is measured.
                              type: object
                              properties:
                                cid:
                                  type: string
                                  maxLength: 256
                                  description: Content hash of the version.
                                age:
                                  type: integer
                                  minimum: 0
                                  description: Number of the version.
                                  format: int64
                                metrics:
                                  type: object
                                  properties:
                                    accuracy:
                                      type: string
                                      maxLength: 32
                                    loss:
                                      type: string
                                      maxLength: 32
                                    balancedAccuracy:
                                      type: string
                                      maxLength: 32
                                    f1:
                                      type: string
                                      maxLength: 32
                                    auc:
                                      type: string
                                      maxLength: 32
                                    rmse:
                                      type: string
                                      maxLength: 32
                                    mae:
                                      type: string
                                      maxLength: 32
                                    r2:
                                      type: string
                                      maxLength: 32
                                    perplexity:
                                      type: string
                                      maxLength: 32
                                  description: Metrics on the test rows of one of its validators.
                                rows:
                                  description: Number of these rows. It and the intervals come with the final result of common rounds.
                                  type: integer
                                  minimum: 0
                                  format: int64
                                low:
                                  description: Lower ends of the 95 % confidence intervals of the main metrics.
                                  type: object
                                  properties:
                                    accuracy:
                                      type: string
                                      maxLength: 32
                                    loss:
                                      type: string
                                      maxLength: 32
                                    balancedAccuracy:
                                      type: string
                                      maxLength: 32
                                    f1:
                                      type: string
                                      maxLength: 32
                                    auc:
                                      type: string
                                      maxLength: 32
                                    rmse:
                                      type: string
                                      maxLength: 32
                                    mae:
                                      type: string
                                      maxLength: 32
                                    r2:
                                      type: string
                                      maxLength: 32
                                    perplexity:
                                      type: string
                                      maxLength: 32
                                high:
                                  description: Their upper ends.
                                  type: object
                                  properties:
                                    accuracy:
                                      type: string
                                      maxLength: 32
                                    loss:
                                      type: string
                                      maxLength: 32
                                    balancedAccuracy:
                                      type: string
                                      maxLength: 32
                                    f1:
                                      type: string
                                      maxLength: 32
                                    auc:
                                      type: string
                                      maxLength: 32
                                    rmse:
                                      type: string
                                      maxLength: 32
                                    mae:
                                      type: string
                                      maxLength: 32
                                    r2:
                                      type: string
                                      maxLength: 32
                                    perplexity:
                                      type: string
                                      maxLength: 32
                              required:
                                - cid
                                - age
                                - metrics
                          required:
                            - name
                        description: Its results for the models of the agreement.
                    required:
                      - name
                      - models
                connected:
                  description: Owners that we are connected to and all owners, such as "2/3".
                  type: string
                  maxLength: 16
                endpoints:
                  description: Multiaddrs at which buyers reach the seats of a network of one owner.
                  maxItems: 24
                  type: array
                  items:
                    type: string
                    maxLength: 640
                chain:
                  description: What the operator has read from the chain.
                  type: object
                  properties:
                    network:
                      type: string
                      maxLength: 128
                      description: Name of the deployment, which votes carry.
                    block:
                      type: integer
                      minimum: 0
                      description: The finalized block that was read last.
                      format: int64
                    period:
                      type: integer
                      minimum: 0
                      description: Period of that block.
                      format: int64
                    settledPeriod:
                      description: Period of the last statement that the chain has accepted.
                      type: integer
                      minimum: 0
                      format: int64
                    payRules:
                      description: "Version of the rules of pay: 2, or 1 until validators with more than two thirds of the deposits run release 0.4.0 or later."
                      type: integer
                      minimum: 0
                      format: int64
                    token:
                      type: object
                      properties:
                        symbol:
                          type: string
                          maxLength: 32
                          description: Its symbol.
                        decimals:
                          type: integer
                          minimum: 0
                          description: Its number of decimal places.
                          format: int64
                      required:
                        - symbol
                        - decimals
                      description: The token of all amounts.
                    gasAccount:
                      description: Account that pays for transactions. Absent while its Secret cannot be used.
                      type: object
                      properties:
                        address:
                          type: string
                          maxLength: 42
                          description: Its address.
                        balance:
                          type: string
                          maxLength: 100
                          description: Its balance in ether.
                      required:
                        - address
                        - balance
                    pendingTransactions:
                      type: integer
                      minimum: 0
                      description: Number of transactions that are not final.
                      format: int64
                    deposited:
                      type: string
                      maxLength: 100
                      description: Sum of the deposits of our keys.
                    earned:
                      type: string
                      maxLength: 100
                      description: What our keys have earned with jobs so far.
                    bonds:
                      description: The bonds of our keys.
                      type: object
                      properties:
                        holdings:
                          type: integer
                          minimum: 0
                          description: Number of results that our keys keep for a bond.
                          format: int64
                        openChallenges:
                          type: integer
                          minimum: 0
                          description: Number of their challenges that are not answered in a finalized block.
                          format: int64
                        recentlyLost:
                          type: integer
                          minimum: 0
                          description: Number of bonds for training or storage whose loss was seen within the last day.
                          format: int64
                      required:
                        - holdings
                        - openChallenges
                        - recentlyLost
                    release:
                      description: The release that governance recommends.
                      type: object
                      properties:
                        version:
                          type: string
                          maxLength: 128
                          description: Its version.
                        digest:
                          type: string
                          maxLength: 128
                          description: Digest of its image.
                      required:
                        - version
                        - digest
                    jobs:
                      maxItems: 64
                      type: array
                      items:
                        type: object
                        properties:
                          id:
                            type: integer
                            minimum: 0
                            description: Id of the job.
                            format: int64
                          model:
                            description: Name of its Model.
                            type: string
                            maxLength: 253
                          phase:
                            type: string
                            enum:
                              - Refused
                              - Waiting
                              - Training
                              - Paused
                              - Ended
                            description: What the network does with it.
                          message:
                            description: Why it is not trained.
                            type: string
                            maxLength: 1024
                          price:
                            type: string
                            maxLength: 100
                            description: Its price for a million units of work.
                          budget:
                            type: string
                            maxLength: 100
                            description: Its budget.
                          earned:
                            type: string
                            maxLength: 100
                            description: What our keys have earned with it.
                        required:
                          - id
                          - phase
                          - price
                          - budget
                          - earned
                      description: The jobs on the chain.
                  required:
                    - network
                    - block
                    - period
                    - token
                    - pendingTransactions
                    - deposited
                    - earned
                    - jobs
                debts:
                  description: Present while leaving the deployment would lose pay or bonds.
                  type: object
                  properties:
                    awaits:
                      maxItems: 8
                      type: array
                      items:
                        type: string
                        maxLength: 512
                      description: What a deletion or a change of the deployment would wait for.
                    chain:
                      type: string
                      maxLength: 65536
                      description: spec.chain as JSON. The operator goes on using it during that wait.
                    trainedIn:
                      description: The last period with work for a job, until its statement has arrived.
                      type: integer
                      minimum: 0
                      format: int64
                  required:
                    - awaits
                    - chain
              default:
                observedGeneration: -1
          required:
            - spec
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 63 && self.metadata.name.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
              message: 'metadata.name of a Network must be at most 63 characters: lower-case letters, digits and "-", beginning with a letter.'
          description: Our part in a joint network, in which several owners train together. It has the name of the network.
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: stakekeyreservations.murmuration.dev
  labels:
    app.kubernetes.io/name: murmuration
spec:
  group: murmuration.dev
  scope: Cluster
  names:
    kind: StakeKeyReservation
    listKind: StakeKeyReservationList
    plural: stakekeyreservations
    singular: stakekeyreservation
    shortNames:
      - skr
    categories:
      - murmuration
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - name: Namespace
          type: string
          jsonPath: .spec.nodeRef.namespace
        - name: Validator
          type: string
          jsonPath: .spec.nodeRef.name
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Public-Key
          type: string
          jsonPath: .spec.publicKey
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
                publicKey:
                  type: string
                  maxLength: 66
                  x-kubernetes-validations:
                    - rule: self.matches(r'^([0-9a-f]{64}|[0-9a-f]{66})$')
                      message: "publicKey must be the public stake key in lower-case hex: 64 or 66 characters."
                  description: Public stake key, in lower-case hex.
                nodeRef:
                  type: object
                  properties:
                    namespace:
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: 'nodeRef.namespace must be the name of an object: lower-case letters, digits, "-" and ".".'
                      description: Namespace of the ValidatorNode.
                    name:
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: 'nodeRef.name must be the name of an object: lower-case letters, digits, "-" and ".".'
                      description: Name of the ValidatorNode.
                    uid:
                      type: string
                      minLength: 1
                      maxLength: 64
                      description: UID of the ValidatorNode, so that a later one with the same name is not mistaken for it.
                  required:
                    - namespace
                    - name
                    - uid
                  description: The only ValidatorNode that may sign with the key.
              required:
                - publicKey
                - nodeRef
              x-kubernetes-validations:
                - rule: has(self.publicKey) == has(oldSelf.publicKey) && (!has(self.publicKey) || self.publicKey == oldSelf.publicKey)
                  message: publicKey cannot be changed once set. Delete the reservation instead, once no pod can sign with the key.
                  fieldPath: .publicKey
                - rule: has(self.nodeRef) == has(oldSelf.nodeRef) && (!has(self.nodeRef) || self.nodeRef == oldSelf.nodeRef)
                  message: nodeRef cannot be changed once set. Delete the reservation instead, once no pod can sign with the key.
                  fieldPath: .nodeRef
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
                podUid:
                  description: UID of the pod that can sign with the key.
                  type: string
                  maxLength: 64
                nodeName:
                  description: Node that this pod runs on.
                  type: string
                  maxLength: 253
          required:
            - spec
          x-kubernetes-validations:
            - rule: self.metadata.name.matches(r'^[0-9a-f]{64}$')
              message: metadata.name of a StakeKeyReservation must be the sha256 of the public key in lower-case hex.
          description: A lock that keeps two validators from using the same stake key. Created by the operator.
---
# The operator, generated from the Helm chart by `npm run chart`.
apiVersion: v1
kind: Namespace
metadata:
  name: murmuration-system
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: murmuration
  namespace: murmuration-system
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: murmuration
    app.kubernetes.io/name: murmuration
    app.kubernetes.io/part-of: murmuration
    app.kubernetes.io/version: 0.7.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: murmuration
      app.kubernetes.io/instance: murmuration
      app.kubernetes.io/component: operator
  policyTypes:
    - Ingress
    - Egress
  ingress:
    - ports:
        - port: metrics
      from:
        - podSelector: {}
    - ports:
        - port: health
  egress:
    - ports:
        - port: 53
          protocol: UDP
        - port: 53
          protocol: TCP
    - ports:
        - port: 443
        - port: 6443
    - to:
        - namespaceSelector: {}
          podSelector:
            matchExpressions:
              - key: murmuration.dev/network
                operator: Exists
      ports:
        - port: 4001
        - port: 4002
    - to:
        - podSelector:
            matchLabels:
              murmuration.dev/trial-chain: "true"
      ports:
        - port: 8545
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: murmuration-validators
  namespace: default
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: murmuration
    app.kubernetes.io/name: murmuration
    app.kubernetes.io/part-of: murmuration
    app.kubernetes.io/version: 0.7.0
    murmuration.dev/for-validators: "true"
spec:
  podSelector:
    matchExpressions:
      - key: murmuration.dev/network
        operator: Exists
  policyTypes:
    - Ingress
  ingress:
    - from:
        - podSelector:
            matchExpressions:
              - key: murmuration.dev/network
                operator: Exists
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: murmuration-system
          podSelector:
            matchLabels:
              app.kubernetes.io/name: murmuration
              app.kubernetes.io/instance: murmuration
              app.kubernetes.io/component: operator
      ports:
        - port: 4001
        - port: 4002
        - port: 4003
    - ports:
        - port: 8080
      from:
        - podSelector: {}
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: murmuration-system
          podSelector:
            matchLabels:
              app.kubernetes.io/name: murmuration
              app.kubernetes.io/instance: murmuration
              app.kubernetes.io/component: operator
    - ports:
        - port: 4004
    - from:
        - podSelector:
            matchExpressions:
              - key: murmuration.dev/training-model
                operator: Exists
      ports:
        - port: 4005
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: murmuration-published
  namespace: default
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: murmuration
    app.kubernetes.io/name: murmuration
    app.kubernetes.io/part-of: murmuration
    app.kubernetes.io/version: 0.7.0
    murmuration.dev/for-validators: "true"
spec:
  podSelector:
    matchExpressions:
      - key: murmuration.dev/network
        operator: Exists
      - key: murmuration.dev/http-internal
        operator: DoesNotExist
  policyTypes:
    - Ingress
  ingress:
    - ports:
        - port: 8080
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: murmuration-training
  namespace: default
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: murmuration
    app.kubernetes.io/name: murmuration
    app.kubernetes.io/part-of: murmuration
    app.kubernetes.io/version: 0.7.0
    murmuration.dev/for-validators: "true"
spec:
  podSelector:
    matchExpressions:
      - key: murmuration.dev/training-model
        operator: Exists
  policyTypes:
    - Ingress
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: murmuration-seats
  namespace: default
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: murmuration
    app.kubernetes.io/name: murmuration
    app.kubernetes.io/part-of: murmuration
    app.kubernetes.io/version: 0.7.0
    murmuration.dev/for-validators: "true"
spec:
  podSelector:
    matchLabels:
      murmuration.dev/exposed-seat: "true"
  policyTypes:
    - Ingress
  ingress:
    - ports:
        - port: 4003
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: murmuration-validators
  namespace: murmuration-system
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: murmuration
    app.kubernetes.io/name: murmuration
    app.kubernetes.io/part-of: murmuration
    app.kubernetes.io/version: 0.7.0
    murmuration.dev/for-validators: "true"
spec:
  podSelector:
    matchExpressions:
      - key: murmuration.dev/network
        operator: Exists
  policyTypes:
    - Ingress
  ingress:
    - from:
        - podSelector:
            matchExpressions:
              - key: murmuration.dev/network
                operator: Exists
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: murmuration-system
          podSelector:
            matchLabels:
              app.kubernetes.io/name: murmuration
              app.kubernetes.io/instance: murmuration
              app.kubernetes.io/component: operator
      ports:
        - port: 4001
        - port: 4002
        - port: 4003
    - ports:
        - port: 8080
      from:
        - podSelector: {}
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: murmuration-system
          podSelector:
            matchLabels:
              app.kubernetes.io/name: murmuration
              app.kubernetes.io/instance: murmuration
              app.kubernetes.io/component: operator
    - ports:
        - port: 4004
    - from:
        - podSelector:
            matchExpressions:
              - key: murmuration.dev/training-model
                operator: Exists
      ports:
        - port: 4005
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: murmuration-published
  namespace: murmuration-system
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: murmuration
    app.kubernetes.io/name: murmuration
    app.kubernetes.io/part-of: murmuration
    app.kubernetes.io/version: 0.7.0
    murmuration.dev/for-validators: "true"
spec:
  podSelector:
    matchExpressions:
      - key: murmuration.dev/network
        operator: Exists
      - key: murmuration.dev/http-internal
        operator: DoesNotExist
  policyTypes:
    - Ingress
  ingress:
    - ports:
        - port: 8080
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: murmuration-training
  namespace: murmuration-system
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: murmuration
    app.kubernetes.io/name: murmuration
    app.kubernetes.io/part-of: murmuration
    app.kubernetes.io/version: 0.7.0
    murmuration.dev/for-validators: "true"
spec:
  podSelector:
    matchExpressions:
      - key: murmuration.dev/training-model
        operator: Exists
  policyTypes:
    - Ingress
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: murmuration-seats
  namespace: murmuration-system
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: murmuration
    app.kubernetes.io/name: murmuration
    app.kubernetes.io/part-of: murmuration
    app.kubernetes.io/version: 0.7.0
    murmuration.dev/for-validators: "true"
spec:
  podSelector:
    matchLabels:
      murmuration.dev/exposed-seat: "true"
  policyTypes:
    - Ingress
  ingress:
    - ports:
        - port: 4003
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: murmuration
  namespace: murmuration-system
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: murmuration
    app.kubernetes.io/name: murmuration
    app.kubernetes.io/part-of: murmuration
    app.kubernetes.io/version: 0.7.0
spec:
  minAvailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: murmuration
      app.kubernetes.io/instance: murmuration
      app.kubernetes.io/component: operator
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: murmuration
  namespace: murmuration-system
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: murmuration
    app.kubernetes.io/name: murmuration
    app.kubernetes.io/part-of: murmuration
    app.kubernetes.io/version: 0.7.0
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: murmuration-fleets
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: murmuration
    app.kubernetes.io/name: murmuration
    app.kubernetes.io/part-of: murmuration
    app.kubernetes.io/version: 0.7.0
rules:
  - apiGroups:
      - murmuration.dev
    resources:
      - validatorfleets
      - networks
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - murmuration.dev
    resources:
      - networks
    verbs:
      - patch
  - apiGroups:
      - murmuration.dev
    resources:
      - models
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - murmuration.dev
    resources:
      - validatornodes
      - modelshards
    verbs:
      - get
      - list
      - watch
      - create
      - update
      - patch
      - delete
  - apiGroups:
      - murmuration.dev
    resources:
      - validatornodes/status
      - validatorfleets/status
      - models/status
      - modelshards/status
      - networks/status
    verbs:
      - get
      - update
      - patch
  - apiGroups:
      - murmuration.dev
    resources:
      - validatornodes/finalizers
      - validatorfleets/finalizers
      - models/finalizers
      - modelshards/finalizers
      - networks/finalizers
    verbs:
      - update
  - apiGroups:
      - ""
    resources:
      - pods
      - services
      - persistentvolumeclaims
      - configmaps
    verbs:
      - get
      - list
      - watch
      - create
      - update
      - patch
      - delete
  - apiGroups:
      - ""
    resources:
      - secrets
    verbs:
      - get
      - list
      - watch
      - create
      - delete
  - apiGroups:
      - policy
    resources:
      - poddisruptionbudgets
    verbs:
      - get
      - list
      - watch
      - create
      - patch
  - apiGroups:
      - events.k8s.io
    resources:
      - events
    verbs:
      - create
      - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: murmuration-cluster
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: murmuration
    app.kubernetes.io/name: murmuration
    app.kubernetes.io/part-of: murmuration
    app.kubernetes.io/version: 0.7.0
rules:
  - apiGroups:
      - murmuration.dev
    resources:
      - stakekeyreservations
    verbs:
      - get
      - list
      - watch
      - create
      - update
      - patch
      - delete
  - apiGroups:
      - murmuration.dev
    resources:
      - stakekeyreservations/status
    verbs:
      - get
      - update
      - patch
  - apiGroups:
      - ""
    resources:
      - nodes
      - namespaces
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - networking.k8s.io
    resources:
      - networkpolicies
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - networking.k8s.io
    resources:
      - networkpolicies
    resourceNames:
      - murmuration-validators-copy
      - murmuration-published-copy
      - murmuration-training-copy
      - murmuration-seats-copy
    verbs:
      - create
      - patch
      - delete
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: murmuration-view
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: murmuration
    app.kubernetes.io/name: murmuration
    app.kubernetes.io/part-of: murmuration
    app.kubernetes.io/version: 0.7.0
    rbac.authorization.k8s.io/aggregate-to-view: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups:
      - murmuration.dev
    resources:
      - validatorfleets
      - validatornodes
      - models
      - modelshards
      - networks
      - stakekeyreservations
    verbs:
      - get
      - list
      - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: murmuration-edit
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: murmuration
    app.kubernetes.io/name: murmuration
    app.kubernetes.io/part-of: murmuration
    app.kubernetes.io/version: 0.7.0
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups:
      - murmuration.dev
    resources:
      - validatorfleets
      - validatornodes
      - models
      - modelshards
      - networks
      - stakekeyreservations
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - murmuration.dev
    resources:
      - validatorfleets
      - validatornodes
      - models
      - modelshards
    verbs:
      - create
      - update
      - patch
      - delete
      - deletecollection
  - apiGroups:
      - murmuration.dev
    resources:
      - validatorfleets/scale
    verbs:
      - get
      - update
      - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: murmuration-key-admin
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: murmuration
    app.kubernetes.io/name: murmuration
    app.kubernetes.io/part-of: murmuration
    app.kubernetes.io/version: 0.7.0
rules:
  - apiGroups:
      - murmuration.dev
    resources:
      - validatornodes
    verbs:
      - get
      - list
      - watch
      - patch
  - apiGroups:
      - murmuration.dev
    resources:
      - stakekeyreservations
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - murmuration.dev
    resources:
      - networks
    verbs:
      - get
      - list
      - watch
      - create
      - update
      - patch
      - delete
  - apiGroups:
      - ""
    resources:
      - secrets
    verbs:
      - get
      - create
      - update
      - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: murmuration-cluster
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: murmuration
    app.kubernetes.io/name: murmuration
    app.kubernetes.io/part-of: murmuration
    app.kubernetes.io/version: 0.7.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: murmuration-cluster
subjects:
  - kind: ServiceAccount
    name: murmuration
    namespace: murmuration-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: murmuration-fleets
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: murmuration
    app.kubernetes.io/name: murmuration
    app.kubernetes.io/part-of: murmuration
    app.kubernetes.io/version: 0.7.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: murmuration-fleets
subjects:
  - kind: ServiceAccount
    name: murmuration
    namespace: murmuration-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: murmuration
  namespace: murmuration-system
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: murmuration
    app.kubernetes.io/name: murmuration
    app.kubernetes.io/part-of: murmuration
    app.kubernetes.io/version: 0.7.0
rules:
  - apiGroups:
      - coordination.k8s.io
    resources:
      - leases
    verbs:
      - get
      - list
      - watch
      - create
      - update
      - patch
  - apiGroups:
      - ""
    resources:
      - secrets
    verbs:
      - create
  - apiGroups:
      - ""
    resources:
      - secrets
    resourceNames:
      - murmuration-authority
    verbs:
      - get
  - apiGroups:
      - ""
    resources:
      - configmaps
    verbs:
      - get
      - list
      - watch
      - create
      - update
      - patch
  - apiGroups:
      - ""
    resources:
      - pods
    verbs:
      - get
  - apiGroups:
      - events.k8s.io
    resources:
      - events
    verbs:
      - create
      - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: murmuration
  namespace: murmuration-system
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: murmuration
    app.kubernetes.io/name: murmuration
    app.kubernetes.io/part-of: murmuration
    app.kubernetes.io/version: 0.7.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: murmuration
subjects:
  - kind: ServiceAccount
    name: murmuration
    namespace: murmuration-system
---
apiVersion: v1
kind: Service
metadata:
  name: murmuration-metrics
  namespace: murmuration-system
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: murmuration
    app.kubernetes.io/name: murmuration
    app.kubernetes.io/part-of: murmuration
    app.kubernetes.io/version: 0.7.0
spec:
  selector:
    app.kubernetes.io/name: murmuration
    app.kubernetes.io/instance: murmuration
    app.kubernetes.io/component: operator
  ports:
    - name: metrics
      port: 8080
      targetPort: metrics
      protocol: TCP
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: murmuration
  namespace: murmuration-system
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: murmuration
    app.kubernetes.io/name: murmuration
    app.kubernetes.io/part-of: murmuration
    app.kubernetes.io/version: 0.7.0
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: murmuration
      app.kubernetes.io/instance: murmuration
      app.kubernetes.io/component: operator
  strategy:
    rollingUpdate:
      maxUnavailable: 1
      maxSurge: 1
  template:
    metadata:
      labels:
        app.kubernetes.io/component: operator
        app.kubernetes.io/instance: murmuration
        app.kubernetes.io/name: murmuration
        app.kubernetes.io/part-of: murmuration
        app.kubernetes.io/version: 0.7.0
    spec:
      serviceAccountName: murmuration
      automountServiceAccountToken: true
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: operator
          image: murmuration:0.7.0
          imagePullPolicy: IfNotPresent
          args:
            - operator
            - --namespace=murmuration-system
            - --leader-elect
            - --metrics-address=:8080
            - --health-address=:8081
            - --network-policies
          env:
            - name: NODE_OPTIONS
              value: ""
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
          ports:
            - name: metrics
              containerPort: 8080
              protocol: TCP
            - name: health
              containerPort: 8081
              protocol: TCP
          startupProbe:
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: health
            periodSeconds: 3
            timeoutSeconds: 3
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 50m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: tmp
          emptyDir:
            sizeLimit: 64Mi
      tolerations:
        - effect: NoExecute
          key: node.kubernetes.io/not-ready
          operator: Exists
          tolerationSeconds: 30
        - effect: NoExecute
          key: node.kubernetes.io/unreachable
          operator: Exists
          tolerationSeconds: 30
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: murmuration
              app.kubernetes.io/instance: murmuration
              app.kubernetes.io/component: operator
