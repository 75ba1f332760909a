apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: skep
spec:
  serviceName: skep
  replicas: 1
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: skep}
  template:
    metadata:
      labels: {app: skep, skep-client: "true"}
    spec:
      # Kubernetes would pass the service's address in variables that skepd takes for settings.
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 40
      securityContext: {runAsNonRoot: true, runAsUser: 7083, runAsGroup: 7083, fsGroup: 7083, fsGroupChangePolicy: OnRootMismatch}
      containers:
        - name: skepd
          image: skep
          envFrom:
            - configMapRef: {name: skep}
          ports:
            - {name: grpc, containerPort: 7083}
            - {name: monitor, containerPort: 7084}
            - {name: thrift, containerPort: 9083}
          # A start may migrate the store.
          startupProbe:
            httpGet: {path: /livez, port: monitor}
            periodSeconds: 2
            failureThreshold: 900
          livenessProbe:
            httpGet: {path: /livez, port: monitor}
            timeoutSeconds: 10
          readinessProbe:
            httpGet: {path: /readyz, port: monitor}
            timeoutSeconds: 10
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          resources:
            requests: {cpu: "1", memory: 1Gi}
          volumeMounts:
            - {name: store, mountPath: /var/lib/skep}
            - {name: warehouse, mountPath: /warehouse}
      volumes:
        - {name: warehouse, persistentVolumeClaim: {claimName: skep-warehouse}}
  volumeClaimTemplates:
    - metadata:
        name: store
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
