podSecurityContext: {}
securityContext: {}
