package live

import (
	"errors"
	"fmt"
	"path/filepath"
)

// define installs the custom resource definitions of API groups from -definitions. A group can be a pattern.
func (c *cluster) define(groups ...string) error {
	for _, group := range groups {
		files := must(filepath.Glob(filepath.Join(*definitions, group, "*.yaml")))
		if len(files) == 0 {
			return fmt.Errorf("%s has no definitions of %s", *definitions, group)
		}
		for _, file := range files {
			if err := c.create(nil, parse(read(file))[0]); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *cluster) definitionsAreEstablished() (err error) {
	for _, definition := range c.list(definitionKind) {
		err = errors.Join(err, c.need(definitionKind, "", definition.name(), "Established"))
	}
	return err
}
