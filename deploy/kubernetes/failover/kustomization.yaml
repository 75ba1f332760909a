# An active daemon and a standby on PostgreSQL, and one worker; see docs/container.md.
resources: [../single]
patches:
  - path: daemon.yaml
configMapGenerator:
  - name: skep
    behavior: merge
    literals:
      - SKEP_ENDPOINT=skep-0.skep:7083,skep-1.skep:7083
