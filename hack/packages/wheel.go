package main

import (
	"archive/zip"
	"bytes"
	"compress/flate"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"hash/crc32"
	"io/fs"
	"regexp"
	"strings"
	"time"
)

const (
	module    = "wamp_service"
	wheelFile = "Wheel-Version: 1.0\nGenerator: wamp-operator\nRoot-Is-Purelib: true\nTag: py3-none-any\n"
)

// metadataFields maps keys of pyproject.toml, whose values are strings or lists of strings, to fields of METADATA.
var metadataFields = []struct{ key, field string }{
	{"name", "Name"},
	{"description", "Summary"},
	{"classifiers", "Classifier"},
	{"requires-python", "Requires-Python"},
	{"dependencies", "Requires-Dist"},
}

var (
	semverPattern = regexp.MustCompile(`^(\d+\.\d+\.\d+)(?:-([0-9A-Za-z]+(?:[.-][0-9A-Za-z]+)*))?$`)
	preRelease    = regexp.MustCompile(`^(alpha|beta|rc)\.?(\d+)$`)
	extraLine     = regexp.MustCompile(`(?m)^(\w+) = \[(.*)\]$`)
	quoted        = regexp.MustCompile(`"([^"]*)"`)
)

// pythonVersion converts a semantic version to one of PEP 440. A suffix without an equivalent becomes a development
// release, which also sorts before the release.
func pythonVersion(version string) (string, error) {
	parts := semverPattern.FindStringSubmatch(version)
	if parts == nil {
		return "", fmt.Errorf("version %q is not one such as 1.2.3 or 1.2.3-rc.1", version)
	}
	release := parts[1]
	suffix := strings.ToLower(parts[2])
	if suffix == "" {
		return release, nil
	}
	if pre := preRelease.FindStringSubmatch(suffix); pre != nil {
		return release + map[string]string{"alpha": "a", "beta": "b", "rc": "rc"}[pre[1]] + pre[2], nil
	}
	return release + ".dev0+" + strings.ReplaceAll(suffix, "-", "."), nil
}

func metadata(source fs.FS, version string) ([]byte, error) {
	files, err := read(source, "pyproject.toml", "README.md")
	if err != nil {
		return nil, err
	}
	project := files[0].data
	readme := files[1].data
	out := fmt.Appendf(nil, "Metadata-Version: 2.1\nVersion: %s\nDescription-Content-Type: text/markdown\n", version)
	for _, m := range metadataFields {
		value := regexp.MustCompile(`(?m)^` + m.key + ` = ("[^"]*"|\[(?:\s*"[^"]*",?)*\s*\])$`).FindSubmatch(project)
		if value == nil {
			return nil, fmt.Errorf("pyproject.toml has no string or list of strings for %s", m.key)
		}
		for _, item := range quoted.FindAllSubmatch(value[1], -1) {
			out = fmt.Appendf(out, "%s: %s\n", m.field, item[1])
		}
	}
	for _, extra := range extras(project) {
		out = fmt.Appendf(out, "Provides-Extra: %s\n", extra[1])
		for _, item := range quoted.FindAllSubmatch(extra[2], -1) {
			out = fmt.Appendf(out, "Requires-Dist: %s; extra == '%s'\n", item[1], extra[1])
		}
	}
	return fmt.Appendf(out, "\n%s", readme), nil
}

// extras returns a match of extraLine for each optional dependency in pyproject.toml.
func extras(project []byte) [][][]byte {
	_, table, _ := bytes.Cut(project, []byte("\n[project.optional-dependencies]\n"))
	table, _, _ = bytes.Cut(table, []byte("\n["))
	return extraLine.FindAllSubmatch(table, -1)
}

// wheel returns the wheel of a project, with the given semantic version.
func wheel(source fs.FS, version string, created time.Time) (file, error) {
	version, err := pythonVersion(version)
	if err != nil {
		return file{}, err
	}
	files, err := read(source, module+"/*.py", module+"/py.typed")
	if err != nil {
		return file{}, err
	}
	license, err := fs.ReadFile(source, "LICENSE")
	if err != nil {
		return file{}, err
	}
	description, err := metadata(source, version)
	if err != nil {
		return file{}, err
	}
	info := module + "-" + version + ".dist-info/"
	files = append(files, file{info + "LICENSE", license}, file{info + "METADATA", description}, file{info + "WHEEL", []byte(wheelFile)})
	var record []byte
	for _, f := range files {
		sum := sha256.Sum256(f.data)
		record = fmt.Appendf(record, "%s,sha256=%s,%d\n", f.name, base64.RawURLEncoding.EncodeToString(sum[:]), len(f.data))
	}
	files = append(files, file{info + "RECORD", fmt.Appendf(record, "%sRECORD,,\n", info)})

	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for _, f := range files {
		if err := addMember(archive, f, created); err != nil {
			return file{}, err
		}
	}
	err = archive.Close()
	return file{module + "-" + version + "-py3-none-any.whl", out.Bytes()}, err
}

// addMember adds a file with its sizes and checksum in its local header. Writer.CreateHeader would put those into a
// data descriptor, and PyPI refuses a wheel that has one.
func addMember(archive *zip.Writer, f file, created time.Time) error {
	var compressed bytes.Buffer
	compressor, err := flate.NewWriter(&compressed, flate.DefaultCompression)
	if err != nil {
		return err
	}
	if _, err := compressor.Write(f.data); err != nil {
		return err
	}
	if err := compressor.Close(); err != nil {
		return err
	}
	const zipVersion = 20 // 2.0 introduced Deflate
	header := &zip.FileHeader{
		Name:               f.name,
		Method:             zip.Deflate,
		CreatorVersion:     zipVersion,
		ReaderVersion:      zipVersion,
		CRC32:              crc32.ChecksumIEEE(f.data),
		CompressedSize64:   uint64(compressed.Len()),
		UncompressedSize64: uint64(len(f.data)),
	}
	header.SetMode(0o644)
	header.SetModTime(created) //nolint:staticcheck // CreateRaw ignores the field Modified
	member, err := archive.CreateRaw(header)
	if err != nil {
		return err
	}
	_, err = compressed.WriteTo(member)
	return err
}
