module storagetests

go 1.27.0

require k8s.io/apiserver v0.38.0
