// Package dist holds the tests of the scripts behind `make dist`: .ci/dist, .ci/notices and .ci/version.
// It also tests the image's entrypoint.
package dist
