# The settings of the site. make docs copies them to bin/docs, and appends the navigation.
site_name: wamp-operator
site_description: Several WAMP routers that act as one
site_url: https://wamp-operator.github.io/wamp-operator/
repo_url: https://github.com/wamp-operator/wamp-operator
edit_uri: edit/main/
docs_dir: pages
site_dir: site
strict: true
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
theme:
  name: material
  font: false # use system fonts, to avoid a request to Google Fonts
  features:
  - content.action.edit
  - content.code.copy
  - content.tabs.link
  - navigation.footer
  - navigation.path
  - navigation.sections
  - search.highlight
  palette:
  - {media: "(prefers-color-scheme: light)", scheme: default}
  - {media: "(prefers-color-scheme: dark)", scheme: slate}
extra_css: [site.css]
extra_javascript: [tables.js]
hooks: [hooks.py]
plugins:
- search:
    # Words end at punctuation, so that the parts of URIs and fields are found. "Log in" and "take-over" stay one word.
    separator: '(?:[\n\t,:;!?=\[\]{}()"''`/.*@$#|]|&#?\w+;|-(?!(?:ins?|out|overs?|ups?)\b)|(?<![Ll]og) | (?!(?:in|out)\b))+'
markdown_extensions:
- tables
- toc:
    permalink: true
    slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}} # the same heading anchors as on GitHub
- pymdownx.highlight
- pymdownx.tabbed:
    alternate_style: true
- pymdownx.superfences:
    custom_fences:
    - name: mermaid
      class: mermaid
      format: !!python/name:pymdownx.superfences.fence_code_format
