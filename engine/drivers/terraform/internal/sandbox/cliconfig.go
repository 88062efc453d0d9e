package sandbox

import (
	"fmt"
	"strconv"
	"strings"
)

const CLIConfigFile = "cli.tfrc"

// CLIConfig replaces the machine's CLI configuration. The mirror or registry is not asked
// about pinned providers that have a placeholder. Naming the sources also turns off the
// implied mirror terraform.d/plugins, through which a repository could fill the cache.
func CLIConfig(mirror, placeholders string, pinned []string) []byte {
	text := []byte("disable_checkpoint = true\nprovider_installation {\n")
	if placeholders != "" {
		text = fmt.Appendf(text, "  filesystem_mirror {\n    path = %s\n  }\n", QuoteHCL(placeholders))
	}
	source := "direct {"
	if mirror != "" {
		source = "filesystem_mirror {\n    path = " + QuoteHCL(mirror)
	}
	quoted := make([]string, len(pinned))
	for i, address := range pinned {
		quoted[i] = QuoteHCL(address)
	}
	return fmt.Appendf(text, "  %s\n    exclude = [%s]\n  }\n}\n", source, strings.Join(quoted, ", "))
}

// QuoteHCL writes a string literal in which HCL reads no template.
func QuoteHCL(s string) string {
	return strings.NewReplacer("${", "$${", "%{", "%%{").Replace(strconv.Quote(s))
}
