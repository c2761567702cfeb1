# SPDX-License-Identifier: MIT
#
# The site's settings for MkDocs. `./dev package site` adds the pages and the navigation; see build.py.
site_name: hearsay
site_description: A gossip protocol library and agent, written in C
use_directory_urls: false # so that the pages also open from a disk

# There is no repo_url, and no web font: with them, the theme would ask other hosts.
theme:
  name: material
  font: false
  logo: icon.svg
  favicon: icon.svg
  features: [navigation.sections, search.highlight, content.code.copy]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default, toggle: {icon: material/weather-night, name: Switch to dark mode}}
    - {media: "(prefers-color-scheme: dark)", scheme: slate, toggle: {icon: material/weather-sunny, name: Switch to light mode}}
extra_css: [style.css]

markdown_extensions:
  - attr_list
  - sane_lists
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      toc_depth: 4
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}} # the anchors of GitHub
