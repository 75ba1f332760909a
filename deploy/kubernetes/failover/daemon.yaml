apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: skep
spec:
  replicas: 2
  template:
    spec:
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {app: skep}
      containers:
        - name: skepd
          env:
            - {name: SKEP_STORE_URL, valueFrom: {secretKeyRef: {name: skep-store, key: url}}}
          # A standby fails /readyz, which would halt every rolling update. Clients find the active daemon themselves.
          readinessProbe:
            httpGet: {path: /livez}
