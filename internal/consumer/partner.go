package consumer

// A partnerKind is what the other half of a field's login is.
type partnerKind int

const (
	noPartner partnerKind = iota
	unresolvedPartner
	ownPartner
	foreignPartner
	unclearPartner
)

// A partner describes the fields that can be the other half of a field's login.
type partner struct {
	kind partnerKind
	// distant means that they are in another section of the key.
	distant bool
	// contested means that more fields compete for them than they can serve.
	contested bool
	// onlyTokens means that none of them is named as a password.
	onlyTokens bool
}

// partnerOf looks for the other half of a field's login, in ever wider surroundings.
func (s *scan) partnerOf(f field) partner {
	if f.syntax == wholeValue {
		return s.partnerKey(f)
	}
	inKey := func(other field) bool { return other.key == f.key && other.syntax != wholeValue }
	inSection := func(other field) bool { return inKey(other) && other.section == f.section }
	inLine := func(other field) bool { return inSection(other) && other.line == f.line }
	for _, isNear := range []func(field) bool{inLine, inSection} {
		if near := s.partnerAmong(f, isNear); near.kind != noPartner {
			return near
		}
	}
	far := s.partnerAmong(f, inKey)
	far.distant = true
	if far.kind == foreignPartner && f.group == "" { // nothing says that the two belong together
		far.kind = unclearPartner
	}
	return far
}

// partnerKey looks for a key whose name pairs with that of a field's key. The key username competes with none, because many
// Secrets repeat it as user.
func (s *scan) partnerKey(f field) partner {
	found := s.partnerAmong(f, func(other field) bool {
		repeatsUsername := other.part == f.part && IsStandardKey(other.key)
		return other.syntax == wholeValue && !repeatsUsername
	})
	if found.kind == unclearPartner {
		found.kind = ownPartner
	}
	return found
}

func (s *scan) partnerAmong(f field, isNear func(field) bool) partner {
	found := partner{onlyTokens: true}
	partners, competitors := 0, 0 // a variable that is not a key does not count as a partner
	for _, other := range s.fields {
		if other.group != f.group || !isNear(other) {
			continue
		}
		if other.part == f.part {
			competitors++
			continue
		}
		if other.value != unresolved {
			partners++
		}
		found.kind = found.kind.with(other.value)
		found.onlyTokens = found.onlyTokens && other.token
	}
	found.contested = competitors > partners
	return found
}

// with adds one more field to the partners.
func (k partnerKind) with(value valueKind) partnerKind {
	added := ownPartner
	switch value {
	case foreign:
		added = foreignPartner
	case unresolved:
		added = unresolvedPartner
	}
	if k == noPartner || k == added {
		return added
	}
	if max(k, added) == ownPartner { // the other one is unresolved
		return ownPartner
	}
	return unclearPartner
}
