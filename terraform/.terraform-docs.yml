# Format of the generated part of each module's README: `make docs`.
formatter: markdown document

# A list, because a table does not fit the types of objects.
content: |-
  {{- define "input" }}
  {{- $type := tostring .Type }}{{ $isLong := contains "\n" $type }}{{ $default := .GetValue }}
  {{- $notes := list }}
  {{- if not $isLong }}{{ $notes = append $notes (printf "`%s`" $type) }}{{ end }}
  {{- if and (not .Required) (ne $default "null") }}{{ $notes = append $notes (printf "default `%s`" (fromJson $default | toRawJson)) }}{{ end }}
  - `{{ .Name }}`{{ with $notes }} ({{ join ", " . }}){{ end }}: {{ tostring .Description | trim "\n" | replace "\n" "\n  " }}
  {{- if $isLong }}

    ```hcl
    {{ $type }}
    ```
  {{ end }}
  {{- end -}}
  ## Usage

  ```hcl
  {{ include "examples/complete/main.tf" }}
  ```

  Requires {{ range $index, $it := .Module.Requirements }}{{ if $index }}, {{ end }}`{{ .Name }} {{ .Version }}`{{ end }}.
  {{- with .Module.RequiredInputs }}

  ## Required inputs
  {{ range . }}{{ template "input" . }}{{ end }}
  {{- end }}
  {{- with .Module.OptionalInputs }}

  ## Optional inputs
  {{ range . }}{{ template "input" . }}{{ end }}
  {{- end }}
  {{- with .Module.Outputs }}

  ## Outputs
  {{ range . }}
  - `{{ .Name }}`: {{ tostring .Description | trim "\n" }}
  {{- end }}
  {{- end }}

output:
  file: README.md
  mode: inject

settings:
  lockfile: false
