{{/* (list $ ROLE): a role's settings, as JSON. Its own `config` overrides the common one, which overrides the chart's defaults. */}}
{{- define "tertulia.settings" -}}
{{- $values := (first .).Values }}
{{- $role := last . }}
{{- $host := ternary (printf "[%s]" $values.listen) $values.listen (contains ":" $values.listen) }}
{{- $settings := dict
      "cluster" (dict "data_dir" "/var/lib/tertulia" "secrets_dir" "/etc/tertulia-secrets")
      "tls" (dict "ca_file" "/etc/tertulia-pki/ca.pem" "dir" "/etc/tertulia-pki")
      "join" (dict "seeds" (list (print (include "tertulia.nodes" (first .)) ":7101")) "listen" $values.listen "client_address" (print $host ":8001")) }}
{{- include "tertulia.defaults" (list $settings $values.config "redis" (dict "url" "redis://redis:6379/0")) }}
{{- if eq $role "router" }}
{{- include "tertulia.defaults" (list $settings $values.router.config "router" (dict "trusted_proxies" (list "10.0.0.0/8") "drain_ms" 35000)) }}
{{- end }}
{{- include "tertulia.overlay" (list $settings $values.config "config") }}
{{- include "tertulia.overlay" (list $settings (get $values $role).config (print $role ".config")) }}
{{- if and (dig "join" "host" "" $settings) (ne $role "operator") }}{{ fail "join.host cannot be set in config: each pod advertises its own address" }}{{ end }}
{{- toJson $settings }}
{{- end }}

{{/* (list TARGET LAYER SECTION DEFAULTS): changes the target. A null in the layer removes a default, as it does one of values.yaml. */}}
{{- define "tertulia.defaults" -}}
{{- $section := index . 2 }}
{{- $defaults := last . }}
{{- $given := dig $section dict (index . 1 | default dict) }}
{{- if kindIs "map" $given }}
{{- range $key, $value := $given }}{{ if kindIs "invalid" $value }}{{ $_ := unset $defaults $key }}{{ end }}{{ end }}
{{- $_ := set (first .) $section $defaults }}
{{- end }}
{{- end }}

{{/* (list TARGET LAYER PATH): changes the target. Nulls are left out. A secret and its KEY_file replace each other. */}}
{{- define "tertulia.overlay" -}}
{{- $target := first . }}
{{- $layer := index . 1 }}
{{- $path := last . }}
{{- range $key, $value := $layer }}
{{- if has $key (list "true" "false") }}
{{- fail (printf "%s has a key that YAML reads as %s: put keys such as no, yes, on and off in quotes" $path $key) }}
{{- else if kindIs "map" $value }}
{{- if not (kindIs "map" (get $target $key)) }}{{ $_ := set $target $key dict }}{{ end }}
{{- include "tertulia.overlay" (list (get $target $key) $value (print $path "." $key)) }}
{{- else if kindIs "slice" $value }}
{{- $_ := set $target $key (without $value nil) }}
{{- else if not (kindIs "invalid" $value) }}
{{- $_ := set $target $key $value }}
{{- $other := ternary (trimSuffix "_file" $key) (print $key "_file") (hasSuffix "_file" $key) }}
{{- if and $value (kindIs "string" $value) (kindIs "string" (get $target $other)) (not (get $layer $other)) }}{{ $_ := unset $target $other }}{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{/* (list PREFIX TABLE): TOML with dotted keys. Helm's toToml writes every number as a float. */}}
{{- define "tertulia.toml" -}}
{{- $prefix := first . }}
{{- range $key, $value := last . }}
{{- if kindIs "map" $value }}{{ include "tertulia.toml" (list (print $prefix (toJson $key) ".") $value) }}
{{- else }}{{ $prefix }}{{ toJson $key }} = {{ toJson $value }}{{ "\n" }}
{{- end }}
{{- end }}
{{- end }}

{{/* (list $ ROLE): its cluster.toml. */}}
{{- define "tertulia.config" -}}
{{- include "tertulia.toml" (list "" (include "tertulia.settings" . | mustFromJson)) }}
{{- end }}
