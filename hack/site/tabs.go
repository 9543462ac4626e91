package main

import (
	"fmt"
	"regexp"
	"strings"
)

// sourceFileComment matches the HTML comment that names the source file of a code block.
var sourceFileComment = regexp.MustCompile(`(?m)^ *<!-- from \S+ -->\n`)

// labeledBlock matches a block of code below a paragraph that names its language. Its groups are the language and the block.
var labeledBlock = regexp.MustCompile("(?ms)^\\*\\*(Python|JavaScript|TypeScript|Go)\\*\\*\n\n(```.*?^```)$")

// withTabs converts code blocks that are labeled with a language to MkDocs tabs. The sources use labels because GitHub
// cannot show tabs. MkDocs joins consecutive tabs into one set.
func withTabs(text string) string {
	return labeledBlock.ReplaceAllStringFunc(sourceFileComment.ReplaceAllString(text, ""), func(block string) string {
		found := labeledBlock.FindStringSubmatch(block)
		return fmt.Sprintf("=== %q\n\n    %s", found[1], strings.ReplaceAll(found[2], "\n", "\n    "))
	})
}
