image: {repository: images.example.com/infra/chant, tag: 1.2.3}
config:
  externalUrl: https://chant.example.com
