// Package manual has only tests. They check the links and the configuration examples of the documentation.
package manual
