package live

import (
	"cmp"
	"errors"
	"fmt"
	"time"
)

func (c *cluster) startCertManager() {
	c.standIn("ClusterIssuer.cert-manager.io", c.verifyIssuer)
	c.standIn("Issuer.cert-manager.io", c.verifyIssuer)
	c.standIn("Certificate.cert-manager.io", c.issue)
}

func (c *cluster) verifyIssuer(issuer object) (err error) {
	if err := c.needOperator("cert-manager"); err != nil {
		return err
	}
	c.note("cert-manager", "Issuer, ClusterIssuer and Certificate")
	if name := issuer.text("spec", "ca", "secretName"); name != "" {
		err = c.needKeys("Secret", cmp.Or(issuer.namespace(), "cert-manager"), name, "tls.crt", "tls.key")
	}
	ready := merged(condition("Ready", "IsReady", "ErrGetKeyPair", err), object{"observedGeneration": issuer.generation()})
	return errors.Join(err, c.setStatus(issuer, object{"conditions": []object{ready}}))
}

func (c *cluster) issue(certificate object) error {
	if err := c.needOperator("cert-manager"); err != nil {
		return err
	}
	reference := certificate.at("spec", "issuerRef")
	kind, namespace := cmp.Or(reference.text("kind"), "Issuer")+".cert-manager.io", certificate.namespace()
	if reference.text("kind") == "ClusterIssuer" {
		namespace = ""
	}
	err := c.need(kind, namespace, reference.text("name"), "Ready")
	if err == nil {
		keys := []string{"tls.crt", "tls.key"}
		if c.get(kind, namespace, reference.text("name")).at("spec", "acme") == nil {
			keys = append(keys, "ca.crt")
		}
		for _, format := range certificate.list("spec", "additionalOutputFormats") {
			keys = append(keys, map[string]string{"CombinedPEM": "tls-combined.pem", "DER": "key.der"}[format.text("type")])
		}
		secret := newSecret(certificate.namespace(), certificate.text("spec", "secretName"), keys...)
		if names := certificate.texts("spec", "dnsNames"); c.hasPods && names != nil {
			public, private := authority.files(names...)
			secret["data"] = object{"tls.crt": public, "tls.key": private, "ca.crt": authority.pem}
		}
		err = c.create(nil, merged(secret, object{"type": "kubernetes.io/tls", "metadata": certificate.at("spec", "secretTemplate")}))
	}
	status := object{}
	if err == nil {
		issued := must(time.Parse(time.RFC3339, certificate.text("metadata", "creationTimestamp")))
		lifetime := must(time.ParseDuration(cmp.Or(certificate.text("spec", "duration"), "2160h")))
		status["notAfter"] = issued.Add(lifetime).Format(time.RFC3339)
	} else {
		err = fmt.Errorf("cannot issue the certificate: %w", err)
	}
	ready := merged(condition("Ready", "Ready", "DoesNotExist", err), object{"observedGeneration": certificate.generation()})
	status["conditions"] = []object{ready}
	return errors.Join(err, c.setStatus(certificate, status))
}
