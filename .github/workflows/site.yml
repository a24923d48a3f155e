# Publishes the manual with the viewer on GitHub Pages. In the repository's settings, the source of Pages must be "GitHub Actions".
# The environment `github-pages` refuses tags by default. Under "Deployment branches and tags" in its settings, add a rule for the tags `v*`.
name: site
on:
  push:
    tags: ["v*"]
  workflow_dispatch:
permissions:
  contents: read
concurrency: site
jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: cargo install --locked mdbook --version '^0.5'
      - run: docs/build
      - run: cargo build --locked
      - run: docs/viewer/build target/debug/odradek "$(deploy/viewer)" target/manual/viewer/index.html
      - uses: actions/upload-pages-artifact@v4
        with:
          path: target/manual

  publish:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.pages.outputs.page_url }}
    steps:
      - id: pages
        uses: actions/deploy-pages@v4
