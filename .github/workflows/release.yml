# Stages a tag such as v1.2.3 on npm, with provenance. It becomes public when a maintainer approves it there.
# RELEASING.md says what to set up first.
# This workflow passes actionlint, but has never run on GitHub.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/all.yml

  stage:
    needs: ci
    runs-on: ubuntu-latest
    environment: npm
    permissions:
      contents: read
      # With this token, npm recognizes the trusted publisher and signs the provenance.
      id-token: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          package-manager-cache: false
      - name: Check the version and the repository
        run: |
          if [ "v$(jq -r .version package.json)" != "$GITHUB_REF_NAME" ]; then
            echo "The tag $GITHUB_REF_NAME is not the version in package.json." >&2
            exit 1
          fi
          if [ "$(jq -r .repository.url package.json)" != "git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git" ]; then
            echo "Provenance needs this repository.url in package.json: git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git" >&2
            exit 1
          fi
      - name: Install a version of npm that can stage
        run: npm install --global npm@12
      - name: Install and build
        run: npm ci
      - name: Stage
        env:
          # Only for the first release, because a package must exist before it can have a trusted publisher.
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
        run: |
          registry=$(npm config get registry)
          if [ -n "$NPM_TOKEN" ]; then npm config set "${registry#https:}:_authToken" "$NPM_TOKEN"; fi
          npm stage publish --provenance --access public --ignore-scripts
