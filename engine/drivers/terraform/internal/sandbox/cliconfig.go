package sandbox

import (
	"fmt"
	"strconv"
	"strings"
)

// CLIConfigFile is the name of Terraform's CLI configuration in the scratch directory.
const CLIConfigFile = "cli.tfrc"

// CLIConfig returns a CLI configuration to use instead of the machine's. Init takes the pinned providers from
// the placeholders directory, and others from the mirror or their registry. Listing these sources also disables
// terraform.d/plugins, through which a repository could put its own packages into the cache.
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

// QuoteHCL returns an HCL string literal, with template sequences escaped.
func QuoteHCL(s string) string {
	return strings.NewReplacer("${", "$${", "%{", "%%{").Replace(strconv.Quote(s))
}
