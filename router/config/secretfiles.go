package config

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// FindSecretFile returns an error if there is no file at path, which is the value of the named setting. The secret itself may have been
// written there, so the error shows only the part of path that exists.
func FindSecretFile(setting, path string) error {
	_, err := os.Lstat(path)
	missing, isMissing := errors.AsType[*os.PathError](err)
	if !isMissing {
		return nil
	}
	folder := path
	for err != nil && folder != filepath.Dir(folder) {
		folder = filepath.Dir(folder)
		_, err = os.Lstat(folder)
	}
	return fmt.Errorf("%s: the file below %s cannot be read: %w (its name is not shown, since it could be the secret)", setting, folder, missing.Err)
}
