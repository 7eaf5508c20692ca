package live

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

var errNoKey = errors.New("the store lacks the key")

func (c *cluster) startExternalSecrets() {
	c.standIn("ClusterSecretStore.external-secrets.io", c.validateStore)
	c.standIn("SecretStore.external-secrets.io", c.validateStore)
	c.standIn("ExternalSecret.external-secrets.io", c.syncSecret)
}

func (c *cluster) validateStore(store object) (err error) {
	if err := c.needOperator("external-secrets"); err != nil {
		return err
	}
	c.note("external-secrets", "secret stores and ExternalSecret; Secrets Manager has the keys and properties in flux/README.md")
	if account := store.at("spec", "provider", "kubernetes", "auth", "serviceAccount"); account != nil {
		err = c.need("ServiceAccount", cmp.Or(store.namespace(), account.text("namespace")), account.text("name"))
	}
	return errors.Join(err, c.setStatus(store, object{"conditions": []object{condition("Ready", "Valid", "InvalidProviderConfig", err)}}))
}

func (c *cluster) syncSecret(external object) error {
	if err := c.needOperator("external-secrets"); err != nil {
		return err
	}
	var problems []error
	var keys []string
	for _, item := range external.list("spec", "data") {
		keys = append(keys, item.text("secretKey"))
		properties, err := c.readStore(external, item.text("remoteRef", "key"))
		if property := item.text("remoteRef", "property"); err == nil && property != "" && !slices.Contains(properties, property) {
			err = fmt.Errorf("the key %s has no property %s", item.text("remoteRef", "key"), property)
		}
		problems = append(problems, err)
	}
	known := true
	for _, item := range external.list("spec", "dataFrom") {
		if generator := item.at("sourceRef", "generatorRef"); generator != nil {
			kind, namespace := generator.text("kind"), external.namespace()
			if kind == "ClusterGenerator" {
				namespace = ""
			}
			problems = append(problems, c.need(kind+".generators.external-secrets.io", namespace, generator.text("name")))
			known = false
		} else {
			properties, err := c.readStore(external, item.text("extract", "key"))
			if errors.Is(err, errNoKey) && external.text("spec", "target", "deletionPolicy") == "Delete" {
				return c.setStatus(external, object{"conditions": []object{condition("Ready", "SecretDeleted", "", nil)}})
			}
			keys, problems, known = append(keys, properties...), append(problems, err), known && item["rewrite"] == nil
		}
	}
	template := external.at("spec", "target", "template")
	if data := template.at("data"); data != nil {
		if template.text("mergePolicy") != "Merge" {
			keys, known = nil, true
		}
		keys = slices.AppendSeq(keys, maps.Keys(data))
	}

	err := errors.Join(problems...)
	if err == nil {
		secret := newSecret(external.namespace(), cmp.Or(external.text("spec", "target", "name"), external.name()), keys...)
		secret = merged(secret, object{"data": c.storedValues(external)})
		if !known {
			secret = merged(secret, object{"metadata": object{"annotations": object{unknownKeys: "true"}}})
		}
		err = c.create(external, merged(secret, object{"metadata": pick(template.at("metadata"), "labels", "annotations")}))
		if data := c.get("Secret", secret.namespace(), secret.name()).at("data"); err == nil && data != nil {
			if refreshed := merged(data, c.storedValues(external)); string(encode(refreshed)) != string(encode(merged(data))) {
				err = c.patch(secret, object{"data": refreshed})
			}
		}
	}
	return errors.Join(err, c.setStatus(external, object{"conditions": []object{condition("Ready", "SecretSynced", "SecretSyncedError", err)}}))
}

// storedValues returns the values that an ExternalSecret copies from Secrets of the cluster. The other stores have no values.
func (c *cluster) storedValues(external object) object {
	values := object{}
	store := c.get("ClusterSecretStore.external-secrets.io", "", external.text("spec", "secretStoreRef", "name"))
	if remote := store.text("spec", "provider", "kubernetes", "remoteNamespace"); remote != "" && external.at("spec", "target", "template") == nil {
		for _, item := range external.list("spec", "data") {
			values[item.text("secretKey")] = c.get("Secret", remote, item.text("remoteRef", "key")).get("data", item.text("remoteRef", "property"))
		}
	}
	return values
}

// readStore returns the properties of a key in the store of an ExternalSecret.
func (c *cluster) readStore(external object, key string) ([]string, error) {
	reference := external.at("spec", "secretStoreRef")
	kind, namespace := cmp.Or(reference.text("kind"), "SecretStore")+".external-secrets.io", external.namespace()
	if reference.text("kind") == "ClusterSecretStore" {
		namespace = ""
	}
	if err := c.need(kind, namespace, reference.text("name"), "Ready"); err != nil {
		return nil, err
	}
	store := c.get(kind, namespace, reference.text("name"))
	if conditions := store.list("spec", "conditions"); conditions != nil &&
		!slices.ContainsFunc(conditions, func(one object) bool { return slices.Contains(one.texts("namespaces"), external.namespace()) }) {
		return nil, fmt.Errorf("%s does not list the namespace %s", store.id(), external.namespace())
	}
	if remote := store.text("spec", "provider", "kubernetes", "remoteNamespace"); remote != "" {
		return slices.Collect(maps.Keys(c.get("Secret", remote, key).at("data"))), c.need("Secret", remote, key)
	}
	return documentedProperties(key)
}

// documentedProperties returns what the table of secrets in flux/README.md tells people to store under a key.
func documentedProperties(key string) (properties []string, err error) {
	cell := regexp.MustCompile("key `" + regexp.QuoteMeta(key) + "` of the store:([^|]*)")
	for _, match := range cell.FindAllStringSubmatch(read(*repository, "flux/README.md"), -1) {
		for i, text := range strings.Split(match[1], "`") {
			if i%2 == 1 {
				properties = append(properties, text)
			}
		}
	}
	if properties == nil {
		return nil, fmt.Errorf("%w: the table of secrets in flux/README.md does not say \"key `%s` of the store:\"", errNoKey, key)
	}
	return properties, nil
}
