//go:build soak

package testenv

// Soak is true with the build tag soak. Tables then repeat their cases on every host and forge.
const Soak = true
