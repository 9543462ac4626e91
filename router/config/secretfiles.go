package config

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/internal/dialing"
)

// FindSecretFile returns an error if there is no file at path, which is the value of the named setting. The secret itself may have been
// written there, so the error shows only the part of path that exists.
func FindSecretFile(setting, path string) error {
	if err := dialing.FindSecretFile(path); err != nil {
		return fmt.Errorf("%s: %w", setting, err)
	}
	return nil
}
