package router

// unknownTokenKeys returns, by issuer, when a token last came whose key is not in the documents.
func (r *realms) unknownTokenKeys() (last map[string]int64) {
	for _, found := range r.byName.Range {
		access := found.(*realm).access.Load()
		if access == nil {
			continue
		}
		for issuer, at := range access.UnknownTokenKeys {
			if last == nil {
				last = map[string]int64{}
			}
			last[issuer] = max(last[issuer], at)
		}
	}
	return last
}
