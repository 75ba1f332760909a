# Used by site.sh. The list of pages comes from docs/README.md; see site_hooks.py.
site_name: Skep
docs_dir: !ENV SKEP_SITE_DOCS
use_directory_urls: false
hooks: [site_hooks.py, search_hooks.py]

theme:
  name: material
  font: false  # the default fonts come from another host
  icon:
    logo: material/beehive-outline
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default, primary: blue grey, accent: amber}
    - {media: "(prefers-color-scheme: dark)", scheme: slate, primary: blue grey, accent: amber}
  features: [content.code.copy, navigation.footer, search.highlight]
extra:
  generator: false
extra_css: [site.css]
extra_javascript: [site.js]

plugins: [search]  # only makes the index; see search.js

markdown_extensions:
  - pymdownx.highlight: {pygments_lang_class: true}
  - pymdownx.superfences
  - sane_lists
  - toc: {permalink: true}

validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
