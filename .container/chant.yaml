# The image's default configuration. Mount your own over /etc/chant/chant.yaml, or set CHANT_* variables.
listen: ":8080"
