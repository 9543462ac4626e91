package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"time"
)

// writeSBOMs writes a CycloneDX 1.5 software bill of materials for each program, from the build information in its binaries.
func (r *release) writeSBOMs() error {
	for _, program := range programs {
		infos, err := r.buildInfos(program)
		if err != nil {
			return err
		}
		data, err := json.MarshalIndent(sbom(program, r.version, r.created, infos), "", "  ")
		if err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(r.out, program+".cdx.json"), append(data, '\n'), 0o644); err != nil {
			return err
		}
	}
	return nil
}

type component struct {
	Type       string     `json:"type"`
	Ref        string     `json:"bom-ref"`
	Name       string     `json:"name"`
	Version    string     `json:"version"`
	PURL       string     `json:"purl"`
	Properties []property `json:"properties,omitempty"`
}

type property struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// sbom returns a program's CycloneDX document. It lists Go's standard library and the modules used on any platform.
func sbom(program, version string, created time.Time, infos []*debug.BuildInfo) map[string]any {
	main := goComponent("application", infos[0].Path, "v"+version)
	main.Name = program
	found := map[string]component{}
	for _, info := range infos {
		std := goComponent("library", "std", strings.TrimPrefix(info.GoVersion, "go"))
		found[std.Ref] = std
		for _, m := range modules(info) {
			c := goComponent("library", m.Path, m.Version)
			if m.Sum != "" {
				c.Properties = []property{{"go:sum", m.Sum}} // as in go.sum
			}
			found[c.Ref] = c
		}
	}
	var components []component
	var uses []string
	for _, c := range found {
		components, uses = append(components, c), append(uses, c.Ref)
	}
	slices.SortFunc(components, func(a, b component) int { return cmp.Compare(a.Ref, b.Ref) })
	slices.Sort(uses)
	return map[string]any{
		"$schema":      "http://cyclonedx.org/schema/bom-1.5.schema.json",
		"bomFormat":    "CycloneDX",
		"specVersion":  "1.5",
		"version":      1,
		"metadata":     map[string]any{"timestamp": created.Format(time.RFC3339), "component": main},
		"components":   components,
		"dependencies": []any{map[string]any{"ref": main.Ref, "dependsOn": uses}},
	}
}

// goComponent returns the CycloneDX component for a Go module or program, including its package URL.
func goComponent(kind, path, version string) component {
	purl := fmt.Sprintf("pkg:golang/%s@%s", path, version)
	return component{Type: kind, Ref: purl, Name: path, Version: version, PURL: purl}
}

// modules returns a binary's module dependencies, with replace directives applied.
func modules(info *debug.BuildInfo) (found []*debug.Module) {
	for _, m := range info.Deps {
		if m.Replace != nil {
			m = m.Replace
		}
		found = append(found, m)
	}
	return found
}
