package v1alpha1

import "k8s.io/apimachinery/pkg/util/validation/field"

const maxArgument = 99

func (s *WampProcedureSpec) validateSelection(path *field.Path) (errs field.ErrorList) {
	if s.Selection == nil {
		return nil
	}
	if s.Invoke != InvokeRandom && s.Invoke != InvokeRoundRobin {
		errs = append(errs, field.Invalid(path, s.Selection.By, "selection may only be set when invoke is random or roundrobin"))
	}
	errs = append(errs, validateEnum(path.Child("by"), s.Selection.By, SelectByKey, SelectLocalFirst, SelectLeastBusy)...)
	if busy := s.Selection.WhenBusy; busy != "" {
		errs = append(errs, validateEnum(path.Child("whenBusy"), busy, BusyKeySpill, BusyKeyWait)...)
		if s.Selection.By != SelectByKey {
			errs = append(errs, field.Invalid(path.Child("whenBusy"), busy, "whenBusy may only be set when by is Key"))
		}
	}
	key := s.Selection.Key
	switch {
	case key == nil:
	case s.Selection.By != SelectByKey:
		errs = append(errs, field.Invalid(path.Child("key"), s.Selection.By, "key may only be set when by is Key"))
	case (key.Argument != nil) == (key.Keyword != ""):
		errs = append(errs, field.Invalid(path.Child("key"), key.Keyword, "exactly one of argument and keyword must be set"))
	case key.Argument != nil && (*key.Argument < 0 || *key.Argument > maxArgument):
		errs = append(errs, field.Invalid(path.Child("key", "argument"), *key.Argument, "must be between 0 and 99"))
	}
	return errs
}
