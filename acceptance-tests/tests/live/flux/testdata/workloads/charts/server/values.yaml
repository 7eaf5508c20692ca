podSecurityContext: {}
securityContext: {}
service: ""
image: ""
