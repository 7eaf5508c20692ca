{{- define "podSecurity" -}}
{ runAsNonRoot: true, runAsUser: 65534, fsGroup: 65534, seccompProfile: { type: RuntimeDefault } }
{{- end }}

{{- define "containerSecurity" -}}
{ allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
{{- end }}
