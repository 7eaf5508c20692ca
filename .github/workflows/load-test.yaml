# Puts load on staging, and saves the result with pictures of the dashboards: acceptance-tests/tests/load/README.md
name: Load test
on:
  workflow_dispatch:
    inputs:
      test:
        description: The test
        type: choice
        options: [engine-check, control-api, full-flow]
permissions:
  contents: read
concurrency: load-test
jobs:
  load-test:
    runs-on: self-hosted # the gateway admits only known addresses
    timeout-minutes: 40
    environment: load-test
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: scripts/check-runner.sh
      - uses: grafana/setup-k6-action@ffe7d7290dfa715e48c2ccc924d068444c94bde2 # v1.1.0
      - run: acceptance-tests/tests/load/run.sh "$TEST"
        env:
          TEST: ${{ inputs.test }}
          BASE_URL: ${{ vars.BASE_URL }}
          K6_INSECURE_SKIP_TLS_VERIFY: "true" # Let's Encrypt's staging CA
      - if: ${{ !cancelled() }}
        run: printenv CONTENT >"$KUBECONFIG" && acceptance-tests/tests/load/screenshots.sh .build/load-tests
        env:
          CONTENT: ${{ secrets.KUBECONFIG }}
          KUBECONFIG: ${{ runner.temp }}/kubeconfig
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: results
          path: .build/load-tests
          include-hidden-files: true
