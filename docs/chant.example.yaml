# This file has moved to docs/reference/chant.example.yaml.
{}
