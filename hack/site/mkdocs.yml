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
  font: false # the reader's own fonts, instead of a request to Google
  features: [content.action.edit, content.code.copy, navigation.footer, navigation.sections, search.highlight]
  palette:
  - {media: "(prefers-color-scheme: light)", scheme: default}
  - {media: "(prefers-color-scheme: dark)", scheme: slate}
extra_css: [tables.css]
markdown_extensions:
- tables
- toc:
    permalink: true
    slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}} # the anchors that GitHub makes
- pymdownx.highlight
- pymdownx.superfences:
    custom_fences:
    - name: mermaid
      class: mermaid
      format: !!python/name:pymdownx.superfences.fence_code_format
