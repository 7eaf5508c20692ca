# What a node can get from the cluster's CA (docs/architecture-decisions/security.md). It is a List, so that both policies can share
# their decoder.
apiVersion: v1
kind: List
items:
  # Kubernetes gives a join token a kubelet certificate for any name, and with it the Secrets and tokens of that node's pods.
  # Every worker has such a token in its machine config. The binding evaluates this policy once for each Node, as `params`.
  - apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingAdmissionPolicy
    metadata:
      name: node-certificates
    spec:
      failurePolicy: Fail
      paramKind:
        apiVersion: v1
        kind: Node
      matchConstraints:
        resourceRules:
          - apiGroups: [certificates.k8s.io]
            apiVersions: ["*"]
            operations: [CREATE]
            resources: [certificatesigningrequests]
      matchConditions:
        - name: has-join-token
          expression: "'system:bootstrappers' in request.userInfo.groups"
      variables:
        # The name is only in the PKCS #10 request: base64 of PEM, which is base64 of DER. Kubernetes' CEL decodes none of them.
        - &base64
          name: base64
          expression: "'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/'"
        - name: digits
          expression: "'0123456789abcdef'"
        - &ascii
          name: ascii # has only the characters of PEM and of names
          expression: >-
            '??????????\n????????????????????? ??????????+?-./0123456789:??=??' +
            '?ABCDEFGHIJKLMNOPQRSTUVWXYZ??????abcdefghijklmnopqrstuvwxyz'
        - &pem
          name: pem
          expression: >-
            object.spec.request.replace('=', 'A').findAll('....')
            .map(four, four.split('').map(c, variables.base64.indexOf(c)))
            .map(n, ((n[0] * 64 + n[1]) * 64 + n[2]) * 64 + n[3])
            .map(n, variables.ascii.charAt(n / 65536) + variables.ascii.charAt(n / 256 % 256) + variables.ascii.charAt(n % 256))
            .join('')
        - &der
          name: der # in hexadecimal digits. The added number keeps leading zeros
          expression: >-
            variables.pem.split('-----')[2].replace('\n', '').replace('=', 'A').findAll('....')
            .map(four, four.split('').map(c, variables.base64.indexOf(c)))
            .map(n, ((n[0] * 64 + n[1]) * 64 + n[2]) * 64 + n[3])
            .map(n, '%x'.format([16777216 + n]).substring(1))
            .join('')
        - name: header # two SEQUENCEs and the version
          expression: variables.der.find('^(30(81..|82....)){2}020100')
        - name: subject # and all that follows it
          expression: variables.der.substring(size(variables.header))
        - name: length # of the name, from that of the common name
          expression: >-
            variables.digits.indexOf(variables.subject.charAt(70)) * 16 + variables.digits.indexOf(variables.subject.charAt(71)) -
            size('system:node:')
        - name: name
          expression: >-
            variables.subject.substring(96, 96 + 2 * variables.length).findAll('..')
            .map(two, variables.ascii.charAt(variables.digits.indexOf(two.charAt(0)) * 16 + variables.digits.indexOf(two.charAt(1))))
            .join('')
        - name: ofKubelet # the subject that a kubelet with this name encodes
          expression: >-
            '30%x31153013060355040a130c%x31%x30%x060355040313%s%x'.format([
            variables.length + 46, 'system:nodes', variables.length + 21, variables.length + 19,
            variables.subject.substring(70, 72), 'system:node:' + variables.name])
        - name: labels
          expression: params.metadata.?labels.orValue({})
        - name: isThisNode
          expression: variables.name == params.metadata.name
      validations:
        # With a second PEM block or a second common name, this policy and the signer could read different names.
        - &one-block
          expression: >-
            variables.pem.matches('^-----BEGIN CERTIFICATE REQUEST-----\n[A-Za-z0-9+/=\n]+-----END CERTIFICATE REQUEST-----\n[?]{0,2}$')
          reason: Forbidden
          message: The request must be one PEM block.
        - expression: variables.header != '' && variables.length < 82 && variables.subject.startsWith(variables.ofKubelet)
          reason: Forbidden
          message: A join token can only request what a kubelet requests, for a name of at most 81 characters.
        # A machine that is reset or recreated can come back with its name, once the node controller has given up on it.
        - expression: >-
            !variables.isThisNode || 'node-restriction.kubernetes.io/may-rejoin' in variables.labels ||
            params.?status.?conditions.orValue([]).exists(c, c.type == 'Ready' && c.status == 'Unknown')
          reason: Forbidden
          message: A join token cannot get the name of a running node.
        # The provider reserves the name of a new control-plane node with a label. On DigitalOcean and Google Cloud, its form shows it.
        - expression: >-
            !('system:bootstrappers:workers' in request.userInfo.groups) || !(
            variables.isThisNode && 'node-role.kubernetes.io/control-plane' in variables.labels ||
            ('control-plane.node-restriction.kubernetes.io/' + variables.name) in variables.labels ||
            variables.name.matches('-control-plane-[0-9]+-[0-9a-f]{6,8}$'))
          reason: Forbidden
          message: The join token of workers cannot get the name of a control-plane node.
  - apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingAdmissionPolicyBinding
    metadata:
      name: node-certificates
    spec:
      policyName: node-certificates
      paramRef:
        selector: {}
        parameterNotFoundAction: Allow # the first node of a restored cluster
      validationActions: [Deny]
  # The approver signs any names. A worker could announce itself as a control-plane node in Talos' discovery, and then answer
  # the requests that other nodes send to KubePrism on their loopback address.
  - apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingAdmissionPolicy
    metadata:
      name: node-serving-certificates
    spec:
      failurePolicy: Fail
      paramKind:
        apiVersion: v1
        kind: Service
      matchConstraints:
        resourceRules:
          - apiGroups: [certificates.k8s.io]
            apiVersions: ["*"]
            operations: [CREATE]
            resources: [certificatesigningrequests]
      matchConditions:
        - name: is-for-a-server
          expression: object.spec.signerName == 'kubernetes.io/kubelet-serving'
      variables:
        - *base64
        - *ascii
        - *pem
        - *der
        # DER has one encoding for each name. These are patterns of its hexadecimal digits.
        - name: serviceAddress
          expression: params.spec.clusterIP.split('.').map(part, '%x'.format([256 + int(part)]).substring(1)).join('')
        - name: addresses # IPv4 loopback and the Service, also mapped to IPv6, and IPv6 loopback
          expression: "'(8704|87100{20}ffff)(7f|' + variables.serviceAddress + ')|87100{31}1'"
        - name: localhost # in upper or lower case, like the next
          expression: "'82..[46]c[46]f[46]3[46]1[46]c[46]8[46]f[57]3[57]4'"
        - name: service # `kubernetes` alone or before a dot, or a wildcard
          expression: "'820a[46]b[57]5[46]2[46]5[57]2[46]e[46]5[57]4[46]5[57]3|82..[46]b[57]5[46]2[46]5[57]2[46]e[46]5[57]4[46]5[57]32e|82..2a2e'"
      validations:
        - *one-block
        - expression: >-
            !variables.der.matches('^(..)*(' + [variables.addresses, variables.localhost, variables.service].join('|') + ')')
          reason: Forbidden
          message: A kubelet cannot get a certificate for a name or an address of the API server.
  - apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingAdmissionPolicyBinding
    metadata:
      name: node-serving-certificates
    spec:
      policyName: node-serving-certificates
      paramRef:
        name: kubernetes
        namespace: default
        parameterNotFoundAction: Deny
      validationActions: [Deny]
