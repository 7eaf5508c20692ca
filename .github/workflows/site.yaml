# Publishes the documentation of `main` on GitHub Pages: docs/develop/publishing.md
# Like all workflows with credentials, it uses no cache, and no push to a branch starts it.
name: Site
on:
  schedule:
    - cron: 47 5 * * *
  workflow_dispatch:
permissions:
  contents: read
concurrency: site # or an older build could be published last
jobs:
  build:
    if: github.repository == 'inferadb/deploy'
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: make site
      - uses: actions/upload-pages-artifact@7b1f4a764d45c48632c6b24a0339c27f5614fb0b # v4.0.0
        with:
          path: .build/site/html

  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    environment: github-pages
    permissions:
      id-token: write
      pages: write
    steps:
      - uses: actions/deploy-pages@d6db90164ac5ed86f2b6aed7e0febac5b3c0c03e # v4.0.5
