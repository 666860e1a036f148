# Publishes OpenAI's API of ../serving.yaml with TLS. Give the Model an API key first.
# Enter your GatewayClass, your host name, and the Secret with its certificate.
# If the gateway's pods run in another namespace, add it to networkPolicy.validators.httpFrom of the chart.
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: chat
spec:
  gatewayClassName: example
  listeners:
    - name: https
      hostname: chat.example.org
      port: 443
      protocol: HTTPS
      tls:
        certificateRefs:
          - name: chat-tls
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: chat
spec:
  parentRefs:
    - name: chat
  rules:
    - matches:
        - path: {type: Exact, value: /v1/chat/completions}
        - path: {type: Exact, value: /v1/completions}
        - path: {type: Exact, value: /v1/responses}
        - path: {type: Exact, value: /v1/messages}
        - path: {type: Exact, value: /v1/messages/count_tokens}
        - path: {type: Exact, value: /tokenize}
        - path: {type: Exact, value: /detokenize}
        - path: {type: Exact, value: /v1/embeddings}
        - path: {type: Exact, value: /v1/rerank}
      timeouts:
        request: 10m # the default of some gateways ends a stream after 15 s
      backendRefs:
        - name: chat-serving
          port: 8080
    # The route /v1/models of a validator also names data files and validators. This one has only OpenAI's list.
    - matches:
        - path: {type: Exact, value: /v1/models}
      filters:
        - type: URLRewrite
          urlRewrite:
            path: {type: ReplaceFullPath, replaceFullPath: /public/v1/models}
      backendRefs:
        - name: chat-serving
          port: 8080
