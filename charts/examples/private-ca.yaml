# A private CA and a proxy, for the forge, git and Terraform in every pod. They need no entry in config.credentials.
#
#     kubectl create configmap chant-ca --from-file=ca.pem
#
# Some programs trust only this file, so put the public CAs that you need in it too.
extraEnv:
  - {name: SSL_CERT_FILE, value: /etc/chant/ca/ca.pem}
  - {name: HTTPS_PROXY, value: "http://proxy.example.com:3128"}
  - {name: NO_PROXY, value: ".svc,.cluster.local,git.example.com"}
extraVolumes:
  - {name: ca, configMap: {name: chant-ca}}
extraVolumeMounts:
  - {name: ca, mountPath: /etc/chant/ca, readOnly: true}
networkPolicy:
  egress:
    - {to: [{ipBlock: {cidr: 10.0.0.10/32}}], ports: [{port: 3128, protocol: TCP}]} # the proxy
