# One daemon and one worker; see docs/container.md.
resources: [daemon.yaml, worker.yaml, network.yaml]
images:
  - {name: skep, newName: skep, newTag: latest}
configMapGenerator:
  - name: skep
    literals:
      - SKEP_ENDPOINT=skep-0.skep:7083
      - SKEP_SERVER_LISTEN=unix:/run/skep/skepd.sock,0.0.0.0:7083
      - SKEP_MONITOR_LISTEN=0.0.0.0:7084
      - SKEP_THRIFT_LISTEN=0.0.0.0:9083
      # The network of the pods, such as 10.244.0.0/16. The daemon does not start without it.
      - SKEP_AUTH_TRUSTED=
      - SKEP_WAREHOUSE_ROOTS=/warehouse
      - SKEP_COMPACTOR_WORKERS=0
