apiVersion: 1
providers:
  - name: Tertulia
    folder: Tertulia
    type: file
    # Make changes in generate.py.
    allowUiUpdates: false
    options:
      path: $TERTULIA_DASHBOARDS
