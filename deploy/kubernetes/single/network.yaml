apiVersion: v1
kind: Service
metadata:
  name: skep
spec:
  clusterIP: None
  # A daemon with a full disk is not ready, but still takes commits and aborts.
  publishNotReadyAddresses: true
  selector: {app: skep}
  ports:
    - {name: grpc, port: 7083}
    - {name: monitor, port: 7084}
    - {name: thrift, port: 9083}
---
# Without authentication, every pod that can connect from the trusted network is an operator.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: skep
spec:
  podSelector:
    matchLabels: {app: skep}
  ingress:
    - from:
        - podSelector:
            matchLabels: {skep-client: "true"}
