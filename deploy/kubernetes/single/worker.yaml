# A worker that comes back under its name gives up its compaction at once, so these pods have stable names.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: skep-worker
spec:
  serviceName: skep-worker
  replicas: 1
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: skep-worker}
  template:
    metadata:
      labels: {app: skep-worker, skep-client: "true"}
    spec:
      # Kubernetes would pass the service's address in variables that skepd takes for settings.
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 40
      securityContext: {runAsNonRoot: true, runAsUser: 7083, runAsGroup: 7083, fsGroup: 7083, fsGroupChangePolicy: OnRootMismatch}
      containers:
        - name: worker
          image: skep
          args: [skepd, worker, --server, $(SKEP_ENDPOINT), --name, $(POD)]
          envFrom:
            - configMapRef: {name: skep}
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: SKEP_COMPACTOR_WORKERS, value: "1"}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          resources:
            requests: {cpu: "1", memory: 1Gi}
          volumeMounts:
            - {name: warehouse, mountPath: /warehouse}
      volumes:
        - {name: warehouse, persistentVolumeClaim: {claimName: skep-warehouse}}
