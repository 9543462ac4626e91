# Paths that the user chooses: the checkout, the cache, and variables such as DIST.
#
# These paths can contain spaces, at which make and the shell split words. So they are never part of a target's name, and reach
# the shell only through the functions here. ROOT, CACHE and the variables that begin with them are quoted already.

# quote quotes $(1), so that the shell reads it as one word.
quote = '$(subst ','\'',$(1))'

# expand_home replaces a leading ~/, which not every shell expands in an argument of make.
expand_home = $(if $(filter ~/%,$(firstword $(1))),$(subst ^~/,$(HOME)/,^$(1)),$(1))

# absolute is abspath for one path that may have spaces.
absolute = $(if $(filter-out /% ~/%,$(firstword $(1))),$(CURDIR)/)$(call expand_home,$(1))

# unless_equal returns the text $(1), or nothing if that equals $(2).
unless_equal = $(if $(subst ^$(2)^,,^$(1)^),$(1))

# path_in returns the quoted path in the variable named $(1). If that is empty, make stops before the recipe's first command.
path_in = $(call quote,$(call expand_home,$(or $($(1)),$(error $(1) is empty: set it to a path))))

USER_CACHE := $(or $(XDG_CACHE_HOME),$(if $(HOME),$(HOME)/.cache))
override WAMP_CACHE := $(call absolute,$(or $(WAMP_CACHE),$(if $(USER_CACHE),$(USER_CACHE)/wamp-operator)))
export WAMP_CACHE

ROOT := $(call quote,$(CURDIR))
CACHE = $(call path_in,WAMP_CACHE)
