paths:
  .github/workflows/sign-image.yaml:
    ignore:
      - property "workflow_ref" is not defined # GitHub has added it to the context `job` since this version of actionlint
