##@ Client packages

.PHONY: packages
packages: ## Make only the wheel and the npm archive of the client packages in dist/ (VERSION=v1.2.3)
	go run ./hack/packages -version '$(VERSION:v%=%)' -out $(call path_in,DIST)
